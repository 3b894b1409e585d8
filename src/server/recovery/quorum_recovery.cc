#include "server/recovery/quorum_recovery.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "base/assert.h"
#include "base/cluster_metadata.h"
#include "base/history_number.h"
#include "log/node_state/node_state.h"
#include "metadata/replay/image_writer.h"
#include "metadata/topic_names.h"
#include "raft/driver/raft_directory.h"
#include "raft/driver/snapshot_store.h"
#include "raft/fresh_voter.h"
#include "server/recovery/read_node.h"
#include "server/storage.h"

namespace moldau::server {
namespace {

constexpr int64_t kLostMetadataRecords = 1'000'000'000;
// Leaves kRecoveryEpochGap above any epoch that the old voters reach in their own history or the next.
constexpr int32_t kSkippedHistories = 3;
static_assert(kRecoveryEpochGap == kEpochsPerHistory);

Status check_backups(const RecoveryRequest& request, const NodeBackup& source) {
  if (source.image.empty())
    return invalid_config(request.backup ? "the backup has no metadata"
                                         : "none of these nodes has a readable copy of the metadata. Add the "
                                           "files of more nodes, or use moldau metadata restore");
  if (source.cluster_id.empty())
    return invalid_config(fmt::format(
        "node {} has no cluster id. Restore its meta.properties, and back it up again", source.node.value));
  std::set<BrokerId> seen;
  for (const NodeBackup& node : request.nodes) {
    if (!node.stopped)
      return invalid_config(
          fmt::format("the file of node {} was made while it ran, and does not list its logs. Stop the node, "
                      "and back it up with --config",
                      node.node.value));
    if (!seen.insert(node.node).second)
      return invalid_config(fmt::format("two files are of node {}. Give only the newest", node.node.value));
    if (!node.cluster_id.empty() && node.cluster_id != source.cluster_id)
      return invalid_config(
          fmt::format("node {} belongs to cluster {}, but the metadata of node {} to cluster {}",
                      node.node.value, node.cluster_id, source.node.value, source.cluster_id));
  }
  return {};
}

// A broker that only has bootstrap servers does not know the voters of a static quorum.
std::set<int32_t> former_voters(const RecoveryRequest& request, const NodeBackup& source) {
  std::set<int32_t> ids;
  for (const BrokerId id : source.voters) ids.insert(id.value);
  for (const NodeBackup& node : request.nodes)
    if (ids.empty() && !node.image.empty())
      for (const BrokerId id : node.voters) ids.insert(id.value);
  if (ids.empty())
    source.image.controllers().for_each(
        [&](BrokerId id, const ControllerRegistration&) { ids.insert(id.value); });
  return ids;
}

Status check_new_voters(const NodeOptions& options, const std::set<int32_t>& former, bool dynamic) {
  if (former.empty()) return {};
  if (!former.contains(options.node_id.value))
    return invalid_config(
        fmt::format("node {} was no voter, so old voters that return would not find it. Run this on one of "
                    "the nodes {}; its disk may be empty",
                    options.node_id.value, fmt::join(former, ", ")));
  std::set<int32_t> configured;
  for (const Voter& voter : options.voters) configured.insert(voter.id.value);
  if (dynamic || configured == former) return {};
  return invalid_config(
      fmt::format("the voters were {}, but controller.quorum.voters has {}: old voters that return could "
                  "elect a second leader. Configure the former voters, or add --dynamic",
                  fmt::join(former, ", "), fmt::join(configured, ", ")));
}

Result<OffsetAndEpoch> start_of_new_history(const RecoveryRequest& request, const NodeBackup& source,
                                            io::Random& random) {
  OffsetAndEpoch used;
  const auto include = [&](const NodeBackup& node) {
    used = {std::max(used.offset, node.image.offset()),
            std::max({used.epoch, node.image.epoch(), node.quorum_epoch})};
  };
  include(source);
  std::ranges::for_each(request.nodes, include);
  const int32_t history = history_number(used.epoch) + kSkippedHistories;
  if (history >= INT32_MAX / kEpochsPerHistory || used.offset.value > INT64_MAX / 2)
    return invalid_config(fmt::format(
        "a copy has epoch {} or offset {}, and no log can continue from there. Leave its file out",
        used.epoch.value, used.offset.value));
  // If two controllers are recovered by mistake, Raft must not take their snapshots for the same one.
  const auto jitter = static_cast<int32_t>(random.below(kEpochsPerHistory / 2));
  return OffsetAndEpoch{used.offset + (kLostMetadataRecords + jitter),
                        LeaderEpoch(history * kEpochsPerHistory + jitter)};
}

// The file of a mere controller need not have the brokers' values.
PartitionCounts coordinator_partitions(const NodeOptions& options) {
  if (!options.is_broker) return {};
  return {{kConsumerOffsetsTopic, options.integer("offsets.topic.num.partitions")},
          {kTransactionStateTopic, options.integer("transaction.state.log.num.partitions")},
          {kShareGroupStateTopic, options.integer("share.coordinator.state.topic.num.partitions")}};
}

Status write_recovered_snapshot(io::FileSystem& files, const NodeOptions& options, const RecoveryPlan& plan,
                                Uuid directory_id, WallMs now) {
  VoterHistory::InForce voters;
  if (plan.dynamic) {
    VoterNode self{{options.node_id, directory_id}, {}, kStaticKraftVersion, kDynamicKraftVersion};
    for (const Listener& at : options.advertised_controllers)
      self.endpoints.push_back({at.name, at.address.host, at.address.port});
    voters = {kDynamicKraftVersion, VoterSet({self})};
  }
  SnapshotWriter writer(files, raft_directory(options.metadata_log_dir), plan.snapshot, voters, now, now);
  Status status;
  write_image(plan.recovered.image, [&](const RecordBuffer& records) {
    std::vector<Bytes> batch(records.size());
    for (size_t i = 0; i < batch.size(); ++i) batch[i] = records[i];
    if (status) status = records.check_encoded();
    if (status) status = writer.add(batch);
  });
  if (status) status = writer.finish();
  if (!status) writer.discard();
  return status;
}

}  // namespace

Result<RecoveryPlan> plan_recovery(const NodeOptions& options, const RecoveryRequest& request,
                                   io::Random& random, WallMs now) {
  ASSERT(!request.nodes.empty(), "this controller is among the nodes");
  if (!options.is_controller)
    return invalid_config(
        fmt::format("node {} is only a broker. Run this on a controller", options.node_id.value));
  const NodeBackup& newest = *std::ranges::max_element(request.nodes, is_older, &NodeBackup::image);
  RecoveryPlan plan{.source = request.backup ? *request.backup : newest};
  TRY(check_backups(request, plan.source));
  plan.dynamic = request.dynamic || options.voters.empty() || plan.source.dynamic_quorum ||
                 std::ranges::any_of(request.nodes, &NodeBackup::dynamic_quorum);
  std::set<int32_t> expected = former_voters(request, plan.source);
  TRY(check_new_voters(options, expected, plan.dynamic));
  TRY_ASSIGN(plan.snapshot, start_of_new_history(request, plan.source, random));
  TRY_ASSIGN(plan.recovered,
             recover_image(plan.source.image, request.nodes, now, coordinator_partitions(options)));
  if (is_older(plan.source.image, newest.image))
    plan.recovered.notes.push_back(
        fmt::format("node {} has newer metadata than the backup; moldau quorum recover would use that",
                    newest.node.value));
  for (const NodeBackup& node : request.nodes)
    if (const BrokerRegistration* broker = plan.source.image.broker(node.node);
        broker && !node.image.empty() && broker->epoch.value > node.image.offset().value)
      plan.recovered.notes.push_back(fmt::format(
          "the file of node {} does not know that node's last start. If it is an old file, make a new one: "
          "otherwise partitions return to their former brokers, without their records",
          node.node.value));
  plan.source.image.brokers().for_each(
      [&](BrokerId id, const BrokerRegistration&) { expected.insert(id.value); });
  for (const NodeBackup& node : request.nodes) expected.erase(node.node.value);
  for (const int32_t id : request.without) expected.erase(id);
  plan.missing.assign(expected.begin(), expected.end());
  return plan;
}

Result<std::optional<std::string>> install_recovery(io::FileSystem& files, io::Random& random,
                                                    const NodeOptions& options, const RecoveryPlan& plan,
                                                    WallMs now) {
  ASSERT(plan.missing.empty(), "every broker and voter is stopped or given up");
  ASSERT(predates_recovery(plan.source.image.epoch(), plan.snapshot.epoch), "NewHistory");
  const std::string& root = options.metadata_log_dir;
  const std::string directory = raft_directory(root);
  IdentityOptions identity = configured_identity(options);
  identity.cluster_id = plan.source.cluster_id;
  identity.has_other_voters = true;  // an empty directory counts as a lost log until the snapshot is there
  TRY_ASSIGN(const NodeIdentity ids, establish_identity(files, random, identity, now));
  TRY(create_raft_directory(files, root));
  TRY_ASSIGN(auto old, with_storage_error(files.list(directory)));
  std::erase_if(old, [](const io::DirectoryEntry& entry) { return entry.name == kPartitionMetadataFile; });
  TRY(write_recovered_snapshot(files, options, plan, ids.directory_ids.at(root), now));
  TRY(prepare_raft_directory(files, root));
  // They may have seen an earlier recovery from the same backup.
  for (const std::string& log_dir : options.log_dirs)
    if (const NodeState state(files, log_dir); state.read(NodeState::Section::kAppliedMetadata))
      (void)state.set_applied_metadata("");
  if (old.empty()) return std::nullopt;

  // Apache Kafka refuses a log directory with folders of other names.
  std::string kept = root + "/" +
                     partition_directory_name(kClusterMetadataTopic, PartitionId(0), LogDirectoryKind::kStray,
                                              random.uuid());
  TRY(with_storage_error(files.create_directories(kept)));
  TRY(with_storage_error(files.sync_dir(root)));
  for (const io::DirectoryEntry& entry : old)
    if (auto moved =
            files.rename(fmt::format("{}/{}", directory, entry.name), fmt::format("{}/{}", kept, entry.name));
        !moved && moved.error().kind != io::IoError::Kind::kNotFound)
      return std::unexpected(std::move(moved).error().to_error());
  TRY(with_storage_error(files.sync_dir(kept)));
  TRY(with_storage_error(files.sync_dir(directory)));
  return kept;
}

}  // namespace moldau::server

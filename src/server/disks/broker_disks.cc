#include "server/disks/broker_disks.h"

#include <algorithm>
#include <cstdlib>

#include "io/fan_out.h"

namespace moldau::server {
namespace {

constexpr Duration kSizeSurveyInterval = std::chrono::seconds(30);
constexpr int64_t kChecksAhead = 3;
constexpr ptrdiff_t kMaxReportedReplicas = 32, kMaxReportedNewReplicas = 200;

bool is_stored_in(const Partition& partition, std::string_view directory) {
  return partition.has_log() && partition.log().root_directory() == directory;
}

// Without waiting for log.retention.check.interval.ms.
void delete_expired_segments(Partition& partition) {
  const Log& log = partition.log();
  if (log.size() > 0 && log.log_start() >= log.log_end())
    partition.maintenance().retain_unflushed();  // also deletes the active segment
  else if (log.options().tiered())
    partition.maintenance().evict_uploaded();
  else
    partition.maintenance().retain([] {});
}

}  // namespace

BrokerDisks::BrokerDisks(const Parts& parts) : p_(parts), surveys_(p_.directories.roots()) {
  for (size_t i = 0; i < p_.partitions.lanes(); ++i) {
    lanes_.push_back(&p_.partitions.lane(i).lane());
    p_.partitions.lane(i).host()->reserves = &p_.monitor.files();
  }
}

std::optional<size_t> BrokerDisks::root_of(const std::string& directory) const {
  for (size_t root = 0; root < p_.directories.roots(); ++root)
    if (p_.directories.root(root).root() == directory) return root;
  return std::nullopt;
}

bool BrokerDisks::on_checked(const io::DiskReserve& disk) {
  const auto root = root_of(disk.directory());
  if (!root) return false;
  const bool full = disk.is_full();
  if (full) p_.assignment.on_root_full(*root);
  // The logs of deleted topics go before a producer is refused, also if the next checks find the disk filling as fast.
  const int64_t usable = disk.space().usable_bytes;
  const int64_t used = std::max<int64_t>(std::exchange(surveys_[*root].checked_bytes, usable) - usable, 0);
  p_.assignment.kept_logs().free_space(*root, (2 * disk.reserve_bytes()) + (kChecksAhead * used) - usable);
  p_.monitor.set_kept_bytes(disk.directory(), p_.assignment.kept_logs().bytes(*root));
  survey_if_due(*root, disk);
  return p_.directories.set_full(*root, full);
}

void BrokerDisks::on_failed(const std::string& directory, const Error& error) {
  if (const auto root = root_of(directory)) p_.assignment.fail_root(*root, error);
}

void BrokerDisks::survey_if_due(size_t root, const io::DiskReserve& disk) {
  Survey& survey = surveys_[root];
  const Instant now = p_.lane.clock().now();
  const io::DiskSpace space = disk.space();
  const bool full = disk.is_full();
  const bool tight = space.usable_bytes / 2 < disk.reserve_bytes();
  const bool changed = survey.hosted != p_.assignment.hosted() ||
                       std::abs(space.usable_bytes - survey.usable_bytes) > space.total_bytes / 1000;
  if (survey.running || (!full && !changed && now < survey.due)) return;
  survey.running = true;
  survey.due = now + kSizeSurveyInterval;
  survey.hosted = p_.assignment.hosted();
  survey.usable_bytes = space.usable_bytes;
  io::gather<ReplicaSizes>(
      p_.lane, lanes_,
      [&partitions = p_.partitions, &directory = disk.directory(), full, tight](size_t lane,
                                                                                const auto& reply) {
        ReplicaSizes sizes;
        partitions.lane(lane).for_each([&](const std::shared_ptr<Partition>& partition) {
          if (!is_stored_in(*partition, directory)) return;
          const TopicPartition& id = partition->identity().id;
          sizes.push_back({id.topic_id, id.partition.value, partition->log().size()});
          if (full || (tight && partition->options().log.tiered())) delete_expired_segments(*partition);
        });
        reply(std::move(sizes));
      },
      lifetime_.guard([this, root](const std::vector<ReplicaSizes>& lanes) { on_surveyed(root, lanes); }));
}

void BrokerDisks::on_surveyed(size_t root, const std::vector<ReplicaSizes>& lanes) {
  ReplicaSizes all;
  for (const ReplicaSizes& lane : lanes) all.insert(all.end(), lane.begin(), lane.end());
  int64_t bytes = 0;
  for (const auto& replica : all) bytes += replica.size_bytes;
  p_.monitor.set_contents(p_.directories.root(root).root(), std::ssize(all), bytes);
  const auto end = all.begin() + std::min(std::ssize(all), kMaxReportedReplicas);
  std::ranges::partial_sort(all, end, std::greater(), &ReplicaSizes::value_type::size_bytes);
  // Healing watches the progress of its moves.
  const ClusterImage& image = p_.images.current(p_.lane);
  const auto is_new = [&](const auto& replica) {
    const PartitionRegistration* p = image.partition({replica.topic_id, PartitionId(replica.partition)});
    return p && p->adding_replicas.contains(p_.self);
  };
  if (std::ranges::any_of(all, is_new)) surveys_[root].due = p_.lane.clock().now();
  const auto end_of_new = std::partition(end, all.end(), is_new);
  surveys_[root].largest.assign(all.begin(), end + std::min(end_of_new - end, kMaxReportedNewReplicas));
  surveys_[root].replica_bytes = bytes;
  surveys_[root].running = false;
}

std::vector<protocol::BrokerHeartbeatRequest::DiskUsage> BrokerDisks::usage() const {
  std::vector<protocol::BrokerHeartbeatRequest::DiskUsage> out;
  for (const io::DiskReserve* disk : p_.monitor.online())
    if (const auto root = root_of(disk->directory()))
      out.push_back({p_.directories.id(*root).value_or(Uuid()), disk->space().total_bytes,
                     disk->space().usable_bytes + p_.assignment.kept_logs().bytes(*root),
                     disk->reserve_bytes(), surveys_[*root].largest, surveys_[*root].replica_bytes});
  return out;
}

}  // namespace moldau::server

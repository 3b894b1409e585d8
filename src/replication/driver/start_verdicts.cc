#include "replication/driver/start_verdicts.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "metadata/conflicts/advice.h"
#include "metadata/peers.h"

namespace moldau {
namespace {

// -1 unless every directory was closed in the same epoch.
BrokerEpoch epoch_of_clean_stop(const DataDirectories& directories) {
  std::optional<int64_t> epoch;
  for (size_t i = 0; i < directories.roots(); ++i) {
    const auto of_this = directories.root(i).clean_shutdown_broker_epoch();
    if (directories.failed(i) || !of_this || (epoch && *epoch != *of_this)) return BrokerEpoch(-1);
    epoch = of_this;
  }
  return BrokerEpoch(epoch.value_or(-1));
}

ReplicaStanding standing_at_start(const ClusterImage& image, const PartitionRegistration& partition,
                                  BrokerId self) {
  return {.replicated = partition.replicas.size() > 1,
          .counted = partition.is_clean_member(self),
          .has_peers = has_several_registered(image, partition.replicas),
          .has_moldau_rules = has_moldau_rules(image, partition)};
}

// For a log that was found outside the directory that the metadata names. If it was moved there by hand, it has the partition's
// last leader epoch.
bool lacks_last_epoch(const Log& log, const PartitionRegistration& partition) {
  const auto last =
      log.listed_epochs().empty() ? log.leader_epochs().latest() : std::optional(log.listed_epochs().back());
  return !last || last->epoch.value + 1 < partition.leader_epoch.value;
}

}  // namespace

StartVerdicts::StartVerdicts(LocalReplicas& replicas, const Checkpoints& checkpoints)
    : replicas_(replicas),
      checkpoints_(checkpoints),
      previous_epoch_(p_.directories.witness().claimed_epoch()) {
  claim_open_ = previous_epoch_.value >= 0;
  if (!claim_open_) previous_epoch_ = epoch_of_clean_stop(p_.directories);
  if (previous_epoch_.value >= 0) claim_ = claim_open_ ? StopClaim::kCrash : StopClaim::kClean;
  for (size_t root = 0; root < p_.directories.roots(); ++root)
    for (const FoundLog& log : p_.directories.root(root).found())
      if (log.parsed.kind == LogDirectoryKind::kStray && log.topic_id)
        strays_.insert({*log.topic_id, log.parsed.partition});
}

bool StartVerdicts::claim_synced(std::span<const SyncedTopic> topics) {
  if (claim_ != StopClaim::kNone || topics.empty()) return false;
  claim_ = StopClaim::kSynced;
  claim_open_ = true;
  for (const SyncedTopic& topic : topics)
    for (const int32_t index : topic.partitions) synced_.insert({topic.topic_id, PartitionId(index)});
  return true;
}

// Without a log, any directory's checkpoint files may be the ones that knew it.
ReplicaEvidence StartVerdicts::evidence_of(const TopicPartition& id, const HostedLog& where,
                                           const Found& found) const {
  const PartitionRegistration& partition = *replicas_.assigned(id);
  const Uuid directory = partition.directory_of(p_.self);
  ReplicaEvidence evidence{
      .claim = claim_ != StopClaim::kSynced || synced_.contains(id) ? claim_ : StopClaim::kNone,
      .claim_refused = claim_refused_,
      .directory_gone =
          directory == kLostDirectory || (!directory.is_reserved() && !p_.directories.root_of(directory)),
      .partial_copy = found.partial_copy,
      .set_aside = strays_.contains(id)};
  if (found.log) {
    evidence.log_end = found.log->log_end();
    evidence.may_be_outdated =
        replicas_.depends_on_absent_disk(id) && lacks_last_epoch(*found.log, partition);
    evidence.damaged = !found.log->damage().ranges().empty();
    evidence.stored = found.log->damage().status();
  }
  // The witness knows logs by their topic ids.
  if (!found.log && (found.name_reused || claim_ == StopClaim::kCrash)) return evidence;
  const LogName name(where.topic, id.partition);
  for (size_t root = 0; root < p_.directories.roots(); ++root) {
    if (found.log && root != where.place.root) continue;
    evidence.high_watermark =
        std::max(evidence.high_watermark, checkpoints_.find(root, CheckpointKind::kHighWatermark, name));
    evidence.recovery_point =
        std::max(evidence.recovery_point, checkpoints_.find(root, CheckpointKind::kRecoveryPoint, name));
  }
  return evidence;
}

ReplicaVerdict StartVerdicts::judge(const TopicPartition& id, const HostedLog& where, const Found& found) {
  ReplicaEvidence evidence = evidence_of(id, where, found);
  const std::string difference = p_.directories.witness().testify(id, found.log, evidence);
  const ReplicaVerdict verdict =
      judge_replica(evidence, standing_at_start(replicas_.image(), *replicas_.assigned(id), p_.self));
  const auto path = [&] { return p_.directories.root(where.place.root).path_of(where.place.name); };
  if (verdict.refutes_claim) refutation_ = difference.empty() ? path() + " is damaged" : difference;
  const Offset end = evidence.log_end.value_or(Offset(0));
  if (verdict.committed > end)
    p_.logger.warn(
        "log", fmt::format("{} had committed records up to offset {}, and its log {}: only another replica "
                           "can restore them",
                           path(), verdict.committed.value,
                           found.log ? fmt::format("ends at {}", end.value) : "is missing"));
  if (verdict.missing && evidence.set_aside)
    p_.logger.warn("log",
                   path() +
                       " was renamed to -stray under other metadata. If no other replica has its "
                       "records, stop the broker, move any directory of that name away, and rename it back");
  if (evidence.may_be_outdated)
    p_.logger.limited(io::Level::kError, "log",
                      describe_outdated_log(replicas_.image(), where.topic, id.partition, p_.self,
                                            *replicas_.assigned(id)));
  if (verdict.must_report) unreported_.insert(id);
  return verdict;
}

void StartVerdicts::settle(std::move_only_function<void(bool)> done) {
  synced_.clear();
  if (p_.directories.offline() > 0) return done(settle_claim());  // the witness notes nothing then
  std::vector<std::string> roots;
  roots.reserve(p_.directories.roots());
  for (size_t i = 0; i < p_.directories.roots(); ++i) roots.push_back(p_.directories.root(i).root());
  p_.directories.pool(0).call(
      p_.lane,
      [&files = p_.directories.root(0).files(), roots = std::move(roots)] {
        return CrashWitness::fingerprint(files, roots);
      },
      lifetime_.guard([this, done = std::move(done)](const io::IoResult<int64_t>& fingerprint) mutable {
        p_.directories.witness().set_fingerprint(fingerprint);
        done(settle_claim());
      }));
}

// The broker has been fenced so far, so no election has relied on its claim. A refuted one stays open until the broker
// is unfenced, so that a stop before then leaves no clean epoch.
bool StartVerdicts::settle_claim() {
  if (!claim_open_) return false;
  const std::string& reason = refutation_.empty() ? p_.directories.witness().why_spoiled() : refutation_;
  claim_open_ = !reason.empty();
  if (claim_open_)
    p_.logger.warn("log", "the last stop counts as unclean: " + reason +
                              ". Registering again when the session has expired");
  else if (claim_ == StopClaim::kSynced)
    p_.logger.info("log", "the replicas of topics with flush.messages=1 were registered as synced");
  else
    p_.logger.info(
        "log", fmt::format("the logs are whole after the crash in broker epoch {}", previous_epoch_.value));
  return claim_open_;
}

}  // namespace moldau

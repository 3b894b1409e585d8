#include "backup/take/backup.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/java_text.h"
#include "protocol/messages/hold_commits.h"

namespace moldau::backup {
namespace {

// A partition that is being elected should not spoil a point. One that was behind at the last point may stay so.
constexpr Duration kElectionPatience = std::chrono::seconds(20), kShortPatience = std::chrono::seconds(3);
constexpr Duration kPauseBetweenCuts = std::chrono::seconds(1);  // brokers allow one hold in that time
constexpr Duration kHoldTime = std::chrono::milliseconds(240);

bool is_whole_at_target(const FollowedPartition& partition) {
  return partition.is_level() && !partition.was_restarted && partition.chain.whole_from <= *partition.target;
}

}  // namespace

PointSummary summarize(const Point& point) {
  PointSummary summary{.time_ms = point.time_ms,
                       .is_atomic = point.is_atomic,
                       .topics = std::ssize(point.topics),
                       .groups = std::ssize(point.groups)};
  const auto add = [](int64_t& sum, int64_t more) { sum += std::clamp<int64_t>(more, 0, INT64_MAX - sum); };
  for (const auto& topic : point.topics) {
    for (const auto& partition : topic.partitions) {
      ++summary.partitions;
      add(summary.offsets, partition.end - partition.start);
      add(summary.skipped, partition.chain.skipped);
      summary.behind += partition.is_behind ? 1 : 0;
    }
  }
  return summary;
}

// ---- copying

Status Backup::begin(bool wants_all_topics, bool is_once) {
  TRY(follower_.refresh());
  if (wants_all_topics) TRY(follower_.check_all_topics_are_visible());
  TRY(writer_.claim({follower_.cluster_id(), p_.random, is_once}));
  return resume();
}

// The chains in memory are ahead of the bucket then.
Status Backup::checked(Status of_writer) {
  must_resume_ |= !of_writer;
  return of_writer;
}

Status Backup::resume() {
  TRY_ASSIGN(Writer::Resumed resumed, writer_.resume());
  if (!resumed.damage.empty()) p_.warn(resumed.damage + ", so all records are copied again");
  follower_.resume(std::move(resumed.chains));
  progress_.newest_point = resumed.newest_point;
  committed_at_ = p_.cluster.wire().now();
  must_resume_ = false;
  return {};
}

Status Backup::commit() {
  committed_at_ = p_.cluster.wire().now();
  return must_resume_ ? Status() : checked(writer_.commit());
}

Status Backup::follow(Role role) {
  follower_.list_ends(role);
  follower_.list_starts(role);
  return follower_.copy(role);
}

Status Backup::catch_up() {
  if (must_resume_) TRY(resume());
  TRY(follower_.refresh());
  for (const Role role : {Role::kData, Role::kOffsets, Role::kTransactions}) TRY(follow(role));
  return {};
}

Status Backup::on_batches(FollowedPartition& partition, Offset from, Bytes batches) {
  const FollowedTopic& topic = *partition.topic;
  if (topic.role == Role::kData) {
    progress_.copied_bytes += std::ssize(batches);
    return checked(writer_.add({topic.name, partition.index}, partition.chain,
                               Writer::lifetime_of(topic.retention_ms, topic.is_compacted()), from, batches));
  }
  Status replayed;
  if (topic.role == Role::kTransactions) {
    replayed = commit_logs_[partition.index].add(batches, reader_);
  } else {
    group_logs_[partition.index].add(batches);
    replayed = group_logs_[partition.index].replay_to(partition.target.value_or(from), reader_);
  }
  if (!replayed) warn_once(fmt::format("{}: {}", partition.text(), replayed.error().message));
  return {};
}

void Backup::on_new_chain(const FollowedPartition& partition, std::string_view why, int64_t skipped) {
  if (partition.topic->role == Role::kOffsets) group_logs_.erase(partition.index);
  if (partition.topic->role == Role::kTransactions) commit_logs_.erase(partition.index);
  if (partition.topic->role != Role::kData || why.empty()) return;
  progress_.skipped_offsets += skipped;
  if (skipped > 0)
    warn_once(fmt::format("{}: the offsets {} to {} were deleted before they were copied", partition.text(),
                          partition.chain.start.value - skipped, partition.chain.start.value - 1));
  else
    warn_once(fmt::format("{} is copied again, because {}", partition.text(), why));
}

Status Backup::between_fetches() {
  // A long copy must not begin again after a kill. Otherwise the next point commits soon enough.
  if (writer_.has_large_index() || p_.cluster.wire().now() - committed_at_ > 2 * p_.commit_interval)
    TRY(commit());
  return p_.between_fetches();
}

int64_t Backup::offsets_left() {
  int64_t left = 0;
  for (const FollowedPartition* partition : follower_.partitions(Role::kData))
    left += std::max<int64_t>(partition->target.value_or(Offset(0)) - partition->chain.end, 0);
  return left;
}

// No point is taken meanwhile, so only a few are renewed at a time.
void Backup::renew_compacted() {
  int64_t budget = int64_t{1} << 30;
  for (FollowedPartition* partition : follower_.partitions(Role::kData)) {
    if (budget <= 0 || !partition->topic->is_compacted() || !partition->is_level() ||
        !partition->chain.is_bloated())
      continue;
    budget -= partition->chain.bytes;
    follower_.restart(*partition, partition->chain.start, {});
  }
}

// ---- points

// Apache Kafka has no such request. The check of try_cut() does not rely on it.
void Backup::hold_commits(bool hold) {
  std::vector<client::Cluster::Ask<protocol::HoldCommitsRequest>> asks;
  for (const BrokerId broker : follower_.brokers()) asks.push_back({broker, {.hold = hold}});
  (void)p_.cluster.ask_each<protocol::HoldCommitsRequest>(asks, protocol::HoldCommitsRequest::kVersions,
                                                          kHoldTime);
}

// True: the targets are an atomic cut, as far as they are known. False: they may be older.
Result<bool> Backup::try_cut() {
  const auto read_commits = [&]() -> Result<std::optional<int64_t>> {
    follower_.list_ends(Role::kTransactions);
    TRY(follower_.copy(Role::kTransactions));
    int64_t steps = 0;
    for (const FollowedPartition* partition : follower_.partitions(Role::kTransactions)) {
      const CommitLog& log = commit_logs_[partition->index];
      if (!is_whole_at_target(*partition) || log.is_committing()) return std::nullopt;
      steps += log.steps();
    }
    return steps;
  };
  TRY_ASSIGN(const auto before, read_commits());
  if (!before) return false;
  follower_.list_ends(Role::kOffsets);
  follower_.list_ends(Role::kData);
  TRY_ASSIGN(const auto after, read_commits());
  return after == before;
}

Result<Backup::Cut> Backup::cut() {
  client::Wire& wire = p_.cluster.wire();
  TRY(follower_.refresh());
  Result<bool> is_atomic = try_cut();
  if (is_atomic == false) {
    hold_commits(true);
    for (const Instant until = wire.now() + kHoldTime; is_atomic == false && wire.now() < until;) {
      wire.pause(std::chrono::milliseconds(1));
      is_atomic = try_cut();
    }
    hold_commits(false);
  }
  TRY(is_atomic);
  if (!*is_atomic) {
    follower_.list_ends(Role::kOffsets);
    follower_.list_ends(Role::kData);
  }
  const WallMs time_ms = p_.wall_ms();
  return Cut{time_ms, *is_atomic && !follower_.is_outdated()};
}

std::vector<const FollowedPartition*> Backup::unfinished() {
  std::vector<const FollowedPartition*> found;
  for (const Role role : {Role::kData, Role::kOffsets, Role::kTransactions})
    for (const FollowedPartition* partition : follower_.partitions(role))
      if (role == Role::kTransactions ? !partition->is_level() : !is_whole_at_target(*partition))
        found.push_back(partition);
  return found;
}

Result<PointSummary> Backup::take_point() {
  client::Wire& wire = p_.cluster.wire();
  Point point;
  TRY(p_.add_settings(point));
  if (!must_resume_) {
    TRY(follower_.read_configs(true));
    renew_compacted();
  }
  TRY(catch_up());
  const Instant began = wire.now();
  for (;;) {
    TRY_ASSIGN(const Cut taken, cut());
    for (const Role role : {Role::kOffsets, Role::kData}) {
      follower_.list_starts(role);
      TRY(follower_.copy(role));
    }
    const bool is_behind = !unfinished().empty();
    point.time_ms = taken.time_ms;
    point.is_atomic = taken.is_atomic && !is_behind;
    if (point.is_atomic ||
        wire.now() - began > (is_behind && !was_behind_ ? kElectionPatience : kShortPatience))
      break;
    TRY(p_.between_fetches());
    wire.pause(kPauseBetweenCuts);
    TRY(catch_up());
  }
  const std::vector<const FollowedPartition*> behind = unfinished();
  was_behind_ = !behind.empty();
  if (was_behind_)
    warn_once(fmt::format("{} partitions are behind, such as {}: {}", behind.size(), behind.front()->text(),
                          behind.front()->problem.empty() ? "its log changes faster than it is copied"
                                                          : behind.front()->problem));
  point.cluster_id = follower_.cluster_id();
  std::map<std::string_view, int32_t> numbers;
  add_topics(point, numbers);
  add_groups(point, numbers);
  TRY(checked(writer_.put_point(point)));
  for (FollowedPartition* partition : follower_.partitions(Role::kData)) partition->chain.skipped = 0;
  committed_at_ = wire.now();
  progress_.newest_point = point.time_ms;
  warned_before_ = std::exchange(warned_, {});
  return summarize(point);
}

void Backup::add_topics(Point& point, std::map<std::string_view, int32_t>& numbers) {
  for (const auto& [name, topic] : follower_.topics()) {
    if (topic.role != Role::kData) continue;
    numbers[name] = static_cast<int32_t>(point.topics.size());
    auto& out = point.topics.emplace_back();
    out.name = name;
    out.topic_id = topic.id;
    out.replication_factor = topic.replication_factor;
    for (const auto& [key, value] : topic.configs) out.configs.push_back({key, value});
    for (const FollowedPartition& partition : topic.partitions) {
      const Chain& chain = partition.chain;
      const bool is_whole = is_whole_at_target(partition);
      const Offset end = is_whole ? *partition.target : chain.end;
      out.leader_epoch = std::max(out.leader_epoch, partition.leader_epoch);
      auto& stored = out.partitions.emplace_back();
      stored = {std::min(chain.start, end).value, end.value, !is_whole,
                stored_chain<decltype(stored.chain)>(chain)};
    }
  }
}

void Backup::add_groups(Point& point, const std::map<std::string_view, int32_t>& numbers) {
  const std::vector<FollowedPartition*> partitions = follower_.partitions(Role::kOffsets);
  for (const FollowedPartition* partition : partitions) {
    GroupLog& log = group_logs_[partition->index];
    if (const Status replayed = log.replay_to(partition->target.value_or(Offset(0)), reader_); !replayed)
      warn_once(fmt::format("{}: {}", partition->text(), replayed.error().message));
    for (const auto& [key, position] : log.positions()) {
      const auto& [group, topic_name, index] = key;
      const auto number = numbers.find(topic_name);
      if (number == numbers.end() || position.offset < 0) continue;
      const auto& topic = point.topics[static_cast<size_t>(number->second)];
      if (index < 0 || index >= std::ssize(topic.partitions) ||
          (!position.topic_id.is_zero() && position.topic_id != topic.topic_id))
        continue;
      if (point.groups.empty() || point.groups.back().name != group) {
        // After __consumer_offsets has grown, a group's former partition still has an outdated copy.
        if (coordinator_partition(group, static_cast<int32_t>(partitions.size())) != partition->index)
          continue;
        point.groups.emplace_back().name = group;
      }
      point.groups.back().positions.push_back(
          {number->second, index, std::min(position.offset, topic.partitions[static_cast<size_t>(index)].end),
           position.metadata});
    }
  }
}

void Backup::warn_once(const std::string& line) {
  constexpr size_t kMostForOnePoint = 50;
  if (warned_.size() < kMostForOnePoint && warned_.insert(line).second && !warned_before_.contains(line))
    p_.warn(line);
}

}  // namespace moldau::backup

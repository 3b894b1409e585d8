#include "sim/invariants/fetch_checker.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <utility>

namespace moldau::sim {
namespace {

constexpr std::string_view kMissedRecord = "missed record", kStaleFetch = "stale fetch";

struct OffsetRange {
  int64_t least = std::numeric_limits<int64_t>::max();
  int64_t most = -1;

  void add(int64_t offset) {
    least = std::min(least, offset);
    most = std::max(most, offset);
  }
  bool contains(int64_t offset) const { return offset >= least && offset <= most; }
};

// The results that a replica could have given for one position during some time.
struct PossibleResults {
  bool unknown = false;       // its log was unreadable, or the offset remote, for a part of that time
  bool error = false;         // at some moment
  bool success = false;       // likewise; the ranges cover those moments
  bool out_of_range = false;  // the offset was outside the log; this alone does not end a wait
  OffsetRange log_start, last_stable, high_watermark, readable_end;
};

void add_state(PossibleResults& possible, const ObservedFetch& fetch, const ObservedFetch::Position& position,
               const ReplicaState& state) {
  using Role = ReplicaState::Role;
  if (state.role == Role::kUnreadable) {
    possible.unknown = true;
    return;
  }
  const bool has_epoch = position.leader_epoch >= 0;
  const bool serves = state.role == Role::kLeader ? !has_epoch || position.leader_epoch == state.leader_epoch
                                                  : state.role == Role::kFollower && fetch.from_followers;
  const bool is_sent_away =
      state.is_cut_off &&
      position.offset >= (fetch.read_committed ? state.last_stable : state.high_watermark);
  if (!serves || is_sent_away || position.topic_id.value_or(state.topic_id) != state.topic_id) {
    possible.error = true;
    return;
  }
  if (position.offset < state.log_start || position.offset > state.log_end) {
    possible.error = possible.out_of_range = true;
    return;
  }
  if (position.offset < state.local_start) possible.unknown = true;       // HistoryReader checks remote reads
  if (state.role == Role::kFollower && has_epoch) possible.error = true;  // its epoch is not recorded
  possible.success = true;
  possible.log_start.add(state.log_start);
  possible.last_stable.add(state.last_stable);
  possible.high_watermark.add(state.high_watermark);
  possible.readable_end.add(fetch.read_committed ? state.last_stable : state.high_watermark);
}

PossibleResults possible_results(ReplicaTimelines& timelines, const ObservedFetch& fetch,
                                 const PartitionName& name, Instant from) {
  PossibleResults possible;
  for (const auto& entry : timelines.of(fetch.broker, name).since(from))
    add_state(possible, fetch, fetch.positions.at(name), entry.state);
  return possible;
}

// What is wrong with a result without an error; empty if nothing is. A session does not report a change of the last stable offset
// alone, so that counts only if the response lists the partition.
std::string fault_of(const ObservedFetch::Result& result, bool listed, int64_t offset,
                     const PossibleResults& possible) {
  if (!possible.success) return "no error, but the broker could not serve this position";
  const auto differs = [](std::string_view what, int64_t value, const OffsetRange& range) {
    return fmt::format("the {} {}, but it was {} to {}", what, value, range.least, range.most);
  };
  if (!possible.high_watermark.contains(result.high_watermark))
    return differs("high watermark", result.high_watermark, possible.high_watermark);
  if (!possible.log_start.contains(result.log_start))
    return differs("log start offset", result.log_start, possible.log_start);
  if (!listed) return {};
  if (!possible.last_stable.contains(result.last_stable))
    return differs("last stable offset", result.last_stable, possible.last_stable);
  if (result.batches.empty()) return {};
  const ObservedFetch::Batch &first = result.batches.front(), &last = result.batches.back();
  if (first.base <= offset && offset < first.end && last.base < possible.readable_end.most) return {};
  return fmt::format("the records from {} to {}, but the readable ones ended at {}", first.base, last.end,
                     possible.readable_end.most);
}

// As in Kafka, a partition that the metadata lacks is left out of the read, and the fetch waits for the others.
bool is_metadata_error(ErrorCode error) {
  return error == ErrorCode::kUnknownTopicOrPartition || error == ErrorCode::kUnknownTopicId ||
         error == ErrorCode::kInconsistentTopicId;
}

std::string position_text(const ObservedFetch& fetch, const PartitionName& name) {
  return fmt::format("{}-{} at offset {}", name.topic, name.index, fetch.positions.at(name).offset);
}

}  // namespace

void FetchChecker::violate(std::string_view invariant, const ObservedFetch& fetch, const std::string& text) {
  const auto seconds = [](Instant at) { return static_cast<double>(at.time_since_epoch().count()) / 1e9; };
  report_.violate(
      invariant,
      fmt::format(
          "{} ({} fetch of {} partitions from broker {}, {}, min_bytes {}, max_wait {} ms, sent at {:.6f}, "
          "received at {:.6f})",
          text, fetch.incremental ? "incremental" : "full", fetch.positions.size(), fetch.broker.value,
          fetch.read_committed ? "read_committed" : "read_uncommitted", fetch.min_bytes,
          to_ms(fetch.max_wait), seconds(fetch.sent), seconds(fetch.received)));
}

void FetchChecker::check(const ObservedFetch& fetch) {
  if (!fetch.incremental) session_.clear();
  for (const auto& [name, result] : fetch.results) {
    if (fetch.positions.contains(name))
      session_[name].result = result;
    else
      violate(kStaleFetch, fetch, fmt::format("{}-{} is in the response unasked", name.topic, name.index));
  }
  Instant from = fetch.lanes_ran ? fetch.sent - kNotificationDelay : Instant::min();
  if (fetch.healthy) from = std::max(from, fetch.received - kResponseDelay);
  for (const auto& [name, position] : fetch.positions) check_partition(fetch, name, from);
  if (fetch.healthy && fetch.received - fetch.sent > kResponseDelay) check_wait(fetch);
}

void FetchChecker::check_partition(const ObservedFetch& fetch, const PartitionName& name, Instant from) {
  const auto fail = [&](std::string_view invariant, const std::string& text) {
    violate(invariant, fetch, position_text(fetch, name) + ": " + text);
  };
  const bool listed = fetch.results.contains(name);
  const auto known = session_.find(name);
  if (!listed && (known == session_.end() || known->second.result.error != ErrorCode::kNone))
    return fail(kStaleFetch, "the response omits it, although it is new or had an error");
  const ObservedFetch::Result& result = known->second.result;
  const std::optional<size_t> turns_left = std::exchange(known->second.turns_left, std::nullopt);

  if (result.error != ErrorCode::kNone) {
    // Requests see a new topic only after all its replicas have been created, which takes pool tasks.
    const PossibleResults possible = possible_results(timelines_, fetch, name, fetch.sent - kResponseDelay);
    if (fetch.healthy && !possible.error && !possible.unknown)
      fail(kStaleFetch, fmt::format("{}, but the broker could serve it", error_name(result.error)));
    return;
  }
  const PossibleResults possible = possible_results(timelines_, fetch, name, from);
  if (possible.unknown) return;
  const int64_t offset = fetch.positions.at(name).offset;
  if (const std::string fault = fault_of(result, listed, offset, possible); !fault.empty())
    return fail(kStaleFetch, (listed ? "the response has " : "the session still has ") + fault);

  if ((listed && !result.batches.empty()) || possible.readable_end.least <= offset) return;
  const bool left_over = fetch.size_limited && std::ranges::any_of(fetch.results, [](const auto& other) {
                           return !other.second.batches.empty();
                         });
  if (!left_over)
    return fail(kMissedRecord, fmt::format("no records, but they ended at {}", possible.readable_end.least));
  // Each incremental response moves at least one partition from before this one to the end of the session.
  const size_t turns = turns_left.value_or(fetch.positions.size());
  if (turns == 0) return fail(kMissedRecord, "the session keeps serving other partitions instead");
  known->second.turns_left = turns - 1;
}

// The fetch was still waiting kResponseDelay before its response arrived.
void FetchChecker::check_wait(const ObservedFetch& fetch) {
  if (fetch.received - fetch.sent > fetch.max_wait + kResponseDelay)
    return violate(kMissedRecord, fetch, "the fetch waited longer than max_wait");
  int64_t bytes = 0;
  for (const auto& [name, position] : fetch.positions) {
    const PossibleResults possible =
        possible_results(timelines_, fetch, name, fetch.received - kResponseDelay);
    if (possible.unknown || possible.out_of_range) continue;
    const auto result = fetch.results.find(name);
    if (result != fetch.results.end() && is_metadata_error(result->second.error)) continue;
    if (!possible.success)
      return violate(kStaleFetch, fetch, position_text(fetch, name) + ": the fetch waited despite an error");
    if (possible.error || result == fetch.results.end()) continue;
    for (const ObservedFetch::Batch& batch : result->second.batches)
      if (batch.end <= possible.readable_end.least) bytes += batch.bytes;
  }
  if (bytes >= fetch.min_bytes)
    violate(kMissedRecord, fetch, fmt::format("the fetch kept waiting while {} bytes were readable", bytes));
}

}  // namespace moldau::sim

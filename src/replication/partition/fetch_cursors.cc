#include "replication/partition/fetch_cursors.h"

#include <algorithm>
#include <utility>

namespace moldau {
namespace {

constexpr size_t kSpareDue = 64;

// A consumer that has taken everything asks next at the end of the last read. That needs no read either.
bool is_idle(const FetchCursors::Entry& entry) {
  const ports::FetchPart& part = entry.cursor->part;
  ports::FetchPart known = entry.last_read;
  if (part.last_fetched_epoch == kNoLeaderEpoch) known.offset = part.offset;
  return entry.idle_at == part.offset && part == known;
}

}  // namespace

void FetchCursors::put(ports::FetchCursor& cursor) {
  entries_[cursor.part.partition].cursor = &cursor;
  due_.push_back(cursor.part.partition);
}

void FetchCursors::remove(const TopicPartition& id) {
  entries_.erase(id);
  if (watch_) watch_->forget(id);
  if (entries_.empty()) due_.clear();
}

void FetchCursors::begin(const ports::FetchRequest& request) {
  Reader reader{request.replica, request.read_committed, request.any_replica, request.rack};
  if (!watch_ || reader != reader_) {
    reader_ = std::move(reader);
    watch_ = std::make_shared<FetchWatch>(lane_, request.replica ? request.replica->id : kNoBroker);
    due_.clear();
    for (auto& [id, entry] : entries_) {
      entry.idle_at.reset();
      due_.push_back(id);
    }
  }
  watch_->begin_fetch(lane_.clock().now());
}

std::span<FetchCursors::Entry* const> FetchCursors::next_pass() {
  const size_t first_changed = due_.size();
  watch_->take_changed(due_);
  for (size_t i = 0; i < due_.size(); ++i) {
    const auto at = entries_.find(due_[i]);
    if (at == entries_.end()) continue;
    Entry& entry = at->second;
    if (entry.reading || (i < first_changed && is_idle(entry))) continue;
    entry.reading = true;
    reading_.push_back(&entry);
  }
  due_.clear();
  // A request may name one partition millions of times.
  if (due_.capacity() > kSpareDue + 8 * entries_.size()) due_.shrink_to_fit();
  std::ranges::sort(reading_, {}, [](const Entry* entry) { return entry->cursor->turn; });
  return reading_;
}

std::vector<ports::Fetched> FetchCursors::end(std::vector<ports::FetchOutcome> outcomes) {
  watch_->end_fetch();
  std::vector<ports::Fetched> fetched;
  fetched.reserve(outcomes.size());
  for (size_t i = 0; i < outcomes.size(); ++i) {
    Entry& entry = *reading_[i];
    ports::FetchOutcome& outcome = outcomes[i];
    entry.reading = false;
    entry.last_read = entry.cursor->part;
    entry.idle_at = outcome.settled ? std::optional(outcome.readable_end) : std::nullopt;
    if (!is_idle(entry)) due_.push_back(entry.last_read.partition);
    fetched.push_back({entry.cursor, std::move(outcome)});
  }
  reading_.clear();
  return fetched;
}

}  // namespace moldau

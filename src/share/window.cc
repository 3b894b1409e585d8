#include "share/window.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <limits>
#include <utility>

#include "base/assert.h"
#include "base/planted_bug.h"

namespace moldau::delivery {
namespace {

struct OffsetSpan {
  Offset first;
  Offset end;
};

struct AcknowledgedSpan {
  Offset first;
  Offset end;
  AcknowledgeType type;
};

template <class Narrow>
Narrow saturated(int64_t value) {
  return static_cast<Narrow>(std::clamp<int64_t>(value, 0, std::numeric_limits<Narrow>::max()));
}

void append_spans(const Acknowledgement& batch, std::vector<AcknowledgedSpan>& spans) {
  if (batch.types.size() == 1) return spans.push_back({batch.first, batch.last + 1, batch.types.front()});
  Offset offset = batch.first;
  for (const AcknowledgeType type : batch.types) {
    if (spans.empty() || spans.back().end != offset || spans.back().type != type)
      spans.push_back({offset, offset, type});
    spans.back().end = ++offset;
  }
}

Duration backoff_after(int deliveries, const Rules& rules) {
  Duration delay = rules.backoff;
  for (int i = 1; i < deliveries && delay < rules.max_backoff; ++i)
    delay = std::min(2 * delay, rules.max_backoff);
  return delay;
}

}  // namespace

// Chooses the offsets that one fetch acquires or skips, in one pass over the batches and the ranges.
class Window::Acquisition {
 public:
  struct Step {
    Offset first;
    Offset end;
    int16_t delivery_count;  // 0: skip
  };

  Acquisition(const Window& window, const Demand& demand, Offset from)
      : window_(window),
        demand_(demand),
        range_(window.ranges_.begin()),
        next_(std::max(from, window.start())),
        free_locks_(window.free_locks()) {}

  // False if the acquisition is complete.
  bool add(const LogBatch& batch) {
    skip_to(batch.deliverable ? batch.first : batch.end);
    if (next_ < batch.end && taken_ >= demand_.max_records) return false;
    while (next_ < batch.end) {
      while (range_ != window_.ranges_.end() && range_->end <= next_) ++range_;
      const bool is_new = range_ == window_.ranges_.end();
      const Delivery delivery = is_new ? Delivery() : range_->delivery;
      const Offset end = is_new ? batch.end : std::min(batch.end, range_->end);
      if (!delivery.acquirable()) {
        next_ = end;
        continue;
      }
      int64_t length = std::min(end - next_, allowance(delivery));
      if (is_new) length = take_locks(length);
      if (length > 0) take(length, delivery);
      if (next_ < end) return false;
    }
    return true;
  }

  const std::vector<Step>& steps() const { return steps_; }

 private:
  void skip_to(Offset end) {
    if (next_ < end) steps_.push_back({std::exchange(next_, end), end, 0});
  }

  // From half the delivery limit on, each attempt has half as many records, and the last has one. So a record that crashes its
  // consumer does not use up the attempts of its neighbours.
  int64_t allowance(const Delivery& delivery) {
    const int32_t limit = window_.rules_.delivery_limit;
    const int32_t halvings = delivery.count - std::max(2, (limit + 1) / 2) + 1;
    const bool is_last = window_.rules_.is_last_attempt(delivery.count);
    if (is_last && demand_.has_company) return 0;
    if (taken_ == 0) {
      first_count_ = delivery.count;
      if (halvings > 0) reduced_ = std::max(1, delivery.first_length >> std::min(halvings, 31));
      if (is_last) reduced_ = 1;
    }
    if ((halvings > 0 || is_last || reduced_) && delivery.count != first_count_) return 0;
    const int64_t most = demand_.max_records + (demand_.record_limit ? 0 : kMaxExcess);
    return std::min(most, reduced_.value_or(most)) - taken_;
  }

  int64_t take_locks(int64_t wanted) {
    if (free_locks_ <= 0) return 0;
    const int64_t granted = std::min(wanted, free_locks_ + (demand_.record_limit ? 0 : kMaxExcess));
    free_locks_ -= granted;
    return granted;
  }

  void take(int64_t length, const Delivery& delivery) {
    const auto count = saturated<int16_t>(delivery.count + 1);
    const bool extends = !steps_.empty() && steps_.back().end == next_ &&
                         steps_.back().delivery_count == count &&
                         (demand_.record_limit || next_ - steps_.back().first < demand_.batch_size);
    if (!extends) steps_.push_back({next_, next_, count});
    next_ = next_ + length;
    steps_.back().end = next_;
    taken_ += length;
  }

  const Window& window_;
  const Demand& demand_;
  std::vector<Range>::const_iterator range_;
  Offset next_;
  int64_t free_locks_;
  int64_t taken_ = 0;
  int16_t first_count_ = 0;
  std::optional<int64_t> reduced_;
  std::vector<Step> steps_;
};

void Window::Delivery::change_to(DeliveryState next) {
  ASSERT(!finished() && (state == DeliveryState::kAcquired || next > state), "W2");
  *this = {.first_length = next == DeliveryState::kAvailable ? first_length : 0,
           .count = count,
           .state = next,
           .storage = Storage::kChanged};
}

Window::Window(const Rules& rules, RecordCounts& counts, const ShareState& stored, Offset initial)
    : rules_(rules),
      counts_(counts),
      end_(stored.start_offset >= Offset(0) ? stored.start_offset : initial),
      written_start_(end_),
      state_epoch_(stored.state_epoch),
      start_stored_(stored.start_offset >= Offset(0)) {
  std::vector<StateBatch> batches = stored.batches;
  std::ranges::stable_sort(batches, {}, &StateBatch::first);
  for (const StateBatch& batch : batches) {
    if (batch.last < std::max(batch.first, end_) || batch.last.value == std::numeric_limits<int64_t>::max())
      continue;
    if (!is_planted(PlantedBug::kLoadSkipsStateGaps))
      extend_to(batch.first);  // acquisitions are not stored, so a gap is available
    extend_to(batch.last + 1);
    Delivery& delivery = ranges_.back().delivery;
    delivery.count = saturated<int16_t>(batch.delivery_count);
    if (batch.state >= DeliveryState::kAcknowledged && batch.state <= DeliveryState::kArchived)
      delivery.state = batch.state;
    else
      delivery.first_length = saturated<int32_t>(ranges_.back().length());
    delivery.rejected = delivery.state == DeliveryState::kArchiving && delivery.count < rules.delivery_limit;
  }
}

// ---- ranges

template <class Spans, class Change>
void Window::update(const Spans& spans, const Change& change) {
  std::vector<Range> parts;
  parts.reserve(ranges_.size() + 2 * spans.size());
  auto span = spans.begin();
  for (Range rest : ranges_) {
    while (rest.first < rest.end) {
      while (span != spans.end() && span->end <= rest.first) ++span;
      Range& part = parts.emplace_back(rest);
      if (span != spans.end()) {
        const bool inside = span->first <= rest.first;
        part.end = std::min(rest.end, inside ? span->end : span->first);
        if (inside) change(part, *span);
      }
      rest.first = part.end;
    }
  }
  ranges_ = std::move(parts);
  merge_ranges();
}

void Window::merge_ranges() {
  size_t kept = 0;
  for (const Range& range : ranges_) {
    ASSERT(range.first < range.end && (kept == 0 || ranges_[kept - 1].end == range.first), "W1");
    if (kept > 0 && ranges_[kept - 1].delivery == range.delivery)
      ranges_[kept - 1].end = range.end;
    else
      ranges_[kept++] = range;
  }
  ranges_.erase(ranges_.begin() + static_cast<ptrdiff_t>(kept), ranges_.end());
  if (ranges_.empty()) ranges_ = std::vector<Range>();  // frees the memory
}

void Window::extend_to(Offset end) {
  if (end > end_) ranges_.push_back({std::exchange(end_, end), end});
}

// Finished records count until the start offset passes them, which bounds the number of ranges. Skipped offsets do not.
int64_t Window::free_locks() const {
  int64_t free = rules_.max_locks;
  for (const Range& range : ranges_)
    if (range.delivery.count > 0 || !range.delivery.finished()) free -= range.length();
  return free;
}

Offset Window::first_unfinished() const {
  for (const Range& range : ranges_)
    if (!range.delivery.finished()) return range.first;
  return end_;
}

int64_t Window::count(DeliveryState state) const {
  int64_t records = 0;
  for (const Range& range : ranges_)
    if (range.delivery.state == state) records += range.length();
  return records;
}

bool Window::holds(Holder holder) const {
  return std::ranges::any_of(ranges_, [&](const Range& range) { return range.delivery.holder == holder; });
}

bool Window::holds_last_attempt(Holder holder) const {
  return std::ranges::any_of(ranges_, [&](const Range& range) {
    return range.delivery.holder == holder && rules_.is_last_attempt(range.delivery.count - 1);
  });
}

bool Window::offers_last_attempt() const {
  const auto next = std::ranges::find_if(ranges_, &Delivery::acquirable, &Range::delivery);
  return next != ranges_.end() && rules_.is_last_attempt(next->delivery.count);
}

// ---- delivery

std::optional<Window::Wanted> Window::wanted(int64_t max_records) const {
  std::optional<Wanted> part;
  if (!start_stored_) return part;
  const auto add = [&](Offset first, int64_t available) {
    const int64_t length = std::min(available, max_records);
    if (length <= 0) return;
    if (!part) part = Wanted{first};
    part->length = saturated<int32_t>(first - part->first) + length;
    max_records -= length;
  };
  for (const Range& range : ranges_)
    if (range.delivery.acquirable()) add(range.first, range.length());
  add(end_, free_locks());
  return part;
}

std::vector<AcquiredRange> Window::acquire(const Demand& demand, Offset from,
                                           std::span<const LogBatch> batches, Instant now) {
  ASSERT(start_stored_, "W5");
  ASSERT(from <= end_ && demand.holder != Holder());
  Acquisition acquisition(*this, demand, from);
  for (const LogBatch& batch : batches)
    if (!acquisition.add(batch)) break;
  const std::vector<Acquisition::Step>& steps = acquisition.steps();
  if (steps.empty()) return {};

  extend_to(steps.back().end);
  update(steps, [&](Range& range, const Acquisition::Step& step) {
    Delivery& delivery = range.delivery;
    if (step.delivery_count == 0) {
      if (delivery.state == DeliveryState::kAvailable) delivery.change_to(DeliveryState::kArchived);
      return;
    }
    ASSERT(delivery.acquirable(), "W1, W4");
    if (delivery.count == 0) delivery.first_length = saturated<int32_t>(step.end - step.first);
    delivery.state = DeliveryState::kAcquired;
    delivery.count = step.delivery_count;
    delivery.holder = demand.holder;
    delivery.deadline = now + rules_.lock_duration;
    counts_.acquired += range.length();
  });
  std::vector<AcquiredRange> acquired;
  for (const Acquisition::Step& step : steps)
    if (step.delivery_count > 0) acquired.push_back({step.first, step.end - 1, step.delivery_count});
  return acquired;
}

void Window::skip(Offset first, Offset end) {
  ASSERT(first <= end_);
  if (end <= std::max(first, start())) return;
  extend_to(end);
  update(std::array{OffsetSpan{first, end}}, [](Range& range, const OffsetSpan& /*span*/) {
    if (range.delivery.state == DeliveryState::kAvailable) range.delivery.change_to(DeliveryState::kArchived);
  });
}

Status Window::check(Holder holder, const Acknowledgement& batch) const {
  if (batch.last >= end_)
    return fail(ranges_.empty() ? ErrorCode::kInvalidRecordState : ErrorCode::kInvalidRequest,
                fmt::format("Offset {} has not been delivered.", batch.last.value));
  for (auto range = std::ranges::upper_bound(ranges_, batch.first, {}, &Range::end);
       range != ranges_.end() && range->first <= batch.last; ++range) {
    if (range->delivery.state != DeliveryState::kAcquired || range->delivery.holder != holder)
      return fail(ErrorCode::kInvalidRecordState,
                  fmt::format("The member does not hold offset {}. Its lock may have expired.",
                              std::max(range->first, batch.first).value));
  }
  if (!rules_.renewals && std::ranges::count(batch.types, AcknowledgeType::kRenew) > 0)
    return fail(ErrorCode::kInvalidRecordState, "Renewing acquisition locks is not enabled for the group.");
  return {};
}

Result<bool> Window::acknowledge(Holder holder, std::span<const Acknowledgement> batches, Instant now) {
  std::vector<AcknowledgedSpan> spans;
  for (const Acknowledgement& batch : batches) {
    if (batch.last < start()) continue;
    TRY(check(holder, batch));
    append_spans(batch, spans);
  }
  bool changed = false;
  update(spans, [&](Range& range, const AcknowledgedSpan& span) {
    ASSERT(range.delivery.holder == holder, "W1");
    apply(span.type, range, now);
    changed = changed || range.delivery.storage == Storage::kChanged;
  });
  return changed;
}

void Window::apply(AcknowledgeType type, Range& range, Instant now) {
  switch (type) {
    case AcknowledgeType::kGap: range.delivery.change_to(DeliveryState::kArchived); break;
    case AcknowledgeType::kAccept:
      counts_.accepted += range.length();
      range.delivery.change_to(DeliveryState::kAcknowledged);
      break;
    case AcknowledgeType::kRelease:
      counts_.released += range.length();
      give_back(range, now);
      break;
    case AcknowledgeType::kReject:
      counts_.rejected += range.length();
      give_up(range.delivery);
      range.delivery.rejected = rules_.dead_letters;
      break;
    case AcknowledgeType::kRenew:
      counts_.renewed += range.length();
      range.delivery.deadline = now + rules_.lock_duration;
      break;
  }
}

void Window::give_back(Range& range, Instant now) {
  if (range.delivery.count >= rules_.delivery_limit) {
    counts_.exhausted += range.length();
    return give_up(range.delivery);
  }
  range.delivery.change_to(DeliveryState::kAvailable);
  if (rules_.backoff > Duration())
    range.delivery.deadline = now + backoff_after(range.delivery.count, rules_);
}

void Window::give_up(Delivery& delivery) const {
  delivery.change_to(rules_.dead_letters ? DeliveryState::kArchiving : DeliveryState::kArchived);
}

void Window::release(Holder holder, Instant now) {
  for (Range& range : ranges_)
    if (range.delivery.state == DeliveryState::kAcquired && range.delivery.holder == holder)
      apply(AcknowledgeType::kRelease, range, now);
  merge_ranges();
}

bool Window::expire(Instant now) {
  bool expired = false;
  for (Range& range : ranges_) {
    if (range.delivery.deadline > now) continue;
    range.delivery.deadline = {};
    if (range.delivery.state != DeliveryState::kAcquired) continue;
    expired = true;
    counts_.expired += range.length();
    give_back(range, now);
  }
  merge_ranges();
  return expired;
}

std::optional<Instant> Window::next_deadline() const {
  std::optional<Instant> next;
  for (const Range& range : ranges_)
    if (range.delivery.deadline != Instant() && (!next || range.delivery.deadline < *next))
      next = range.delivery.deadline;
  return next;
}

// ---- storage

bool Window::has_changes() const {
  return !start_stored_ || first_unfinished() > start() ||
         std::ranges::any_of(ranges_,
                             [](const Range& range) { return range.delivery.storage != Storage::kStored; });
}

ShareState Window::begin_write() {
  ASSERT(!writing_);
  writing_ = true;
  written_start_ = first_unfinished();
  ShareState state{.state_epoch = state_epoch_, .start_offset = written_start_};
  int64_t finished = 0;
  for (Range& range : ranges_) {
    if (range.first < written_start_) continue;  // the start offset covers it
    Delivery& delivery = range.delivery;
    if (delivery.finished()) finished += range.length();
    if (delivery.storage == Storage::kStored) continue;
    delivery.storage = Storage::kWriting;
    state.batches.push_back({range.first, range.end - 1, delivery.state, delivery.count});
  }
  state.delivery_complete_count = saturated<int32_t>(finished);
  return state;
}

void Window::end_write(bool stored) {
  ASSERT(writing_);
  writing_ = false;
  for (Range& range : ranges_)
    if (range.delivery.storage == Storage::kWriting)
      range.delivery.storage = stored ? Storage::kStored : Storage::kChanged;
  if (stored) {
    ASSERT(written_start_ <= first_unfinished(), "W3");
    start_stored_ = true;
    ranges_.erase(ranges_.begin(), std::ranges::upper_bound(ranges_, written_start_, {}, &Range::end));
    if (!ranges_.empty()) ranges_.front().first = written_start_;
  }
  merge_ranges();
}

bool Window::continues(const ShareState& stored) const {
  if (stored.state_epoch != state_epoch_) return false;
  if (stored.start_offset < Offset(0)) return !start_stored_;
  if (stored.start_offset < start() || stored.start_offset > written_start_) return false;
  // A group that was created again may have the same epoch and start offset, but it has no batches.
  return !stored.batches.empty() || std::ranges::none_of(ranges_, [&](const Range& range) {
    const Delivery& delivery = range.delivery;
    const bool is_written =
        delivery.storage == Storage::kStored && delivery.state != DeliveryState::kAcquired;
    return range.end > stored.start_offset && delivery.count > (is_written ? 0 : 1);
  });
}

// ---- dead letters

std::vector<Window::Undeliverable> Window::due_dead_letters(int64_t max_records) const {
  std::vector<Undeliverable> due;
  for (const Range& range : ranges_) {
    if (max_records == 0) break;
    if (range.delivery.state != DeliveryState::kArchiving || range.delivery.storage != Storage::kStored)
      continue;
    const int64_t length = std::min(range.length(), max_records);
    due.push_back({range.first, range.first + length, range.delivery.count, range.delivery.rejected});
    max_records -= length;
  }
  return due;
}

void Window::archive(const std::vector<Undeliverable>& records) {
  update(records, [](Range& range, const Undeliverable& /*span*/) {
    if (range.delivery.state == DeliveryState::kArchiving) range.delivery.change_to(DeliveryState::kArchived);
  });
}

}  // namespace moldau::delivery

#include "sim/history/partition_history.h"

#include <fmt/format.h>

#include <algorithm>

namespace moldau::sim {

std::string PartitionHistory::where() const {
  return fmt::format("partition {}", partition_);
}

// ---- what was sent

void PartitionHistory::sent(SentBatch& batch) {
  batch.must_exceed = promised_;
}

void PartitionHistory::acked(SentBatch& batch, int64_t offset) {
  if (batch.outcome == SentBatch::Outcome::kAcked && batch.offset != offset && batch.once())
    faults_.add("duplicate", fmt::format("{}: value {} was acknowledged at {} and at {}", where(),
                                         batch.values.front(), batch.offset, offset));
  batch.outcome = SentBatch::Outcome::kAcked;
  batch.offset = offset;
  if (batch.acks == 0) return;
  if (offset < 0)
    return faults_.add("spurious-offset", fmt::format("{}: value {} was acknowledged at {}", where(),
                                                      batch.values.front(), offset));
  if (batch.acks != -1) return;
  if (offset <= batch.must_exceed)
    faults_.add("real-time-order",
                fmt::format("{}: value {} got offset {}, and {} had been acknowledged before it was sent",
                            where(), batch.values.front(), offset, batch.must_exceed));
  const int64_t last = offset + static_cast<int64_t>(batch.values.size()) - 1;
  for (size_t i = 0; i < batch.values.size(); ++i) {
    const auto [at, is_new] = promised_at_.emplace(offset + static_cast<int64_t>(i), batch.values[i]);
    if (!is_new && at->second != batch.values[i])
      faults_.add("inconsistent-offset", fmt::format("{}: offset {} was acknowledged for {} and for {}",
                                                     where(), at->first, at->second, batch.values[i]));
  }
  // Among one producer's batches, in the order in which they were sent.
  auto& others = acked_of_[batch.client];
  const auto here = others.emplace(batch.sent_at, offset).first;
  if ((here != others.begin() && std::prev(here)->second >= offset) ||
      (std::next(here) != others.end() && std::next(here)->second <= offset))
    faults_.add("nonmonotonic-send",
                fmt::format("{}: offset {} of producer {} isn't in the order of its sends", where(), offset,
                            batch.client));
  promised_ = std::max(promised_, last);
  // Only a first attempt was certainly written by the leader that acknowledged it.
  const auto epoch = batches_.epoch_of.find(batch.values.back());
  if (batch.attempts != 1 || epoch == batches_.epoch_of.end()) return;
  int64_t& highest = promised_in_.try_emplace(epoch->second, -1).first->second;
  highest = std::max(highest, last);
}

// ---- what was read

PartitionHistory::Asked PartitionHistory::ask(int32_t client, int64_t offset, int32_t epoch) {
  Asked asked{client, offset, epoch};
  if (epoch < 0) return asked;
  if (const auto told = told_in_.find(epoch); told != told_in_.end()) asked.least_end = told->second;
  for (const auto& [in, highest] : promised_in_) {
    if (in > epoch) break;
    asked.least_end_up_to = std::max(asked.least_end_up_to, highest + 1);
    if (in == epoch) asked.least_end = std::max(asked.least_end, highest + 1);
  }
  return asked;
}

void PartitionHistory::polled(const Asked& asked, const HistoryEvent& event, size_t now) {
  const auto known = next_.find(asked.client);
  if (known != next_.end() && asked.offset > known->second)
    faults_.add("poll-skip", fmt::format("{}: reader {} went on from {}, it was at {}", where(), asked.client,
                                         asked.offset, known->second));
  if (known != next_.end() && asked.offset < known->second)
    faults_.add("nonmonotonic-poll", fmt::format("{}: reader {} went back to {} from {}", where(),
                                                 asked.client, asked.offset, known->second));
  int64_t next = asked.offset;
  for (const SeenRecord& record : event.records) {
    if (record.offset < next)
      faults_.add("nonmonotonic-poll", fmt::format("{}: reader {} got offset {} at {}", where(), asked.client,
                                                   record.offset, next));
    if (record.offset > next)
      faults_.add("poll-skip", fmt::format("{}: reader {} got offset {} where {} should follow", where(),
                                           asked.client, record.offset, next));
    if (event.end >= 0 && record.offset >= event.end)
      faults_.add("beyond-end", fmt::format("{}: reader {} got offset {}, and was told {} as the end",
                                            where(), asked.client, record.offset, event.end));
    see(record, now);
    next = record.offset + 1;
  }
  next_[asked.client] = next;
  if (asked.epoch < 0 || event.end < 0) return;
  if (event.end < asked.least_end)
    faults_.add("stale-read", fmt::format("{}: reader {} was told the end {} in epoch {}, it was {} before",
                                          where(), asked.client, event.end, asked.epoch, asked.least_end));
  int64_t& told = told_in_.try_emplace(asked.epoch, -1).first->second;
  told = std::max(told, event.end);
}

void PartitionHistory::listed(const Asked& asked, int64_t end) {
  if (end < 0) return faults_.add("spurious-offset", fmt::format("{}: the log ends at {}", where(), end));
  if (asked.epoch < 0) return;
  const int64_t least = std::max(asked.least_end, asked.least_end_up_to);
  if (end < least)
    faults_.add("stale-read", fmt::format("{}: the log was said to end at {} in epoch {}, it was {} before",
                                          where(), end, asked.epoch, least));
}

void PartitionHistory::see(const SeenRecord& record, size_t now) {
  const auto [at, is_new] = value_at_.emplace(record.offset, record.value);
  if (!is_new && at->second != record.value)
    faults_.add("inconsistent-offset", fmt::format("{}: offset {} was seen with {} and with {}", where(),
                                                   record.offset, at->second, record.value));
  const auto place = batches_.by_value.find(record.value);
  if (place == batches_.by_value.end())
    return faults_.add("phantom", fmt::format("{}: value {} was never sent", where(), record.value));
  const SentBatch& batch = batches_.all[place->second.batch];
  if (batch.partition != partition_)
    return faults_.add("phantom", fmt::format("{}: value {} was sent elsewhere", where(), record.value));
  if (batch.sent_at > now)
    faults_.add("phantom", fmt::format("{}: value {} was read before it was sent", where(), record.value));
  const auto [seen, first_time] = offset_of_.emplace(record.value, record.offset);
  if (!first_time && seen->second != record.offset && batch.once())
    faults_.add("duplicate", fmt::format("{}: value {} was seen at {} and at {}", where(), record.value,
                                         seen->second, record.offset));
}

// ---- in the end

void PartitionHistory::finish() {
  for (const SentBatch& batch : batches_.all) {
    if (batch.partition != partition_) continue;
    if (batch.outcome == SentBatch::Outcome::kRefused) {
      for (const int64_t value : batch.values)
        if (was_seen(value))
          faults_.add("phantom", fmt::format("{}: value {} was refused and is there", where(), value));
    }
    if (batch.outcome == SentBatch::Outcome::kDelivered && is_complete() && !was_seen(batch.values.front()))
      faults_.add("lost-write", fmt::format("{}: value {} was reported as delivered and never read", where(),
                                            batch.values.front()));
    if (batch.is_promised()) check_promise(batch);
    if (batch.once()) check_batch_is_whole(batch);
  }
}

void PartitionHistory::check_promise(const SentBatch& batch) {
  for (size_t i = 0; i < batch.values.size(); ++i) {
    const int64_t value = batch.values[i], offset = batch.offset + static_cast<int64_t>(i);
    const auto there = value_at_.find(offset);
    const auto seen = offset_of_.find(value);
    if (there != value_at_.end() && there->second != value)
      faults_.add("lost-write", fmt::format("{}: value {} was acknowledged at {}, where {} is", where(),
                                            value, offset, there->second));
    else if (seen != offset_of_.end() && seen->second != offset && batch.once())
      faults_.add("duplicate", fmt::format("{}: value {} was acknowledged at {} and seen at {}", where(),
                                           value, offset, seen->second));
    else if (is_complete() && offset >= end_)
      faults_.add("lost-write", fmt::format("{}: value {} was acknowledged at {}, the log ends at {}",
                                            where(), value, offset, end_));
    else if (is_complete() && there == value_at_.end())
      faults_.add("unseen",
                  fmt::format("{}: value {} was acknowledged at {} and never read", where(), value, offset));
  }
}

void PartitionHistory::check_batch_is_whole(const SentBatch& batch) {
  const auto first = offset_of_.find(batch.values.front());
  for (size_t i = 1; i < batch.values.size(); ++i) {
    const auto other = offset_of_.find(batch.values[i]);
    const bool both = first != offset_of_.end() && other != offset_of_.end();
    if (both && other->second != first->second + static_cast<int64_t>(i))
      return faults_.add("torn-batch",
                         fmt::format("{}: values {} and {} of one batch are at {} and {}", where(),
                                     batch.values.front(), batch.values[i], first->second, other->second));
    if (!both && is_complete() && (first != offset_of_.end()) != (other != offset_of_.end()))
      return faults_.add("torn-batch", fmt::format("{}: of a batch with {} only a part is there", where(),
                                                   batch.values.front()));
  }
}

}  // namespace moldau::sim

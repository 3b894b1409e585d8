#include "sim/history/delivery_ledger.h"

#include <fmt/format.h>

namespace moldau::sim {
namespace {

std::string exchange_text(const DeliveryLedger::Exchange& exchange) {
  return fmt::format("{} at {} ms in epoch {}", exchange.member,
                     exchange.received.time_since_epoch() / std::chrono::milliseconds(1),
                     exchange.epochs.lowest);
}

}  // namespace

void DeliveryLedger::add_fault(const char* rule, int64_t offset, const std::string& text) {
  faults_.push_back({rule, fmt::format("offset {} {}", offset, text)});
}

size_t DeliveryLedger::on_delivered(int64_t offset, int16_t delivery_count, const Exchange& fetch) {
  std::vector<Delivery>& deliveries = records_[offset].deliveries;
  deliveries.push_back({fetch});
  if (delivery_count > options_.delivery_limit)
    add_fault("redelivery", offset,
              fmt::format("went to {} with count {}", exchange_text(fetch), delivery_count));
  check_redelivery(offset, fetch);
  return deliveries.size() - 1;
}

void DeliveryLedger::on_held(int64_t offset, size_t delivery, Instant until) {
  Delivery& held = records_.at(offset).deliveries.at(delivery);
  if (until <= held.held_until.value_or(held.fetch.received)) return;
  held.held_until = until;
  check_holders(offset, held);
}

void DeliveryLedger::check_holders(int64_t offset, const Delivery& changed) {
  const LeaderEpochRange epochs = changed.fetch.epochs;
  for (const Delivery& other : records_.at(offset).deliveries) {
    const bool same_epoch =
        other.fetch.epochs.lowest == epochs.highest && other.fetch.epochs.highest == epochs.lowest;
    if (&other == &changed || !same_epoch) continue;
    // The other member had the record at some moment from this one on.
    const Instant other_had_it = other.held_until.value_or(other.fetch.sent);
    if (other_had_it > changed.fetch.received && other.fetch.received < *changed.held_until)
      add_fault(
          "two holders", offset,
          fmt::format("went to {} and to {}", exchange_text(changed.fetch), exchange_text(other.fetch)));
  }
}

void DeliveryLedger::on_acknowledgement_sent(int64_t offset, AcknowledgeType type) {
  Record& record = records_[offset];
  if (record.letters_end_when_finished) return;
  record.accepted = record.accepted || type == AcknowledgeType::kAccept;
  record.rejected = record.rejected || type == AcknowledgeType::kReject;
}

void DeliveryLedger::on_confirmed(int64_t offset, const Exchange& acknowledgement) {
  Record& record = records_[offset];
  if (record.confirmation) return;
  record.confirmation = acknowledgement;
  for (const Delivery& delivery : record.deliveries) check_redelivery(offset, delivery.fetch);
}

// A later leader has fenced the confirming one, so it must know of the confirmation even before the member does.
void DeliveryLedger::check_redelivery(int64_t offset, const Exchange& fetch) {
  const std::optional<Exchange>& confirmation = records_.at(offset).confirmation;
  if (!confirmation || offset < exempt_below_ || fetch.epochs.lowest < confirmation->epochs.highest) return;
  if (fetch.epochs.lowest > confirmation->epochs.highest || fetch.sent >= confirmation->received)
    add_fault("redelivery", offset,
              fmt::format("was confirmed to {} and went to {}", exchange_text(*confirmation),
                          exchange_text(fetch)));
}

void DeliveryLedger::on_dead_letter(int64_t offset, int16_t delivery_count, int64_t letter_offset) {
  Record& record = records_[offset];
  if (record.letter_offset) return;
  record.letter_offset = letter_offset;
  record.letter_delivery_count = delivery_count;
}

void DeliveryLedger::on_stored(const ShareState& state, int64_t letters_end) {
  const auto finish = [&](int64_t first, int64_t last) {
    for (int64_t offset = first; offset <= last; ++offset)
      if (auto& end = records_[offset].letters_end_when_finished; !end) end = letters_end;
  };
  finish(exempt_below_, state.start_offset.value - 1);
  for (const StateBatch& batch : state.batches)
    if (batch.state == DeliveryState::kAcknowledged || batch.state == DeliveryState::kArchived)
      finish(batch.first.value, batch.last.value);
}

void DeliveryLedger::on_reset(int64_t start_offset) {
  for (auto& [offset, record] : records_) record = {.is_in_log = record.is_in_log};
  exempt_below_ = std::max(exempt_below_, start_offset);
}

std::optional<int64_t> DeliveryLedger::first_unfinished() const {
  for (const auto& [offset, record] : records_)
    if (offset >= exempt_below_ && record.is_in_log && !record.letters_end_when_finished) return offset;
  return std::nullopt;
}

void DeliveryLedger::check_end() {
  for (const auto& [offset, record] : records_) {
    if (!record.is_in_log && !record.deliveries.empty())
      add_fault("aborted read", offset, "went to " + exchange_text(record.deliveries.front().fetch));
    if (record.is_in_log && offset >= exempt_below_ && record.letters_end_when_finished)
      check_finished(offset, record);
  }
}

void DeliveryLedger::check_finished(int64_t offset, const Record& record) {
  if (record.accepted) return;
  const int64_t deliveries = std::ssize(record.deliveries);
  const int64_t max_count = record.letter_offset
                                ? std::min<int64_t>(record.letter_delivery_count, record.acquisitions)
                                : record.acquisitions;
  if (!record.rejected && max_count < options_.delivery_limit)
    return add_fault(
        "skipped record", offset,
        fmt::format("was finished after at most {} of {} deliveries", max_count, options_.delivery_limit));
  if (options_.dead_letters && record.letter_offset.value_or(INT64_MAX) >= *record.letters_end_when_finished)
    add_fault("lost dead letter", offset,
              fmt::format("was finished {} its dead letter, after {} known deliveries",
                          record.letter_offset ? "before" : "without", deliveries));
}

}  // namespace moldau::sim

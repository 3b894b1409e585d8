#include "share/driver/archiver.h"

#include <fmt/format.h>

#include <utility>

#include "base/planted_bug.h"

namespace moldau::delivery {

bool Archiver::advance(const Settings& settings) {
  constexpr size_t kMaxRanges = 16;
  constexpr int64_t kMaxRecords = 500;
  // A lower share.version does not drop letters that are already due.
  if (settings.dead_letter_topic.empty()) {
    host_.logger.limited(
        io::Level::kWarn, "broker",
        fmt::format(
            "{}: archiving {} records without dead letters: the group no longer has a dead-letter topic",
            host_.describe(key_), window_.count(DeliveryState::kArchiving)));
    window_.archive(window_.start(), window_.end());
    return false;
  }
  if (in_flight_ > 0 || pause_.is_waiting()) return true;
  // A failed attempt may have written some of its letters, so a retry risks only one duplicate.
  for (const Window::Undeliverable& records :
       window_.due_dead_letters(kMaxRanges, failing_since_ ? 1 : kMaxRecords)) {
    ++in_flight_;
    host_.dead_letters.send(
        host_.lane,
        {key_, records.first, records.end - 1, records.delivery_count,
         records.rejected ? ports::DeadLetterCause::kRejected : ports::DeadLetterCause::kDeliveryLimit,
         settings.dead_letter_topic, settings.copy_records},
        lifetime_.guard([this, records](const Status& status) { on_sent(records, status); }));
  }
  return in_flight_ > 0;
}

void Archiver::on_sent(const Window::Undeliverable& records, const Status& status) {
  --in_flight_;
  wake_();
  if (status || is_planted(PlantedBug::kArchivesWithoutDeadLetter)) {
    window_.archive(records.first, records.end);
    if (!pause_.is_waiting()) clear_failure();
    return;
  }
  if (!pause_.is_waiting()) pause_.begin(host_.lane, wake_);
  if (!failing_since_) failing_since_ = host_.now();
  if (host_.now() - *failing_since_ < kStuckAfter) return;
  const Error& error = status.error();
  std::string text = fmt::format("{} cannot write the dead letter for offset {}: {}", host_.describe(key_),
                                 records.first.value,
                                 error.message.empty() ? std::string(error_name(error.code)) : error.message);
  if (!std::exchange(stuck_, true)) host_.logger.limited(io::Level::kWarn, "broker", text);
  host_.report_stuck(key_, std::move(text));
}

void Archiver::clear_failure() {
  pause_.reset();
  failing_since_.reset();
  if (std::exchange(stuck_, false)) host_.report_stuck(key_, {});
}

}  // namespace moldau::delivery

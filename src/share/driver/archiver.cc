#include "share/driver/archiver.h"

#include <fmt/format.h>

#include <utility>

#include "base/planted_bug.h"
#include "replication/partition/partition_lane.h"

namespace moldau::delivery {

bool Archiver::advance(const Settings& settings) {
  // A lower share.version does not drop letters that are already due.
  if (settings.dead_letter_topic.empty()) {
    host_.logger.limited(
        io::Level::kWarn, "broker",
        fmt::format(
            "{}: archiving {} records without dead letters: the group no longer has a dead-letter topic",
            host_.describe(key_), window_.count(DeliveryState::kArchiving)));
    window_.archive({{window_.start(), window_.end()}});
    return false;
  }
  if (in_flight_ || pause_.is_waiting()) return true;
  const Due due = window_.due_dead_letters(max_records_);
  if (due.empty()) return false;
  ports::DeadLetters letters{key_, {}, settings.dead_letter_topic, settings.copy_records};
  letters.timestamp = host_.partitions.host()->stamp_ms();
  for (const Window::Undeliverable& records : due)
    for (Offset offset = records.first; offset < records.end; ++offset)
      letters.each.push_back(
          {offset, records.delivery_count,
           records.rejected ? ports::DeadLetterCause::kRejected : ports::DeadLetterCause::kDeliveryLimit});
  in_flight_ = true;
  host_.dead_letters.send(host_.lane, std::move(letters),
                          lifetime_.guard([this, due](const Status& status) { on_sent(due, status); }));
  return true;
}

void Archiver::on_sent(const Due& records, const Status& status) {
  in_flight_ = false;
  // A failed attempt may have written some of its letters, so the next ones risk few duplicates.
  max_records_ = status ? std::min(2 * max_records_, kMaxRecords) : 1;
  wake_();
  if (status || is_planted(PlantedBug::kArchivesWithoutDeadLetter)) {
    window_.archive(records);
    return clear_failure();
  }
  pause_.begin(host_.lane, wake_);
  if (!failing_since_) failing_since_ = host_.now();
  if (host_.now() - *failing_since_ < kStuckAfter) return;
  const Error& error = status.error();
  std::string text = fmt::format("{} cannot write the dead letter for offset {}: {}", host_.describe(key_),
                                 records.front().first.value,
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

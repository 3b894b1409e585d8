#include "sim/history/share_state_ledger.h"

#include <fmt/format.h>

namespace moldau::sim {

void ShareStateLedger::Contents::apply(const ShareState& update) {
  start_offset = update.start_offset;
  for (const StateBatch& batch : update.batches)
    for (int64_t offset = batch.first.value; offset <= batch.last.value; ++offset)
      offsets[Offset(offset)] = {batch.state, batch.delivery_count};
  offsets.erase(offsets.begin(), offsets.lower_bound(start_offset));
}

std::string ShareStateLedger::Contents::text() const {
  std::string text = fmt::format("state epoch {}, start offset {}", state_epoch, start_offset.value);
  for (const auto& [offset, stored] : offsets)
    text += fmt::format(", {}: {} x{}", offset.value, static_cast<int>(stored.first), stored.second);
  return text;
}

void ShareStateLedger::on_initialized(int32_t state_epoch, Offset start_offset) {
  stored_ = {state_epoch, start_offset};
  proposed_.reset();
}

void ShareStateLedger::on_write_sent(const ShareState& update) {
  proposed_.reset();
  if (update.leader_epoch < leader_epoch_ || update.state_epoch < stored_.state_epoch) return;
  proposed_ = stored_;
  proposed_->apply(update);
}

void ShareStateLedger::on_write_accepted() {
  if (proposed_)
    stored_ = *std::exchange(proposed_, std::nullopt);
  else
    faults_.push_back(
        {"stale epoch", fmt::format("a write below leader epoch {} or state epoch {} was accepted",
                                    leader_epoch_.value, stored_.state_epoch)});
}

void ShareStateLedger::on_read(const ShareState& state) {
  Contents read{state.state_epoch};
  read.apply(state);
  if (read != stored_ && read != proposed_)
    faults_.push_back({"changed state", fmt::format("stored ({}), read ({})", stored_.text(), read.text())});
  stored_ = std::move(read);
  proposed_.reset();
  leader_epoch_ = state.leader_epoch;
}

bool ShareStateLedger::is_finished(Offset offset) const {
  const auto at = stored_.offsets.find(offset);
  return at != stored_.offsets.end() && at->second.first != DeliveryState::kAvailable;
}

}  // namespace moldau::sim

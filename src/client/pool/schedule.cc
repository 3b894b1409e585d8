#include "client/pool/schedule.h"

#include <algorithm>
#include <utility>

#include "base/assert.h"

namespace moldau::client {
namespace {

constexpr size_t kDescriptorsOfPoller = 3;

// Anyone can send a login with any name, so logins do not count as calls of that user.
bool have_same_share(const std::optional<ClientKey>& a, const std::optional<ClientKey>& b) {
  if (!a || !b) return !a && !b;
  if (!a->identity || !b->identity) return !a->identity && !b->identity;
  return a->identity->user == b->identity->user;
}

Schedule::Share share_of(const Schedule::Call& call) {
  if (!call.key) return Schedule::kOfLogins;
  return call.key->identity ? Schedule::kOfUser : Schedule::kAll;
}

}  // namespace

void Schedule::limit_descriptors(size_t descriptors, size_t brokers) {
  max_clients_ = std::clamp<size_t>(descriptors / (kDescriptorsOfPoller + brokers), 1, kMaxClients);
}

bool Schedule::add(Call call) {
  const auto same = std::ranges::count_if(
      waiting_, [&](const Call& other) { return have_same_share(other.key, call.key); });
  if (waiting_.size() >= kAll.waiting || static_cast<size_t>(same) >= share_of(call).waiting) return false;
  waiting_.push_back(std::move(call));
  return true;
}

size_t Schedule::count(State state) const {
  return static_cast<size_t>(std::ranges::count(slots_, state, &Slot::state));
}

size_t Schedule::running_beside(const Call& call) const {
  return static_cast<size_t>(std::ranges::count_if(slots_, [&](const Slot& slot) {
    return slot.state == State::kRunning && have_same_share(slot.key, call.key);
  }));
}

// The one that was used last, so that surplus clients expire.
std::optional<size_t> Schedule::reusable_slot(const Call& call, Instant now) const {
  std::optional<size_t> best;
  for (size_t i = 0; i < slots_.size(); ++i) {
    const Slot& slot = slots_[i];
    if (slot.state != State::kIdle || slot.key != call.key || slot.expiry() <= now) continue;
    if (!best || slot.idle_since > slots_[*best].idle_since) best = i;
  }
  return best;
}

// A free slot, or else the one that has been idle longest.
std::optional<size_t> Schedule::slot_for_new_client() const {
  const State wanted = slots_.size() - count(State::kFree) < max_clients_ ? State::kFree : State::kIdle;
  std::optional<size_t> best;
  for (size_t i = 0; i < slots_.size(); ++i)
    if (slots_[i].state == wanted && (!best || slots_[i].idle_since < slots_[*best].idle_since)) best = i;
  return best;
}

std::optional<Schedule::Start> Schedule::start_next(Instant now) {
  if (count(State::kRunning) >= kAll.running) return std::nullopt;
  auto next = waiting_.end();
  size_t fewest = kAll.running;
  for (auto call = waiting_.begin(); call != waiting_.end(); ++call) {
    const size_t running = running_beside(*call);
    if (running >= std::min(fewest, share_of(*call).running)) continue;
    next = call;
    fewest = running;
  }
  if (next == waiting_.end()) return std::nullopt;
  const std::optional<size_t> reused = reusable_slot(*next, now);
  const std::optional<size_t> index = reused ? reused : slot_for_new_client();
  if (!index) return std::nullopt;
  Slot& slot = slots_[*index];
  slot.state = State::kRunning;
  slot.key = std::move(next->key);
  if (!reused) slot.retires_at = now + kMaxAge;
  const Start start{next->id, *index, reused.has_value()};
  waiting_.erase(next);
  return start;
}

void Schedule::on_finished(size_t slot, std::optional<ClientKey> kept, Instant now) {
  Slot& finished = slots_.at(slot);
  ASSERT(finished.state == State::kRunning);
  finished.state = State::kIdle;
  finished.idle_since = now;
  if (!kept) finished.retires_at = Instant::min();
  finished.key = std::move(kept);
}

void Schedule::forget(const Identity& identity) {
  for (Slot& slot : slots_)
    if (slot.key && slot.key->identity == identity) slot.retires_at = Instant::min();
}

std::vector<uint64_t> Schedule::take_overdue_calls(Instant now) {
  std::vector<uint64_t> overdue;
  for (const Call& call : waiting_)
    if (call.deadline <= now) overdue.push_back(call.id);
  std::erase_if(waiting_, [now](const Call& call) { return call.deadline <= now; });
  return overdue;
}

std::vector<size_t> Schedule::take_expired_clients(Instant now) {
  std::vector<size_t> expired;
  for (size_t i = 0; i < slots_.size(); ++i) {
    if (slots_[i].state != State::kIdle || slots_[i].expiry() > now) continue;
    slots_[i] = {.state = State::kClosing};
    expired.push_back(i);
  }
  return expired;
}

void Schedule::on_closed(size_t slot) {
  ASSERT(slots_.at(slot).state == State::kClosing);
  slots_[slot] = {};
}

std::optional<Instant> Schedule::next_expiry() const {
  Instant next = Instant::max();
  for (const Call& call : waiting_) next = std::min(next, call.deadline);
  for (const Slot& slot : slots_)
    if (slot.state == State::kIdle) next = std::min(next, slot.expiry());
  return next == Instant::max() ? std::nullopt : std::optional(next);
}

}  // namespace moldau::client

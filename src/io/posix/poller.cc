#include "io/posix/poller.h"

#include <sys/eventfd.h>
#include <sys/timerfd.h>

#include <algorithm>
#include <cerrno>
#include <span>
#include <system_error>

#include "base/assert.h"

namespace moldau::io {
namespace {

// No watch has these ids.
constexpr uint64_t kWakeId = UINT64_MAX;
constexpr uint64_t kTimerId = UINT64_MAX - 1;

// The kernel timer moves to a later time at most this often. A busy lane then makes no call for the timers that its requests
// set and cancel, and an idle lane does not wake for a cancelled timer.
constexpr Duration kPostponeEvery = std::chrono::milliseconds(100);

Descriptor created(int descriptor, const char* call) {
  if (descriptor < 0) throw std::system_error(errno, std::generic_category(), call);
  return Descriptor(descriptor);
}

}  // namespace

Poller::Watch::Watch(Poller& poller, int descriptor) : poller_(poller), id_(poller.add(*this)) {
  error_ = poller_.subscribe(descriptor, EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLPRI, id_);
  if (error_ != 0) ready_ = {true, true};
}

Poller::Watch::~Watch() {
  const auto index = static_cast<uint32_t>(id_);
  Slot& slot = poller_.slots_[index];
  slot.watch = nullptr;
  ++slot.generation;
  poller_.free_slots_.push_back(index);
}

void Poller::Watch::when_ready(Direction direction, Task task) {
  ASSERT(!waits_[direction], "one wait of each kind at a time");
  waits_[direction] = std::move(task);
  if (ready_[direction]) poller_.queue_wait(*this, direction);
}

void Poller::Watch::unregister(int descriptor) {
  ::epoll_ctl(poller_.epoll_.get(), EPOLL_CTL_DEL, descriptor, nullptr);
}

// Each write to the eventfd and each expiry of the timer is a new edge, so neither is ever read.
Poller::Poller(TaskRing& queue)
    : queue_(queue),
      epoll_(created(::epoll_create1(EPOLL_CLOEXEC), "epoll_create1")),
      wakes_(created(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK), "eventfd")),
      timer_(created(::timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC | TFD_NONBLOCK), "timerfd_create")) {
  if (subscribe(wakes_.get(), EPOLLIN, kWakeId) != 0 || subscribe(timer_.get(), EPOLLIN, kTimerId) != 0)
    throw std::system_error(errno, std::generic_category(), "epoll_ctl");
}

int Poller::subscribe(int descriptor, uint32_t events, uint64_t id) {
  epoll_event interest{.events = events | EPOLLET, .data = {.u64 = id}};
  return ::epoll_ctl(epoll_.get(), EPOLL_CTL_ADD, descriptor, &interest) == 0 ? 0 : errno;
}

uint64_t Poller::add(Watch& watch) {
  if (free_slots_.empty()) {
    free_slots_.push_back(static_cast<uint32_t>(slots_.size()));
    slots_.emplace_back();
  }
  const uint32_t index = free_slots_.back();
  free_slots_.pop_back();
  slots_[index].watch = &watch;
  return uint64_t{slots_[index].generation} << 32 | index;
}

Poller::Watch* Poller::find(uint64_t id) const {
  const Slot& slot = slots_[static_cast<uint32_t>(id)];
  return slot.generation == id >> 32 ? slot.watch : nullptr;
}

void Poller::collect(bool block) {
  int count = 0;
  do {
    count = ::epoll_wait(epoll_.get(), events_.data(), kMaxEvents, block ? -1 : 0);
  } while (count < 0 && errno == EINTR);
  ASSERT(count >= 0, "epoll_wait");
  collected_ = static_cast<size_t>(count);
}

bool Poller::dispatch() {
  const size_t count = std::exchange(collected_, 0);
  for (const epoll_event& event : std::span(events_).first(count)) {
    const uint64_t id = event.data.u64;
    if (id == kTimerId) timer_due_ = Instant::max();
    Watch* watch = id == kTimerId || id == kWakeId ? nullptr : find(id);
    if (!watch) continue;
    constexpr uint32_t kFailed = EPOLLERR | EPOLLHUP;
    constexpr uint32_t kUnusual = kFailed | EPOLLRDHUP | EPOLLPRI;
    if ((event.events & kUnusual) != 0) watch->read_until_eagain_ = true;
    if ((event.events & (EPOLLOUT | kFailed)) != 0) set_ready(*watch, kWrite);
    if ((event.events & (EPOLLIN | kUnusual)) != 0) set_ready(*watch, kRead);
  }
  return count == kMaxEvents;
}

void Poller::set_ready(Watch& watch, Direction direction) {
  if (!std::exchange(watch.ready_[direction], true) && watch.waits_[direction]) queue_wait(watch, direction);
}

void Poller::queue_wait(const Watch& watch, Direction direction) {
  queue_.push([this, id = watch.id_, direction] {
    Watch* found = find(id);
    if (!found || !found->ready_[direction]) return;
    if (Task task = std::exchange(found->waits_[direction], nullptr)) task();
  });
}

void Poller::wake() {
  ::eventfd_write(wakes_.get(), 1);
}

void Poller::wake_at(Instant when, Instant now) {
  if (when == timer_due_ || (when > timer_due_ && now - timer_set_at_ < kPostponeEvery)) return;
  timer_due_ = when;
  timer_set_at_ = now;
  itimerspec setting{};  // zero stops the timer
  if (when != Instant::max()) {
    constexpr int64_t kSecond = 1'000'000'000;
    const int64_t ns = std::max<int64_t>(when.time_since_epoch().count(), 1);
    setting.it_value = {.tv_sec = ns / kSecond, .tv_nsec = ns % kSecond};
  }
  const int result = ::timerfd_settime(timer_.get(), TFD_TIMER_ABSTIME, &setting, nullptr);
  ASSERT(result == 0, "timerfd_settime");
}

void Poller::drop_waits() {
  for (const Slot& slot : slots_) {
    // A task may own its watch, so both tasks leave it before one is destroyed.
    if (slot.watch) std::exchange(slot.watch->waits_, {});
  }
}

}  // namespace moldau::io

#include "sim/sim_runtime.h"

#include "base/assert.h"
#include "sim/sim_network.h"
#include "sim/sim_transport.h"

namespace moldau::sim {
namespace {

constexpr int64_t kMillion = 1'000'000;

Duration drawn(Prng& prng, Duration typical) {
  return Duration(prng.long_tail(typical.count()));
}

}  // namespace

// --- clocks
// ----------------------------------------------------------------------------------------------------------

Instant NodeClock::local(Instant world) const {
  const int64_t t = world.time_since_epoch().count();
  return Instant(zero + Duration(t + t / kMillion * drift_ppm + t % kMillion * drift_ppm / kMillion));
}

Instant NodeClock::world(Instant local_time) const {
  const auto t = static_cast<__int128>((local_time - zero).time_since_epoch().count());
  Instant guess(Duration(static_cast<int64_t>(t * kMillion / (kMillion + drift_ppm))) - Duration(2));
  while (local(guess) < local_time) guess += Duration(1);
  return guess;
}

WallMs SimRuntime::wall_ms() const {
  return parts_.clock.wall_zero_ms +
         std::chrono::duration_cast<std::chrono::milliseconds>(now() - Instant(parts_.clock.zero)).count();
}

// --- lanes
// -----------------------------------------------------------------------------------------------------------

bool SimLane::inside() const {
  return runtime_.running_ == this;
}

const io::Clock& SimLane::clock() const {
  return runtime_;
}

void SimLane::post(io::Task task) {
  if (!runtime_.alive()) return;
  mailbox_.push_back(std::move(task));
  if (!scheduled_) schedule();
}

void SimLane::schedule() {
  scheduled_ = true;
  SimScheduler& scheduler = runtime_.scheduler();
  const Duration wait(runtime_.parts_.schedule.long_tail(runtime_.parts_.speed.task.count()));
  scheduler.at(std::max(busy_until_, scheduler.now() + wait), runtime_.incarnation(), [this] { run_next(); });
}

void SimLane::run_next() {
  scheduled_ = false;
  if (mailbox_.empty()) return;
  if (busy_until_ <= runtime_.scheduler().now()) {
    io::Task task = std::move(mailbox_.front());
    mailbox_.pop_front();
    runtime_.note(index_, "task");
    runtime_.running_ = this;
    task();
    task = nullptr;  // what it captured belongs to the lane too
    runtime_.running_ = nullptr;
  }
  if (!mailbox_.empty() && !scheduled_ && runtime_.alive()) schedule();
}

void SimLane::stall(const std::string& path, Instant until) {
  if (stalled_on_) return;
  pause_until(until);
  stalled_on_ = path;
  const auto index = static_cast<size_t>(index_);
  io::StallWatch* watch = index < runtime_.lanes().size() ? runtime_.stall_watch() : nullptr;
  if (watch) watch->enter(index, *stalled_on_);
  runtime_.scheduler().at(until, runtime_.incarnation(), [this, watch, index] {
    if (watch) watch->leave(index);
    stalled_on_.reset();
  });
}

// Waits in the scheduler until it is due, then in the lane's mailbox; they own the task, so that what keeps itself alive by its
// own timer goes with them when the process dies.
class SimTimer final : public io::Timer::State {
 public:
  struct Shared {
    io::Task task;
    SimScheduler::Key key;
  };
  SimTimer(SimRuntime& runtime, std::weak_ptr<Shared> shared)
      : runtime_(runtime), shared_(std::move(shared)) {}
  ~SimTimer() override {
    const auto shared = shared_.lock();
    if (!shared) return;
    io::Task dropped = std::exchange(shared->task, nullptr);
    if (runtime_.alive()) runtime_.scheduler().cancel(shared->key);
  }

 private:
  SimRuntime& runtime_;
  std::weak_ptr<Shared> shared_;
};

io::Timer SimLane::at(Instant when, io::Task task) {
  if (!runtime_.alive()) return {};
  ASSERT(inside(), "a timer is made on its lane");
  auto shared = std::make_shared<SimTimer::Shared>();
  shared->task = std::move(task);
  const Duration late(runtime_.parts_.schedule.long_tail(Duration(std::chrono::microseconds(20)).count()));
  shared->key = runtime_.scheduler().at(runtime_.parts_.clock.world(when) + late, runtime_.incarnation(),
                                        [this, shared] {
                                          if (!shared->task) return;
                                          runtime_.note(index_, "timer");
                                          post([shared] {
                                            if (io::Task due = std::exchange(shared->task, nullptr)) due();
                                          });
                                        });
  return io::Timer(std::make_unique<SimTimer>(runtime_, shared));
}

// --- the runtime
// -----------------------------------------------------------------------------------------------------

SimRuntime::SimRuntime(SimRuntimeParts parts, uint64_t seed, uint64_t incarnation, int host, std::string name,
                       int lanes, Isolation isolation)
    : parts_(std::move(parts)),
      incarnation_(incarnation),
      host_(host),
      name_(std::move(name)),
      random_(fold(seed, incarnation), "random"),
      isolation_(isolation),
      transport_(std::make_unique<SimTransport>(*this)) {
  for (int i = 0; i < lanes; ++i) {
    lanes_.push_back(std::make_unique<SimLane>(*this, i));
    lane_pointers_.push_back(lanes_.back().get());
  }
  if (!isolation.control_lane) return;
  SimLane& control = *lanes_.emplace_back(std::make_unique<SimLane>(*this, lanes));
  if (isolation.admin_lane) lanes_.push_back(std::make_unique<SimLane>(*this, lanes + 1));
  if (isolation.tier_lane)
    lanes_.push_back(std::make_unique<SimLane>(*this, static_cast<int>(lanes_.size())));
  stall_watch_ = std::make_unique<io::StallWatch>(
      control, isolation.admin_lane ? *lanes_[lane_pointers_.size() + 1] : control,
      [&control](io::Task task) { control.post(std::move(task)); }, logger(), lane_pointers_.size());
  stall_watch_->set_hang_up([this] { network().hang_up(host_); });
}

SimRuntime::~SimRuntime() {
  die(), drop_tasks();
}

io::Transport& SimRuntime::transport() {
  return *transport_;
}

io::BlockingPool& SimRuntime::directory_pool(std::string_view log_directory) {
  if (!isolation_.pools) return pool_;
  return directory_pools_.try_emplace(std::string(log_directory), *this).first->second;
}

void SimRuntime::on_disk_call(const std::string& path) {
  if (stall_.until <= scheduler().now() || !path.starts_with(stall_.directory)) return;
  if (running_pool_) running_pool_->hold_thread(stall_.until);
  if (running_ && !stall_.pools_only) running_->stall(path, stall_.until);
}

void SimRuntime::drop_tasks() {
  transport_->drop_lookups();
  parts_.scheduler.purge(incarnation_);
  for (const auto& lane : lanes_) lane->take_mailbox();
  stall_watch_.reset();
}

void SimRuntime::pause_until(Instant when) {
  for (const auto& lane : lanes_) lane->pause_until(when);
}

void SimRuntime::note(int lane, std::string_view kind, std::string_view label, int64_t number,
                      uint32_t digest) {
  parts_.trace.note(parts_.scheduler.now(), name_, lane, kind, label, number, digest);
}

// The work happens at one moment, its completion at a later one, so a crash may come between; several works
// that are under way finish in any order.
void SimPool::run(io::Lane& back, io::Task work, io::Task done) {
  if (!runtime_.alive()) return;
  const SimRuntimeParts& parts = runtime_.parts_;
  Instant due = parts.scheduler.now() + drawn(parts.schedule, parts.speed.blocking);
  if (parts.speed.hanging_percent > 0 && parts.schedule.chance(parts.speed.hanging_percent))
    due = std::max(due, parts.speed.hanging_until);
  run_at(due, back, std::move(work), std::move(done));
}

void SimPool::run_at(Instant due, io::Lane& back, io::Task work, io::Task done) {
  const SimRuntimeParts& parts = runtime_.parts_;
  parts.scheduler.at(due, runtime_.incarnation(),
                     [this, &parts, &back, work = std::move(work), done = std::move(done)]() mutable {
                       const Instant now = parts.scheduler.now();
                       if (held_until_ <= now) held_threads_ = 0;
                       if (held_threads_ >= kThreads)
                         return run_at(held_until_, back, std::move(work), std::move(done));
                       runtime_.note(-1, "work");
                       holding_until_ = now;
                       runtime_.running_pool_ = this;
                       work();
                       work = nullptr;
                       runtime_.running_pool_ = nullptr;
                       if (!runtime_.alive()) return;
                       if (holding_until_ > now) ++held_threads_, held_until_ = holding_until_;
                       parts.scheduler.at(holding_until_ + drawn(parts.schedule, parts.speed.task),
                                          runtime_.incarnation(),
                                          [this, &back, done = std::move(done)]() mutable {
                                            runtime_.note(back.index(), "done");
                                            back.post(std::move(done));
                                          });
                     });
}

void SimRuntime::write(io::Level level, std::string_view component, std::string_view line) {
  note(-1, "log", line, static_cast<int64_t>(level));
  if (parts_.on_log) parts_.on_log(level, component, line);
}

}  // namespace moldau::sim

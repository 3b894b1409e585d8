#include "log/owner/damage_watch.h"

#include "log/owner/log_owner.h"

namespace moldau {
namespace {

constexpr int64_t kSuspectSliceBytes = 8 << 20;
constexpr Duration kFruitlessCheckPause = std::chrono::seconds(1);

}  // namespace

void DamageWatch::set_listener(std::function<void()> listener) {
  listener_ = std::move(listener);
  reported_version_ = 0;
  if (owner_.attached()) attach();
}

void DamageWatch::attach() {
  LogDamage& damage = owner_.log().damage();
  damage.set_listener([this] { wake(); });
  if (damage.version() != reported_version_ || damage.any()) wake();
}

void DamageWatch::stop() {
  stopped_ = true;
  pause_.cancel();
}

void DamageWatch::wake() {
  if (!stopped_ && !std::exchange(busy_, true)) lane_.post(lifetime_.guard([this] { step(); }));
}

void DamageWatch::step() {
  if (stopped_) return;
  if (!owner_.available()) {
    return owner_.when_open([this] {
      busy_ = false;
      wake();
    });
  }
  if (check_) conclude_slice();
  busy_ = false;
  const LogDamage& damage = owner_.log().damage();
  if (reported_version_ != damage.version()) {
    reported_version_ = damage.version();
    wake();
    owner_.flush();
    if (listener_) listener_();
    return;
  }
  if (!check_ && (pause_ || damage.suspects().empty() || !owner_.log().usable())) return;
  if (!check_) check_ = SegmentCheck::prepare(owner_.log(), *damage.suspects().begin());
  check_->use_page_cache();
  busy_ = true;
  owner_.run([check = check_] { check->run(kSuspectSliceBytes); },
             [this] {
               busy_ = false;
               wake();
             });
}

void DamageWatch::conclude_slice() {
  Log& log = owner_.log();
  const uint64_t before = log.damage().version();
  const Status status = check_->advance(log, lane_.clock().wall_ms());
  if (!check_->done()) return;
  if (!status) {
    logger_.limited(io::Level::kWarn, "log", status.error().message);
    log.damage().clear_suspects(Offset(0), check_->end());  // the next reader asks again
    if (log.fenced() && listener_)
      lane_.post(lifetime_.guard([this] {
        if (!stopped_ && owner_.available()) listener_();
      }));
  }
  log.damage().clear_suspects(log.log_end(), kBeyondAnyOffset);
  check_.reset();
  if (log.damage().version() != before) return;
  pause_ = lane_.after(kFruitlessCheckPause, [this] {
    wake();
    pause_.cancel();
  });
}

}  // namespace moldau

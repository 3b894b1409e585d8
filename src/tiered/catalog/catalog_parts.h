// What the classes of the catalog share. Owner of all of them: the tier lane.
#pragma once
#include <functional>
#include <string>

#include "base/backoff.h"
#include "base/ids.h"
#include "config/tier/tier_options.h"
#include "io/runtime.h"
#include "ports/controller.h"
#include "ports/peer.h"

namespace moldau::tiered {

struct CatalogParts {  // the references outlive the catalog
  io::Runtime& runtime;
  ports::PeersPort& peers;
  ports::ControllerPort& controller;
  const config::TierOptions& options;
  BrokerId self;
  std::string listener;  // inter.broker.listener.name
  std::string cluster_id;
  std::string directory;                  // a log directory, for the snapshot
  Offset stored_metadata_end{INT64_MAX};  // of this node's metadata log, at the start

  Instant now() const { return runtime.clock().now(); }
  // How long after its sender gave up a request may still change the store. With the defaults this is the 15 minutes for which S3
  // accepts a signature.
  Duration late_write_window() const {
    return std::max<Duration>(30 * std::min<Duration>(options.task_interval, std::chrono::hours(1)),
                              std::chrono::seconds(5));
  }
  // The pause between the rounds of a sweep.
  Duration sweep_pause() const { return std::min<Duration>(options.task_interval, std::chrono::seconds(1)); }
};

// Runs one task at the earliest of the times that were requested since it last ran.
class CatalogAlarm {
 public:
  CatalogAlarm(const CatalogParts& parts, std::function<void()> task)
      : lane_(parts.runtime.tier_lane()), task_(std::move(task)) {}

  void at(Instant when) {
    if (when >= due_) return;
    due_ = when;
    timer_ = lane_.at(when, [this] {
      due_ = Instant::max();
      task_();
    });
  }
  void after(Duration delay) { at(lane_.clock().now() + delay); }
  void soon() { after({}); }

 private:
  io::Lane& lane_;
  std::function<void()> task_;
  Instant due_ = Instant::max();
  io::Timer timer_;
};

// Spaces the retries of a request, and keeps the cause once the failure has outlasted a leader change.
struct CatalogRetries {
  int count = 0;
  Instant next{};
  std::string cause;

  void failed(Instant now, std::string why) {
    count = std::min(count + 1, kLasting);
    next = now + Backoff{std::chrono::milliseconds(10), std::chrono::seconds(1), 0}.delay(count, now);
    cause = std::move(why);
  }
  bool is_lasting() const { return count == kLasting; }

  static constexpr int kLasting = 15;
};

}  // namespace moldau::tiered

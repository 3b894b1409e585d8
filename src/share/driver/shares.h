// Shares: delivery for share groups on this broker. It sends each call to the lanes of its partitions, and ends fetches at their
// deadlines. See docs/internals/share-groups.md.
#pragma once
#include <map>
#include <memory>

#include "io/runtime.h"
#include "ports/dead_letters.h"
#include "ports/images.h"
#include "ports/share_state.h"
#include "ports/shares.h"
#include "share/driver/last_attempts.h"
#include "share/driver/settings.h"
#include "share/driver/share_sample.h"
#include "share/driver/stalled_queues.h"

namespace moldau {
class Partitions;
namespace metrics {
class Registry;
}
}  // namespace moldau

namespace moldau::delivery {

class PendingFetch;

class Shares final : public ports::SharesPort {
 public:
  struct Parts {  // all outlive it
    io::Runtime& runtime;
    Partitions& partitions;
    const ports::ImagesPort& images;
    ports::ShareStatePort& state;
    ports::DeadLettersPort& dead_letters;
    const config::Properties& given;
    BrokerId self = kNoBroker;
  };

  explicit Shares(const Parts& parts);
  ~Shares() override;

  void fetch(io::Lane& from, ports::ShareFetch request, FetchDone done) override;
  void acknowledge(io::Lane& from, ports::ShareMember member, std::vector<ports::ShareAcknowledgements> parts,
                   AcknowledgeDone done) override;
  void release(io::Lane& from, ports::ShareMember member) override;
  int32_t lock_duration_ms(const io::Lane& lane, std::string_view group) const override;

  LaneSample sample(size_t lane);  // on that lane

  // ---- on the control lane
  // A message for each of the first few share partitions whose dead letters cannot be written.
  std::vector<std::string> stuck_dead_letters() const;
  std::vector<std::string> stalled_queues() const;  // likewise, if their state is unavailable
  void add_metrics(metrics::Registry& registry);
  // Takes effect on each lane before any task that the caller posts later.
  void close();

 private:
  struct PerLane;

  void proceed(const std::shared_ptr<PendingFetch>& fetch);
  void check_deadline(PerLane& origin, uint64_t number);
  void cancel(const std::shared_ptr<PendingFetch>& fetch);
  void wake(const ports::ShareMember& member);
  void report_stuck(const SharePartitionKey& key, std::string text);
  void report_state(const SharePartitionKey& key, std::string text);

  const Parts parts_;
  const SettingsSource settings_;
  LastAttempts last_attempts_{std::bind_front(&Shares::wake, this)};
  std::vector<std::unique_ptr<PerLane>> lanes_;
  std::map<SharePartitionKey, std::string> stuck_;
  StalledQueues stalled_;
};

}  // namespace moldau::delivery

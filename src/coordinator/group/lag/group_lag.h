// GroupLag: collects the metrics of the groups that this broker coordinates. It works only on request:
//
//   1  The shards copy their groups and committed offsets. The share coordinators then add the start offsets of share groups.
//   2  The pool lists the partitions by leader.
//   3  The leaders return their high watermarks. They are read after the offsets, so a fast consumer has no negative lag.
//   4  For a scrape, the leaders return the ages of the first unread records, and the pool writes the text.
//
// Both parts of step 1, and steps 3 and 4, have a timeout each. Whatever is missing then is left out; no value of an earlier scrape is used.
// Owner: the control lane.
#pragma once
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "coordinator/group/driver/group_coordinator.h"
#include "coordinator/group/driver/high_watermark_lookup.h"
#include "coordinator/group/lag/age_lookup.h"
#include "io/lifetime.h"
#include "io/runtime.h"
#include "ports/metrics.h"

namespace moldau {

class GroupLag {
 public:
  static constexpr Duration kStepTimeout = std::chrono::seconds(1);
  static constexpr size_t kMaxTextBytes = 16 << 20;  // see lag_text()

  struct Parts {
    io::Runtime& runtime;
    GroupCoordinator& groups;
    ports::PartitionsPort& partitions;
    ports::UnreadAgesPort& unread_ages;
    ports::PeersPort& peers;
    ports::ShareStatePort& share_state;
    BrokerId self;
    std::string listener;  // inter.broker.listener.name
  };

  struct Collected {
    std::vector<GroupSample> groups;
    HighWatermarks high_watermarks;
    AgesByPosition ages = {};
  };
  using Done = std::function<void(std::optional<Collected>)>;

  enum class Detail { kOffsets, kAges };

  explicit GroupLag(Parts parts);

  // One at a time. There is no result before the first image and after close().
  void collect(Detail detail, Done done);
  void add_metrics(metrics::Registry& registry);
  // Ends a collection and all later ones without a result.
  void close();

 private:
  struct Collection {
    Detail detail = Detail::kOffsets;
    std::vector<GroupSample> groups;
    io::Timer sampling_timer;
    io::Lifetime sampling;  // ends with step 1
    std::optional<ShareStateCalls> share_summaries;
    std::optional<HighWatermarkLookup> lookup;
    std::optional<AgeLookup> ages;
    io::Lifetime lifetime;
  };

  void sample(Detail detail);
  void read_share_state();
  void resolve(std::vector<ShareStateCalls::Summary> summaries);
  void drop_deleted_topics(HighWatermarks high_watermarks);
  void read_ages(Collected result);
  void finish(std::optional<Collected> result);

  io::Runtime& runtime_;
  io::Lane& home_;
  GroupCoordinator& groups_;
  ports::ShareStatePort& share_state_;
  ports::UnreadAgesPort& unread_ages_;
  const HighWatermarkLookup::Parts lookup_parts_;
  Done done_;  // null between collections
  std::unique_ptr<Collection> collection_;
  bool closed_ = false;
};

}  // namespace moldau

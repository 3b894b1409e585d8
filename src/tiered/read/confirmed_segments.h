// ConfirmedSegments: the finished segments whose objects this broker has seen in its own store. Brokers that were given different
// stores share the catalog, so the catalog alone does not allow a replica to delete a local segment.
//
// Only segments that reach into a local log are looked up and remembered. Owner: the tier lane.
#pragma once
#include <deque>
#include <list>
#include <map>
#include <mutex>

#include "config/tier/tier_options.h"
#include "io/lifetime.h"
#include "io/runtime.h"
#include "ports/object_store.h"
#include "ports/remote_logs.h"
#include "tiered/catalog/catalog.h"

namespace moldau::tiered {

class ConfirmedSegments {
 public:
  ConfirmedSegments(io::Runtime& runtime, const config::TierOptions& options)
      : runtime_(runtime), key_prefix_(options.key_prefix), retry_delay_(options.task_interval) {}

  void start(ports::ObjectStore& store, Catalog& catalog);
  void close();

  // May be called on any lane.
  SegmentTable table(const TopicPartition& partition) const;
  // Looks up this log's segments, also those that are uploaded later.
  void track(const NamedPartition& partition, std::vector<EpochEntry> epoch_history, Offset local_start);
  // A segment that fails is no longer confirmed, unless the store is down. `done` may run at once.
  void recheck(const ports::RemoteLogs::Recheck& request, ports::RemoteLogs::RecheckDone done);
  void keep_partitions(const std::function<bool(const TopicPartition&)>& is_hosted);
  // Tiering was turned on or off, so deletions of the topic's present segments may be on their way. These segments count again once
  // the catalog has responded, `window` has passed, and this broker has caught up.
  void await_deletions(const Uuid& topic, int32_t partitions, Duration window);
  // Empty unless a lookup fails repeatedly.
  std::string error() const;

 private:
  struct Replica {
    std::string topic;
    std::vector<EpochEntry> epoch_history;
    Offset next;        // the local offsets below it are confirmed
    bool busy = false;  // queued, in a lookup, or waiting for a retry
    size_t failures = 0;
    std::string error;
    io::Timer retry;
  };

  struct Hold {
    std::optional<SegmentTable> segments;  // nullopt: all, because the catalog is not loaded yet
    io::Timer window;
    io::Lifetime lifetime;

    bool covers(const RemoteSegment& segment) const {
      return !segments || segments->get(segment.end_offset, segment.id);
    }
  };

  struct Recheck {
    ports::RemoteLogs::Recheck left;
    ports::RemoteLogs::RecheckDone done;
    int segments_left = 32;  // so that the first one was still seen recently
    ports::ObjectStore::Call call{};

    void end_in_outage() { done(left.needs_space ? left.end : left.start); }
  };
  using Rechecks = std::list<Recheck>;

  void start_rechecks();
  void advance(Rechecks::iterator recheck);
  void on_recheck_failed(Rechecks::iterator recheck, const RemoteSegment& segment,
                         const ports::StoreError& error);
  void catch_up(const TopicPartition& partition, io::Task next);
  void release(const TopicPartition& partition);
  void put(const TopicPartition& partition, RemoteSegment segment, SegmentState state);
  void wake(const TopicPartition& partition);
  void start_lookups();
  void look_up(const TopicPartition& partition, Replica& replica);
  void on_found(const TopicPartition& partition, const RemoteSegment& segment);
  void on_failed(const TopicPartition& partition, const ports::StoreError& error);

  io::Runtime& runtime_;
  const std::string key_prefix_;
  const Duration retry_delay_;
  ports::ObjectStore* store_ = nullptr;
  Catalog* catalog_ = nullptr;
  std::map<TopicPartition, Replica> replicas_;
  std::map<TopicPartition, Hold> holds_;
  std::deque<TopicPartition> queue_;
  std::map<TopicPartition, ports::ObjectStore::Call> lookups_;
  Rechecks waiting_rechecks_, running_rechecks_;
  mutable std::mutex tables_mutex_;
  std::map<TopicPartition, SegmentTable> tables_;
};

}  // namespace moldau::tiered

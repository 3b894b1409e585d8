// UploadSearches: finds the uploaded log for replicas that wait to lead, and reports the waits that last. The catalog may have been lost
// together with the replica's records, so a search can first register the segments that only the store knows. Owner: the tier lane.
#pragma once
#include <map>

#include "io/runtime.h"
#include "ports/object_store.h"
#include "ports/remote_logs.h"
#include "ports/tier_status.h"
#include "tiered/catalog/catalog.h"

namespace moldau::tiered {

class UploadSearches {
 public:
  UploadSearches(io::Runtime& runtime, ports::ObjectStore& store, Catalog& catalog, std::string key_prefix)
      : runtime_(runtime), store_(store), catalog_(catalog), key_prefix_(std::move(key_prefix)) {}

  // `done` may run at once. If all uploads have been deleted, the log is empty: its last offset lies before its start.
  void start(const std::string& topic, const ports::RemoteLogs::Successor& successor,
             ports::RemoteLogs::UploadedLogDone done);
  void add_to(ports::TierStatus& status) const;
  void close() { waits_.clear(); }

 private:
  class Search;
  struct Wait {
    std::string topic;
    Instant since{};
    std::string cause;
    std::shared_ptr<Search> search;
    io::Timer expiry;  // the replica has stopped asking
  };

  void on_end(const TopicPartition& partition, const Error* error);

  io::Runtime& runtime_;
  ports::ObjectStore& store_;
  Catalog& catalog_;
  const std::string key_prefix_;
  std::map<TopicPartition, Wait> waits_;
};

}  // namespace moldau::tiered

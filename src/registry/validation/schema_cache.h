// SchemaCache: the schemas that a broker's producers use. It asks the registry for one at a time.
//
// Invariants
//   KnownPass  only the registry's answer removes a schema that is in use, so an outage stops no producer of a known schema
//   ShortWait  batches wait at most kLookupPatience for a silent registry. While lookups go on failing, they do not wait at all
//
// Owner: the router's lane. Any thread may call known() and load().
#pragma once
#include <deque>
#include <mutex>

#include "io/lifetime.h"
#include "io/runtime.h"
#include "ports/registry.h"
#include "registry/validation/batch_check.h"

namespace moldau::registry {

class SchemaCache final : public SchemaSupplier {
 public:
  using Route = std::function<void(ports::RegistryCall, ports::RegistryPort::Done)>;  // on the lane

  SchemaCache(io::Lane& lane, io::BlockingPool& pool, Route route)
      : lane_(lane), pool_(pool), route_(std::move(route)) {}

  KnownSchemas known() const override;
  void load(std::shared_ptr<BatchCheck> check, io::Lane& lane, io::Task done) override;
  void close();

 private:
  struct Load {
    std::shared_ptr<BatchCheck> check;
    io::Lane* lane;
    io::Task done;
    uint64_t first_lookup = 0;  // earlier ones began before it
  };

  void ask_next();
  void on_reply(SchemaName name, ports::RegistryReply reply);
  void on_answer(SchemaName name, const BatchCheck::Answer& answer);
  void on_silence();
  void finish_loads();
  void store(SchemaName name, std::shared_ptr<const KnownSchema> schema);  // null: it is gone
  void refresh();

  io::Lane& lane_;
  io::BlockingPool& pool_;
  const Route route_;
  mutable std::mutex mutex_;
  KnownSchemas known_;  // the lane changes it under the mutex
  size_t bytes_ = 0;
  std::deque<Load> loads_;
  std::set<SchemaName> to_refresh_;
  uint64_t lookups_ = 0;  // that have begun
  bool is_asking_ = false;
  bool is_away_ = false;
  bool refreshes_ = false;
  io::Timer patience_, refresh_timer_;
  io::Lifetime lifetime_;
};

}  // namespace moldau::registry

// DeletionChecks: asks the store whether offsets that the catalog lacks were deleted, or the catalog has lost their segments.
// Owner: the tier lane.
#pragma once
#include <list>
#include <set>

#include "ports/object_store.h"
#include "tiered/segment_table.h"

namespace moldau::tiered {

class DeletionChecks {
 public:
  using Done = std::move_only_function<void(Status)>;
  DeletionChecks(ports::ObjectStore& store, std::string key_prefix)
      : store_(store), key_prefix_(std::move(key_prefix)) {}

  // Succeeds if `table` accounts for every manifest that starts at or below `offset`. `done` may run at once.
  void start(const NamedPartition& partition, const SegmentTable& table, Offset offset, Done done);
  void close() { checks_.clear(); }

 private:
  struct Check {
    std::string folder;
    Offset offset;
    std::set<Uuid> known;
    Done done;
    ports::ObjectStore::Call call{};
  };
  using Handle = std::list<Check>::iterator;

  void list(Handle check, std::string token);
  void on_page(Handle check, const ports::ObjectStore::Page& page);
  void finish(Handle check, const Status& status);

  ports::ObjectStore& store_;
  const std::string key_prefix_;
  std::list<Check> checks_;
};

}  // namespace moldau::tiered

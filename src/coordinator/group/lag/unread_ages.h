// UnreadAges: serves UnreadAgesPort. It reads the partitions as a consumer does, so it passes over what compaction and retention
// have removed, and it reads from the remote tier.
//
// Which record is the first unread one:
//   - Transaction markers and aborted records do not count. A consumer that has read everything often commits the offset of a marker.
//   - The records of an open transaction count, so the age grows while a transaction holds a consumer back.
//
// Invariants
//   LocalFirst    reads from the remote tier start after all local ones, so a slow store hides no other age
//   OneDownload   a record of the remote tier is remembered, so a group that stands still does not cause a download for each scrape
// Owner: the last data lane. The constructor, find() and close() may run on any lane.
#pragma once
#include <map>
#include <memory>

#include "coordinator/group/lag/unread_scan.h"
#include "io/runtime.h"
#include "ports/unread_ages.h"

namespace moldau {

class UnreadAges final : public ports::UnreadAgesPort {
 public:
  UnreadAges(io::Runtime& runtime, ports::PartitionsPort& partitions);
  ~UnreadAges() override;

  void find(io::Lane& from, std::vector<ports::ConsumerPosition> positions, Duration timeout,
            Done done) override;
  // Ends all lookups, and later ones at once.
  void close();

 private:
  class Lookup;

  io::Runtime& runtime_;
  io::Lane& lane_;
  ports::PartitionsPort& partitions_;
  std::map<uint64_t, std::unique_ptr<Lookup>> lookups_;
  uint64_t last_lookup_ = 0;
  std::map<ports::ConsumerPosition, UnreadRecord> remote_records_;
  bool closed_ = false;
};

}  // namespace moldau

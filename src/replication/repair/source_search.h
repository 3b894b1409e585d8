// SourceSearch: which replica to fetch one damaged offset from next, and what follows if none supplies it. Pure.
//
// Invariants
//   RecordsBeforeGaps  a copy that lacks records is the last resort: every other replica has responded without a better one
#pragma once
#include <optional>
#include <vector>

#include "base/ids.h"

namespace moldau {

struct RepairSource {
  BrokerId id;
  bool reachable = true;
  bool serves_repairs = true;  // false: Apache Kafka, which gets a consumer's fetch
  bool in_sync = true;         // in the ISR or the ELR
  bool coordinated = true;     // its compaction and this replica's wait for each other
  bool both_in_sync = true;    // no unclean election separates their committed records
  bool is_new = false;         // it is being added, and is not in sync yet
};

class SourceSearch {
 public:
  // `preferred` has supplied the previous piece.
  SourceSearch(Offset offset, std::vector<RepairSource> sources, BrokerId preferred = kNoBroker);

  Offset offset() const { return offset_; }
  const RepairSource* source() const;  // null: the search has failed
  bool is_last_resort() const { return last_resort_; }

  // Each of these moves on to the next source.
  void on_unavailable();
  void on_no_copy(Offset intact_from = Offset(-1));  // where its log goes on, if it says so
  void on_copy_with_gaps();

  // After a failed search:
  const std::vector<BrokerId>& waiting_for() const { return waiting_for_; }
  // The next offset that some replica may have.
  std::optional<Offset> resume_at() const { return resume_at_; }

 private:
  void advance();

  Offset offset_;
  std::vector<RepairSource> untried_;
  std::vector<RepairSource> with_gaps_;
  std::vector<BrokerId> waiting_for_;
  std::optional<Offset> resume_at_;
  bool last_resort_ = false;
};

}  // namespace moldau

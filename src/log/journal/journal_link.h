// JournalLink: what a log knows of its entries in the journal. Pure. Owner: the log.
//
// Invariants
//   MarkedBytesStay  while a mark exists, the segments from its first one on only grow. So replaying an entry is always right, however
//                    old it is
//   SyncBeforeUnmark a mark is removed, or passes a segment, only after that was synced
#pragma once
#include <algorithm>
#include <cstdint>
#include <memory>
#include <vector>

#include "log/journal/journal_format.h"

namespace moldau {

// The number of one filling of one half of the journal. The half is not written again while a log holds its pin.
using JournalPin = std::shared_ptr<const int64_t>;

struct JournalLink {
  struct Held {
    JournalPin pin;
    Offset end;  // of the log's last entry in that half
  };

  JournalMark mark{};
  Offset next_segment{0};  // with the position: after the last entry that was submitted
  int64_t next_position = 0;
  Offset end{0};  // the records below it are in the journal, or synced
  std::vector<Held> held{};

  void hold(const JournalPin& pin, Offset entry_end) {
    if (held.empty() || held.back().pin != pin) held.push_back({pin, entry_end});
    held.back().end = entry_end;
    end = std::max(end, entry_end);
  }
  // The segments themselves are durable below `synced`.
  void release(Offset synced) {
    std::erase_if(held, [&](const Held& each) { return each.end <= synced; });
  }
};

}  // namespace moldau

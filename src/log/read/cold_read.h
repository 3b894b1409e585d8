// ColdRead: what a fetch needs from the disk before it can be answered: positions in a segment, aborted transactions.
// Made by Log::read, run once in the pool, given to the next Log::read of the same request. It may ask for more then.
#pragma once
#include <memory>
#include <string>
#include <variant>
#include <vector>

#include "base/ids.h"
#include "io/file_system.h"
#include "log/damage/batch_judge.h"
#include "log/segment/segment_search.h"

namespace moldau {

struct ColdQuestion {
  enum class Kind { kLocate, kOffsetBound, kAborted, kOpen, kVerify } kind;
  Offset segment;        // its base
  Offset from{0};        // kLocate, kVerify: the target
  Offset below{0};       // kAborted
  int64_t position = 0;  // kOffsetBound, kVerify
  bool operator==(const ColdQuestion&) const = default;
};

class ColdRead {
 public:
  void run();

 private:
  friend class LogReader;
  struct Verification {
    JudgeRules rules;
    int64_t end = 0;         // of the bytes that are to be served
    bool after_gap = false;  // no batch has the target offset
    bool copies = false;
  };
  struct Verified {
    int64_t end = 0;  // of the bytes that may be served
    Offset next{0};
    bool met_damage = false;
    Buffer copy = {};  // of the bytes that may be served, if that was asked for
  };
  struct Aborted {
    std::vector<AbortedTransaction> found;
    bool complete = false;
  };
  using Answer = std::variant<std::monostate, std::optional<Located>, Offset, Aborted, Verified>;
  struct Lookup {
    ColdQuestion question;
    SegmentView view;
    Answer answer;
    std::optional<Miss> miss;
    bool writable = false;  // of the active segment, whose file the log keeps for appends too
    bool done = false;
    bool index_damaged = false;
    Verification verification{};
  };
  void run(Lookup& lookup);
  static Search<Verified> verify(SegmentSearch& search, int64_t size, const ColdQuestion& question,
                                 Verification how, bool only_cache);

  io::FileSystem* files_ = nullptr;
  uint64_t layout_ = 0;
  std::vector<Lookup> lookups_;
};

}  // namespace moldau

// The rules by which the nodes of `moldau run` and the playground fail on request (docs/start/tests.md).
//
// The table lies in memory that the nodes and the commands share. So a count holds for the whole cluster, and outlives a killed
// node. Nodes take no lock, because a paused one would keep it.
//
// Invariants
//   AppendOnly  a rule is complete before `size` counts it, and never changes afterwards
//   ExactCount  a rule fires at most `count` times
#pragma once
#include <array>
#include <atomic>
#include <span>
#include <string_view>

#include "base/error_code.h"
#include "protocol/message.h"

namespace moldau::ports {

// No rule applies to this client: the actions of `moldau playground`.
inline constexpr std::string_view kPlaygroundClientId = "moldau-playground";

struct FaultRule {
  enum class Kind : uint8_t { kFail, kDelay, kDropResponse };
  static constexpr int64_t kAlways = INT64_MAX;
  static constexpr size_t kMaxNameBytes = 255;
  using Name = std::array<char, kMaxNameBytes + 1>;  // ends with a zero; empty: any

  Kind kind = Kind::kFail;
  protocol::ApiKey api{};
  ErrorCode error = ErrorCode::kNone;
  int64_t delay_ms = 0;
  int64_t count = 1;
  Name topic{}, group{}, client_id{};
};

struct FaultTable {
  static constexpr size_t kMaxRules = 10'000;

  struct Entry {
    FaultRule rule;
    std::atomic<int64_t> fired;
    std::atomic<bool> is_cleared;

    bool is_active() const { return !is_cleared && fired < rule.count; }
    // False: another request has taken the last turn.
    bool fire() {
      for (int64_t seen = fired; seen < rule.count;)
        if (fired.compare_exchange_weak(seen, seen + 1)) return true;
      return false;
    }
  };

  std::span<Entry> entries() { return std::span(room).first(size); }

  int64_t supervisor;  // the id of the process whose children may use the table
  std::atomic<size_t> size;
  std::array<Entry, kMaxRules> room;
};

}  // namespace moldau::ports

// Memory: what automatic healing knows only for one term. Losing it makes a new controller wait again.
#pragma once
#include <algorithm>
#include <map>
#include <optional>

#include "base/time.h"
#include "controller/state/broker_sessions.h"
#include "metadata/registrations.h"

namespace moldau::healing {

using Disk = BrokerSessions::Disk;

struct Memory {
  using NewReplica = std::pair<TopicPartition, BrokerId>;
  struct Progress {
    std::optional<int64_t> bytes;
    BrokerId leader = kNoBroker;
    Instant since{};
  };
  struct Rest {
    int64_t settle_times = 1;
    Instant until{};
  };

  // A registration changed; null: there is none.
  void note_broker(BrokerId id, const BrokerRegistration* before, const BrokerRegistration* after,
                   Instant now) {
    const bool down = !after || after->fenced;
    if (!before || before->fenced != down) changed_at[id.value] = now;
  }

  Instant term_start{};
  std::map<int32_t, Instant> changed_at;         // when a broker was last fenced or unfenced
  std::map<int32_t, Instant> relieved_at;        // when a move last freed space on a broker
  std::map<TopicPartition, Instant> held_since;  // a user or a full disk has ended the partition's move
  std::map<NewReplica, Progress> progress;
  std::map<NewReplica, Instant> stuck_at;     // its move was cancelled, because it did not grow
  std::map<TopicPartition, Rest> size_rests;  // it was moved for its size
  bool too_many_down = false;
  std::optional<Instant> recovered_at;  // when too_many_down ended
};

// The time of one pass. It collects the earliest deadline that the pass waits for.
class Deadlines {
 public:
  explicit Deadlines(Instant now) : now_(now) {}

  Instant now() const { return now_; }
  std::optional<Instant> next() const { return next_; }
  bool has_passed(Instant deadline) {
    if (deadline > now_) next_ = std::min(deadline, next_.value_or(deadline));
    return deadline <= now_;
  }

 private:
  Instant now_;
  std::optional<Instant> next_;
};

}  // namespace moldau::healing

// DeadLettersPort: writes the dead letters of share groups (KIP-1191).
#pragma once
#include <functional>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/share/share_state.h"
#include "io/lane.h"

namespace moldau::ports {

enum class DeadLetterCause : int8_t { kRejected, kDeliveryLimit };

struct DeadLetter {
  Offset offset;
  int16_t delivery_count = 0;
  DeadLetterCause cause = DeadLetterCause::kRejected;
};

struct DeadLetters {
  Offset first() const { return each.front().offset; }
  Offset last() const { return each.back().offset; }

  SharePartitionKey source;
  std::vector<DeadLetter> each;  // at least one, by ascending offset
  std::string topic;             // errors.deadletterqueue.topic.name; not empty, and not validated yet
  bool copy_record = false;      // errors.deadletterqueue.copy.record.enable
  WallMs timestamp = 0;
};

class DeadLettersPort {
 public:
  using Done = std::move_only_function<void(Status)>;

  virtual ~DeadLettersPort() = default;
  // One attempt of bounded duration, called on the source partition's lane. The sender validates or creates the topic, and reads the
  // source records if it copies them. `done` runs on `from`, once, and never inside the call. Success means that every letter was
  // acknowledged with acks=all. After an error the caller tries again, and shows the message to the operator.
  virtual void send(io::Lane& from, DeadLetters letters, Done done) = 0;
};

}  // namespace moldau::ports

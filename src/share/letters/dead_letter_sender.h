// DeadLetterSender: a broker's DeadLettersPort. Each lane runs a few attempts for each dead-letter topic and queues the others,
// which hold no records. So memory is bounded, and an unavailable topic takes no turns from another one.
// Owner: the control lane; send() runs on the data lanes.
#pragma once
#include <memory>
#include <vector>

#include "ports/metrics.h"
#include "share/letters/letter_producer.h"

namespace moldau::share {

class DeadLetterSender final : public ports::DeadLettersPort {
 public:
  using Parts = LetterParts;
  static constexpr size_t kMaxAttemptsPerTopic = 4;  // on one lane

  explicit DeadLetterSender(Parts parts);
  ~DeadLetterSender() override;

  void send(io::Lane& from, ports::DeadLetters letters, Done done) override;
  // Closes the connections. Unfinished and later attempts get no result: the partition's next leader repeats them.
  void close();
  void add_metrics(metrics::Registry& registry) const;

 private:
  class Outbox;

  const Parts parts_;
  std::vector<std::unique_ptr<Outbox>> outboxes_;  // by lane; null after close()
};

}  // namespace moldau::share

#include "share/letters/dead_letter_sender.h"

#include <deque>
#include <list>
#include <map>
#include <utility>

#include "share/letters/letter_attempt.h"

namespace moldau::share {

class DeadLetterSender::Outbox {
 public:
  Outbox(const Parts& parts, io::Lane& lane) : host_{parts, lane} {}

  const LetterCounts& counts() const { return host_.counts; }

  void send(ports::DeadLetters letters, Done done) {
    const auto topic = topics_.try_emplace(letters.topic).first;
    topic->second.queued.push_back({std::move(letters), std::move(done), host_.lane.clock().now()});
    start_next(topic);
  }

 private:
  static constexpr Duration kMaxQueueTime = std::chrono::seconds(30);

  struct Queued {
    ports::DeadLetters letters;
    Done done;
    Instant since;
  };
  struct Topic {
    std::deque<Queued> queued;
    std::list<LetterAttempt> running;
  };
  using Topics = std::map<std::string, Topic>;

  void start_next(Topics::iterator topic) {
    auto& [queued, running] = topic->second;
    if (queued.empty() || running.size() == kMaxAttemptsPerTopic) {
      if (running.empty()) topics_.erase(topic);
      return;
    }
    const auto attempt = running.emplace(running.end(), host_, std::move(queued.front().letters));
    attempt->start(
        [this, topic, attempt, done = std::move(queued.front().done)](const Status& status) mutable {
          topic->second.running.erase(attempt);
          std::vector<Done> overdue = status ? std::vector<Done>() : take_overdue(topic->second.queued);
          start_next(topic);
          done(status);
          for (Done& each : overdue) each(status);
        });
    queued.pop_front();
  }

  // These share the error of the attempt before them. Otherwise each would wait for the timeouts of all earlier ones.
  std::vector<Done> take_overdue(std::deque<Queued>& queued) const {
    std::vector<Done> overdue;
    for (; !queued.empty() && host_.lane.clock().now() - queued.front().since >= kMaxQueueTime;
         queued.pop_front())
      overdue.push_back(std::move(queued.front().done));
    return overdue;
  }

  LetterAttempt::Host host_;
  Topics topics_;
};

DeadLetterSender::DeadLetterSender(Parts parts) : parts_(std::move(parts)) {
  for (io::Lane* lane : parts_.runtime.lanes()) outboxes_.push_back(std::make_unique<Outbox>(parts_, *lane));
}

DeadLetterSender::~DeadLetterSender() = default;

void DeadLetterSender::send(io::Lane& from, ports::DeadLetters letters, Done done) {
  ASSERT(from.inside());
  if (const auto& outbox = outboxes_[static_cast<size_t>(from.index())])
    outbox->send(std::move(letters), std::move(done));
}

void DeadLetterSender::close() {
  for (io::Lane* lane : parts_.runtime.lanes())
    lane->run([&outbox = outboxes_[static_cast<size_t>(lane->index())]] { outbox.reset(); });
}

void DeadLetterSender::add_metrics(metrics::Registry& registry) const {
  registry.add_per_lane(
      parts_.runtime.lanes(),
      [this](size_t lane) { return outboxes_[lane] ? outboxes_[lane]->counts() : LetterCounts{}; },
      [](metrics::PrometheusText& out, const metrics::Scrape&, const std::vector<LetterCounts>& lanes) {
        const auto total = [&](int64_t LetterCounts::*count) {
          int64_t sum = 0;
          for (const LetterCounts& lane : lanes) sum += lane.*count;
          return sum;
        };
        out.counter("moldau_dead_letters_written_total", "Dead letters that this broker has written.",
                    total(&LetterCounts::written));
        out.counter("moldau_dead_letter_copies_omitted_total",
                    "Dead letters whose record was too large to copy, or was gone.",
                    total(&LetterCounts::omitted_copies));
        out.counter("moldau_dead_letter_failures_total", "Failed attempts to write dead letters.",
                    total(&LetterCounts::failed_attempts));
      });
}

}  // namespace moldau::share

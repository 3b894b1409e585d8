#include "sim/clients/record_workload.h"

#include <algorithm>

namespace moldau::sim {

void RecordWorkload::add_producer(ClusterProducerOptions options) {
  options.client = next_client_++;
  producers_.push_back(std::make_shared<ClusterProducer>(world_, std::move(options)));
}

void RecordWorkload::add_consumer(ClusterConsumerOptions options) {
  options.client = next_client_++;
  consumers_.push_back(std::make_shared<ClusterConsumer>(world_, std::move(options)));
}

void RecordWorkload::start() {
  for (const auto& producer : producers_) producer->start();
  for (const auto& consumer : consumers_) consumer->start();
}

void RecordWorkload::end() {
  for (const auto& producer : producers_) producer->end();
  for (const auto& consumer : consumers_) consumer->end();
}

bool RecordWorkload::read_to_end(const RunUntil& run_until, const std::function<bool()>& is_settled) {
  for (const auto& producer : producers_) producer->stop_sending();
  if (!run_until([this] { return std::ranges::all_of(producers_, &ClusterProducer::idle); })) return false;
  std::vector<int64_t> responses(consumers_.size());
  std::ranges::transform(consumers_, responses.begin(), &ClusterConsumer::answers);
  const bool done = run_until([&] {
    if (!is_settled()) return false;
    for (size_t i = 0; i < consumers_.size(); ++i) {
      const ClusterConsumer& consumer = *consumers_[i];
      // Two more responses: the first may have been on its way.
      if (consumer.answers() < responses[i] + 2 || consumer.position() < consumer.log_end()) return false;
    }
    return true;
  });
  if (!done) return false;
  for (const auto& consumer : consumers_)
    world_.history.push_back({.kind = HistoryEvent::Kind::kEnd,
                              .partition = consumer->options().target.number,
                              .offset = consumer->position()});
  return true;
}

}  // namespace moldau::sim

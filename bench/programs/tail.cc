#include "bench/programs/tail.h"

#include <poll.h>

#include <algorithm>

#include "base/endian.h"
#include "bench/programs/batch.h"

namespace moldau::bench {
namespace {

constexpr int32_t kFetchWaitMs = 500;  // the default of Kafka's consumer
constexpr int kPollMs = 100;

class Consumer {
 public:
  Consumer(const std::string& topic, const TailedPartition& partition, const LoadShape& shape)
      : fd_(dial(partition.leader.address)),
        request_(make_fetch(topic, partition.leader.partition, {.wait_ms = kFetchWaitMs})),
        shape_(shape),
        next_due_ns_(partition.first_due_ns) {
    fetch();
  }

  int fd() const { return fd_; }
  bool has_all() const { return next_due_ns_ >= shape_.stop_ns; }

  void receive(Latencies& latencies) {
    const std::string frame = read_frame(fd_);
    const int64_t now = now_ns();
    const FetchAnswer answer = read_fetch({reinterpret_cast<const uint8_t*>(frame.data()), frame.size()});
    if (answer.error != 0) die("a consumer got error " + std::to_string(answer.error));
    const int64_t end = walk_batches(answer.records).next_offset;
    for (; offset_ < end; offset_ += shape_.batch_records) {
      if (shape_.interval_ns == 0) next_due_ns_ = now;
      if (has_all()) break;
      if (next_due_ns_ > now) die("--tail needs an empty topic that nobody else produces to");
      count_next(now, latencies);
    }
    fetch();
  }

  void count_missing(int64_t now, Latencies& latencies) {
    while (shape_.interval_ns > 0 && !has_all()) count_next(now, latencies);
  }

 private:
  void fetch() {
    store_be(reinterpret_cast<uint8_t*>(request_.frame.data()) + request_.offset_at, offset_);
    write_all(fd_, request_.frame);
  }

  void count_next(int64_t now, Latencies& latencies) {
    if (next_due_ns_ >= shape_.measure_from_ns) latencies.add(now - next_due_ns_);
    next_due_ns_ += shape_.interval_ns;
  }

  int fd_;
  RequestTemplate request_;
  const LoadShape& shape_;
  int64_t next_due_ns_;  // of the request at offset_
  int64_t offset_ = 0;
};

}  // namespace

void tail(const std::string& topic, const std::vector<TailedPartition>& partitions, const LoadShape& shape,
          int64_t give_up_ns, Latencies& latencies) {
  std::vector<Consumer> consumers;
  std::vector<pollfd> sockets;
  consumers.reserve(partitions.size());
  sockets.reserve(partitions.size());
  for (const TailedPartition& partition : partitions)
    sockets.push_back({consumers.emplace_back(topic, partition, shape).fd(), POLLIN, 0});
  while (!std::ranges::all_of(consumers, &Consumer::has_all) && now_ns() < give_up_ns) {
    if (shape.interval_ns == 0 && now_ns() >= shape.stop_ns) break;
    if (poll(sockets.data(), sockets.size(), kPollMs) <= 0) continue;
    for (size_t i = 0; i < sockets.size(); ++i)
      if (sockets[i].revents != 0) consumers[i].receive(latencies);
  }
  for (Consumer& consumer : consumers) consumer.count_missing(now_ns(), latencies);
}

}  // namespace moldau::bench

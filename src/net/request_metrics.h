// RequestMetrics: what one lane counted of the requests on its connections, by API. Counters only grow.
// Owner: the lane; others get copies.
#pragma once
#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "base/error_code.h"
#include "base/metrics/histogram.h"

namespace moldau::metrics {

// The phases follow each other, and add up to the total.
struct RequestTimes {
  int64_t total_us = 0, queue_us = 0, local_us = 0, remote_us = 0, response_queue_us = 0, send_us = 0;
};

struct ApiCounters {
  uint64_t bytes_in = 0, bytes_out = 0;  // whole frames
  Histogram total_time;                  // from the arrival of the request to the last byte of its answer
  Histogram queue_time, local_time, remote_time, response_queue_time, send_time;
  std::map<ErrorCode, uint64_t> errors;
  uint64_t requests() const { return total_time.count(); }
  void merge(const ApiCounters& other) {
    bytes_in += other.bytes_in;
    bytes_out += other.bytes_out;
    for (const auto& [code, count] : other.errors) errors[code] += count;
    total_time.merge(other.total_time);
    queue_time.merge(other.queue_time);
    local_time.merge(other.local_time);
    remote_time.merge(other.remote_time);
    response_queue_time.merge(other.response_queue_time);
    send_time.merge(other.send_time);
  }
};

class RequestMetrics {
 public:
  static constexpr size_t kApis = 128;  // keys beyond are none of Kafka's
  // Fetch requests are counted under these keys, which no API has, in place of their own.
  static constexpr int16_t kConsumerFetch = 126, kFollowerFetch = 127;

  void answered(int16_t api_key, uint64_t bytes_in, uint64_t bytes_out, const RequestTimes& times,
                std::span<const std::pair<ErrorCode, uint32_t>> errors = {}) {
    const auto key = static_cast<size_t>(static_cast<uint16_t>(api_key));
    if (key >= kApis) return;
    if (key >= by_key_.size()) by_key_.resize(key + 1);
    if (!by_key_[key]) by_key_[key] = std::make_unique<ApiCounters>();
    ApiCounters& api = *by_key_[key];
    api.bytes_in += bytes_in;
    api.bytes_out += bytes_out;
    for (const auto& [code, count] : errors) api.errors[code] += count;
    api.total_time.add(times.total_us);
    api.queue_time.add(times.queue_us);
    api.local_time.add(times.local_us);
    api.remote_time.add(times.remote_us);
    api.response_queue_time.add(times.response_queue_us);
    api.send_time.add(times.send_us);
  }
  // each(api_key, counters), by key
  template <class Each>
  void for_each(Each&& each) const {
    for (size_t key = 0; key < by_key_.size(); ++key)
      if (by_key_[key]) each(static_cast<int16_t>(key), *by_key_[key]);
  }

 private:
  std::vector<std::unique_ptr<ApiCounters>> by_key_;  // a lane has those that its clients use
};

}  // namespace moldau::metrics

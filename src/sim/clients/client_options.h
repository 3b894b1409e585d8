// What the simulated clients work on.
#pragma once
#include <string>
#include <vector>

#include "io/transport.h"
#include "sim/prng.h"

namespace moldau::sim {

struct ClientTarget {
  io::Endpoint broker;
  std::string topic;
  int32_t partition = 0;
};

// Which of the brokers to try: any but the last, which has failed.
inline const io::Endpoint& another_than(const io::Endpoint& last, const std::vector<io::Endpoint>& brokers,
                                        Prng& prng) {
  const size_t first = prng.below(brokers.size());
  return brokers[brokers[first] == last ? (first + 1) % brokers.size() : first];
}

}  // namespace moldau::sim

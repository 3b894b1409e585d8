// ResponseBudget: bounds the large responses that the clients of one lane haven't read yet. A small request can cause a large
// response, so MemoryBudget's limit on reading doesn't bound them.
//
// A response's size isn't known before its request is handled. Above the limit, requests therefore wait if their API has a
// large unsent response. Requests of other APIs are not delayed.
// Owner: the lane.
#pragma once
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>

#include "io/lane.h"

namespace moldau::net {

class ResponseBudget {
 public:
  static constexpr size_t kLarge = 16 << 10;  // smaller responses are not counted here

  ResponseBudget(io::Lane& lane, size_t limit_bytes) : lane_(lane), limit_(limit_bytes) {}

  void add(int16_t api_key, size_t bytes);
  void remove(int16_t api_key, size_t bytes);  // the response was sent or dropped

  bool must_wait(int16_t api_key) const;
  // Runs `resume` in a later task, once requests of that API need not wait.
  void wait(int16_t api_key, io::Task resume);
  bool anyone_waits() const { return waiters_ > 0; }
  void drop_waiters();

 private:
  struct Api {
    size_t bytes = 0;
    std::deque<io::Task> waiting;
    bool newest_next = false;
  };
  void resume_waiters();

  io::Lane& lane_;
  const size_t limit_;
  size_t used_ = 0;
  size_t waiters_ = 0;
  std::map<int16_t, Api> apis_;
  io::Timer resume_timer_;
};

}  // namespace moldau::net

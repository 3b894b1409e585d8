// ClientMeter: the rates of one connection over about the last 5 to 10 s. A request costs one comparison and three additions.
// It has no timer and reads no clock.
#pragma once
#include <algorithm>
#include <cstdint>

#include "ports/client_sample.h"

namespace moldau::net {

class ClientMeter {
 public:
  static constexpr Duration kWindow = std::chrono::seconds(5);

  explicit ClientMeter(Instant now) : opened_(now), window_end_(now + kWindow) {}

  void count(Instant now, uint64_t bytes_in, uint64_t bytes_out) {
    advance(now);
    ++current_.requests;
    current_.bytes_in += bytes_in;
    current_.bytes_out += bytes_out;
  }

  ports::ClientRates rates(Instant now) {
    advance(now);
    // At least a second, or the handshake of a new connection would look like a flood.
    const auto ms = std::max<int64_t>(to_ms(now - std::max(opened_, window_end_ - 2 * kWindow)), 1000);
    const auto rate = [&](uint64_t Counts::*count) {
      return static_cast<double>(previous_.*count + current_.*count) * 1000 / static_cast<double>(ms);
    };
    return {rate(&Counts::requests), rate(&Counts::bytes_in), rate(&Counts::bytes_out)};
  }

  Instant opened() const { return opened_; }

 private:
  struct Counts {
    uint64_t requests = 0, bytes_in = 0, bytes_out = 0;
  };

  void advance(Instant now) {
    if (now < window_end_) return;
    const auto empty_windows = (now - window_end_) / kWindow;
    previous_ = empty_windows == 0 ? current_ : Counts{};
    current_ = {};
    window_end_ += (empty_windows + 1) * kWindow;
  }

  Instant opened_, window_end_;
  Counts previous_, current_;
};

}  // namespace moldau::net

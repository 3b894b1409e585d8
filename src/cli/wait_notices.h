// Prints what a command is waiting for. Each line appears at most once in 30 s, however often the command retries.
#pragma once
#include <map>
#include <ostream>
#include <string>
#include <string_view>
#include <utility>

#include "base/escape.h"
#include "base/time.h"

namespace moldau::cli {

class WaitNotices {
 public:
  WaitNotices(std::string command, std::ostream& err) : command_(std::move(command)), err_(err) {}

  void report(std::string_view awaited, Instant now) {
    std::erase_if(printed_at_, [now](const auto& entry) { return now - entry.second >= kRepeatInterval; });
    if (printed_at_.emplace(awaited, now).second)
      err_ << command_ << ": waiting for " << escape_controls(awaited) << '\n';
  }

 private:
  static constexpr Duration kRepeatInterval = std::chrono::seconds(30);

  std::string command_;
  std::ostream& err_;
  std::map<std::string, Instant> printed_at_;
};

}  // namespace moldau::cli

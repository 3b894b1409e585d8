#include "replication/logs/loading_lines.h"

#include <fmt/format.h>

#include <chrono>

namespace moldau {
namespace {

constexpr auto kEvery = std::chrono::seconds(2);
constexpr double kMegabyte = 1 << 20;

}  // namespace

void LoadingLines::expect(int64_t logs) {
  if (wanted_ == 0) began_ = told_ = lane_.clock().now();
  wanted_ += logs;
}

std::function<bool(const RecoveryProgress&)> LoadingLines::begin(const std::string& log) {
  expect(1);
  return [this, log, told = lane_.clock().now()](const RecoveryProgress& p) mutable {
    const Instant at = lane_.clock().now();
    if (p.segments_total == 0) told = at;  // the log has only waited for its turn
    if (at - told < kEvery) return true;
    told = at;
    logger_.info(
        "log", fmt::format("{}: recovering segment {} of {}, {:.0f} of {:.0f} MiB", log, p.segments_done + 1,
                           p.segments_total, static_cast<double>(p.bytes_done) / kMegabyte,
                           static_cast<double>(p.bytes_total) / kMegabyte));
    return true;
  };
}

void LoadingLines::end() {
  ++loaded_;
  const Instant now = lane_.clock().now();
  if (loaded_ == wanted_) {
    logger_.info("log",
                 fmt::format("{} {} logs in {} ms", verb_, loaded_,
                             std::chrono::duration_cast<std::chrono::milliseconds>(now - began_).count()));
    wanted_ = loaded_ = 0;
  } else if (now - told_ >= kEvery) {
    told_ = now;
    logger_.info("log", fmt::format("{} {} of {} logs", verb_, loaded_, wanted_));
  }
}

}  // namespace moldau

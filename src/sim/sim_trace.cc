#include "sim/sim_trace.h"

#include <cstdio>
#include <cstring>

namespace moldau::sim {

namespace {

// Eight bytes at a time: a run has some hundred thousand lines.
uint64_t fold_text(uint64_t hash, std::string_view text) {
  constexpr uint64_t kFactor = 0x9e3779b97f4a7c15u;
  uint64_t h = text.size();
  for (; text.size() >= 8; text.remove_prefix(8)) {
    uint64_t word;
    std::memcpy(&word, text.data(), 8);
    h = (h ^ word) * kFactor;
    h ^= h >> 32;
  }
  uint64_t rest = 0;
  if (!text.empty()) std::memcpy(&rest, text.data(), text.size());
  return (hash ^ h ^ (rest * kFactor)) * kFactor + (hash >> 29);
}

}  // namespace

void SimTrace::note(Instant now, std::string_view node, int lane, std::string_view kind,
                    std::string_view label, int64_t number, uint32_t digest) {
  const uint64_t when = static_cast<uint64_t>(now.time_since_epoch().count());
  hash_ = fold_text(fold_text(fold_text(hash_ ^ when, node), kind), label);
  hash_ = fold(hash_, static_cast<uint64_t>(number) * 64 + static_cast<uint64_t>(lane + 1));
  hash_ = fold(hash_, uint64_t{digest});
  ++events_;
  if (!sink_) return;
  char time[32];
  std::snprintf(time, sizeof time, "%-11.6f", static_cast<double>(when) / 1e9);
  std::string line = time + std::string(node) + (lane < 0 ? "" : "/" + std::to_string(lane));
  line.resize(std::max<size_t>(line.size() + 1, 21), ' ');
  line += kind;
  if (!label.empty()) line += " " + std::string(label);
  if (number != 0) line += " " + std::to_string(number);
  if (digest != 0) {
    char content[12];
    std::snprintf(content, sizeof content, " #%08x", digest);
    line += content;
  }
  sink_(line);
}

}  // namespace moldau::sim

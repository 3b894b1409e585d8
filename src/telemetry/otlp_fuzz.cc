// Any payload is refused, or gives a page that Prometheus accepts: valid lines, and no series twice.
// The first byte selects the codec. `otlp_fuzz --write-seeds FOLDER` writes valid inputs.
#include <re2/re2.h>

#include <cstdlib>
#include <fstream>
#include <sstream>

#include "base/assert.h"
#include "base/utf8.h"
#include "telemetry/client_instances.h"
#include "telemetry/test_payloads.h"

using namespace moldau;
using namespace moldau::telemetry;

namespace {

constexpr int kCodecs = 5;

void check_page(const std::string& page) {
  static const RE2 kSample(R"re(([a-z]\w*(?:\{(?:[a-zA-Z]\w*="(?:[^"\\]|\\["\\n])+",?)+\})?) \S+)re");
  ASSERT(is_utf8(page));
  std::set<std::string> seen;
  std::istringstream lines(page);
  for (std::string line; std::getline(lines, line);) {
    std::string series = line;
    const bool valid = line.starts_with("# ") || RE2::FullMatch(line, kSample, &series);
    const bool is_new = seen.insert(series).second;
    ASSERT(valid && is_new && line.size() < 3 * kMaxSeriesBytes);
  }
}

}  // namespace

extern "C" int LLVMFuzzerInitialize(int* argc, char*** argv) {
  if (*argc != 3 || std::string_view((*argv)[1]) != "--write-seeds") return 0;
  using telemetry::testing::payload, telemetry::testing::Shape;
  const std::string data = payload("a.b", Shape::kGauge, 1, {{"k", "v"}, {"l", "w"}}, {{"group_id", "g"}}) +
                           payload("a.c", Shape::kDelta, 2) + payload("h", Shape::kHistogram, 3);
  for (int codec = 0; codec < kCodecs; ++codec)
    std::ofstream(std::string((*argv)[2]) + "/seed" + std::to_string(codec))
        << static_cast<char>(codec) << telemetry::testing::compressed(static_cast<Codec>(codec), data);
  std::exit(0);
}

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size == 0) return 0;
  const auto pushed = decode_metrics(static_cast<Codec>(data[0] % kCodecs), {data + 1, size - 1}, 1 << 16);
  ASSERT(pushed || pushed.error().code == ErrorCode::kInvalidRecord ||
         pushed.error().code == ErrorCode::kTelemetryTooLarge);
  if (!pushed) return 0;
  const Subscriptions subscriptions;
  ClientInstances instances(subscriptions, {.max_series = 20});
  for (const uint64_t id : {1U, 2U, 1U}) {
    const ClientIdentity client{{id, id}, "id", "name", "1", "host"};
    (void)instances.subscribe({}, client);
    instances.store({}, client, *pushed);
  }
  metrics::PrometheusText out(0);
  write_telemetry(out, instances.sample({}));
  check_page(out.take());
  return 0;
}

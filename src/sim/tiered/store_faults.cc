#include "sim/tiered/store_faults.h"

namespace moldau::sim {

void StoreFaults::start() {
  for (size_t kind = 1; kind < kS3FaultNames.size(); ++kind)
    if (clients_.prng.chance(50)) kinds_.push_back(static_cast<S3Fault>(kind));
  server_.on_request = [this](const S3Request& request) { return draw(request); };
  begin_period();
}

void StoreFaults::stop() {
  timer_.cancel();
  server_.on_request = nullptr;
  server_.start();
}

void StoreFaults::begin_period() {
  Prng& prng = clients_.prng;
  percent_ = prng.chance(15) ? 100 : prng.below(15);
  if (prng.chance(10)) {
    clients_.rare.met("store fault: an outage");
    server_.stop(prng.chance(50) ? Crash::kProcessKill : Crash::kPowerLoss);
  } else {
    server_.start();
  }
  timer_ = clients_.lane.after(from_ms(prng.between(200, 3000)), [this] { begin_period(); });
}

S3Fault StoreFaults::draw(const S3Request& request) {
  if (request.head.query.contains("partNumber")) clients_.rare.met("tier: a part of a multipart upload");
  if (kinds_.empty() || !clients_.prng.chance(percent_)) return S3Fault::kNone;
  const S3Fault fault = kinds_[clients_.prng.below(kinds_.size())];
  // The format has no checksums for manifests and indexes.
  if (fault == S3Fault::kFlippedBit && request.head.method != "PUT" &&
      !(request.head.method == "GET" && request.head.path.ends_with(".log")))
    return S3Fault::kNone;
  server_.delay = from_ms(clients_.prng.between(1, 2000));
  clients_.rare.met(std::string("store fault: ") + kS3FaultNames.at(static_cast<size_t>(fault)));
  return fault;
}

}  // namespace moldau::sim

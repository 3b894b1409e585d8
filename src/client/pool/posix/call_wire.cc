#include "client/pool/posix/call_wire.h"

#include <algorithm>
#include <utility>

namespace moldau::client {
namespace {

constexpr Duration kMaxUncheckedPause = std::chrono::milliseconds(100);

}  // namespace

CallWire::CallWire(Wire& below, Instant deadline, std::function<bool()> cancelled)
    : below_(below), deadline_(deadline), cancelled_(std::move(cancelled)) {
  below_.cancel_when([this] { return cancelled_() || (handler_cancelled_ && handler_cancelled_()); });
}

CallWire::~CallWire() {
  below_.cancel_when(nullptr);
}

std::vector<io::IoResult<Buffer>> CallWire::exchange(std::vector<Outgoing> batch, Duration limit) {
  if (has_ended()) {
    skipped_ += std::min<Duration>(limit, std::chrono::hours(1));
    const io::IoError ended{io::IoError::Kind::kFailed, "The call has run out of time"};
    return std::vector<io::IoResult<Buffer>>(batch.size(), std::unexpected(ended));
  }
  std::vector<io::IoResult<Buffer>> results(batch.size());
  std::vector<Outgoing> sent;
  std::vector<size_t> places;
  for (size_t i = 0; i < batch.size(); ++i) {
    const auto missed = missed_limits_.find(batch[i].to.text());
    if (missed != missed_limits_.end() && limit <= missed->second) {
      results[i] = std::unexpected(
          io::IoError{io::IoError::Kind::kFailed, missed->first + " did not respond in time"});
      continue;
    }
    sent.push_back(std::move(batch[i]));
    places.push_back(i);
  }
  auto responses = send(std::move(sent), limit);
  for (size_t i = 0; i < places.size(); ++i) results[places[i]] = std::move(responses[i]);
  return results;
}

std::vector<io::IoResult<Buffer>> CallWire::send(std::vector<Outgoing> batch, Duration limit) {
  const Instant until = below_.now() + std::min(limit, deadline_ - below_.now());
  std::vector<io::Endpoint> endpoints;
  endpoints.reserve(batch.size());
  std::vector<std::pair<size_t, Outgoing>> first_requests;
  for (const Outgoing& out : batch) {
    if (contacted_.insert(out.to.text()).second)
      first_requests.emplace_back(endpoints.size(),
                                  Outgoing{out.to, Buffer::copy_of(out.frame), out.answered});
    if (out.frame.size() > kMaxKeptRequestBytes) findings_.sent_large_request = true;
    endpoints.push_back(out.to);
  }
  auto results = below_.exchange(std::move(batch), until - below_.now());

  std::vector<Outgoing> again;
  std::vector<size_t> places;
  for (auto& [place, out] : first_requests) {
    if (results[place] || !results[place].error().is_disconnect()) continue;
    again.push_back(std::move(out));
    places.push_back(place);
  }
  if (!again.empty() && !has_ended()) {
    // A silent broker in the same batch may have used up the limit.
    const Duration rest =
        std::max<Duration>(until - below_.now(), std::min<Duration>(limit, std::chrono::milliseconds(500)));
    auto repeated = below_.exchange(std::move(again), rest);
    for (size_t i = 0; i < places.size(); ++i) results[places[i]] = std::move(repeated[i]);
  }
  for (size_t i = 0; i < results.size(); ++i) {
    if (results[i])
      missed_limits_.erase(endpoints[i].text());
    else
      note_failure(endpoints[i], results[i].error(), limit);
  }
  return results;
}

void CallWire::note_failure(const io::Endpoint& at, const io::IoError& error, Duration limit) {
  if (error.kind == io::IoError::Kind::kFailed) {
    findings_.silent.insert(at.text());
    missed_limits_[at.text()] = limit;
  }
  if (error.kind == io::IoError::Kind::kTls) findings_.tls_failure = error.message;
  if (error.kind == io::IoError::Kind::kSasl) findings_.sasl_failure = error.message;
}

io::IoResult<http::Response> CallWire::get(const io::Endpoint& /*at*/, const std::string& /*target*/,
                                           Duration /*limit*/) {
  return std::unexpected(io::IoError{io::IoError::Kind::kDenied, "the console does not read admin ports"});
}

void CallWire::pause(Duration how_long) {
  while (how_long > Duration::zero() && !has_ended()) {
    const Duration step = std::min(how_long, kMaxUncheckedPause);
    below_.pause(step);
    how_long -= step;
  }
  skipped_ += how_long;
}

}  // namespace moldau::client

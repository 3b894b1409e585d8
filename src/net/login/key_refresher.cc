#include "net/login/key_refresher.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/assert.h"
#include "base/backoff.h"

namespace moldau::sasl {

KeyRefresher::KeyRefresher(io::Runtime& runtime, SignedTokens settings, std::unique_ptr<UrlReader> reader)
    : runtime_(runtime), settings_(std::move(settings)), reader_(std::move(reader)) {
  ASSERT(runtime_.control_lane().inside());
  fetch();
}

void KeyRefresher::close() {
  ASSERT(runtime_.control_lane().inside());
  open_.end();
  request_.reset();
  timer_.cancel();
  release_waiting();
}

void KeyRefresher::fetch() {
  timer_.cancel();
  request_ = reader_->read(runtime_.control_lane(), nullptr,
                           [this](const Result<std::string>& document) { fetched(document); });
}

void KeyRefresher::fetched(const Result<std::string>& document) {
  request_.reset();
  const Status used = document ? use_document(*document) : Status(std::unexpected(document.error()));
  if (used) {
    failures_ = 0;
    file_invalid_since_.reset();
  } else {
    refresh_failed(used.error());
  }
  constexpr Duration kLeast = std::chrono::milliseconds(10);
  const Backoff backoff{std::max(settings_.retry_backoff, kLeast),
                        std::max(settings_.retry_backoff_max, kLeast)};
  Duration delay = used ? settings_.refresh : backoff.delay(failures_++, runtime_.clock().now());
  if (reads_file()) delay = std::min(delay, kFileCheckInterval);
  timer_ = runtime_.control_lane().after(delay, [this] { fetch(); });
  release_waiting();
}

Status KeyRefresher::use_document(const std::string& document) {
  if (document == document_) return {};
  TRY_ASSIGN(auto keys, KeySet::parse(document));
  if (keys->keys().empty()) {
    runtime_.logger().limited(io::Level::kWarn, "net",
                              fmt::format("rejecting all OAUTHBEARER tokens: {} has no signing key of type "
                                          "EC or OKP, or of type RSA with at least 2048 bits",
                                          settings_.key_set.url.text()));
  }
  document_ = document;
  const std::scoped_lock lock(mutex_);
  keys_ = std::move(keys);
  return {};
}

void KeyRefresher::refresh_failed(const Error& error) {
  const std::string url = settings_.key_set.url.text();
  runtime_.logger().limited(io::Level::kWarn, "net",
                            fmt::format("cannot refresh the OAUTHBEARER key set {}: {}", url, error.message));
  if (!reads_file() || !document_ || error.code != ErrorCode::kInvalidConfig) return;
  const Instant now = runtime_.clock().now();
  if (!file_invalid_since_) file_invalid_since_ = now;
  if (now - *file_invalid_since_ < kFileGracePeriod) return;  // K4
  runtime_.logger().warn(
      "net", fmt::format("rejecting all OAUTHBEARER tokens until {} is a valid key set again", url));
  document_.reset();
  const std::scoped_lock lock(mutex_);
  keys_.reset();
}

void KeyRefresher::release_waiting() {
  std::unique_lock lock(mutex_);
  tried_ = true;
  auto waiting = std::exchange(waiting_, {});
  lock.unlock();
  for (auto& [lane, task] : waiting) lane->post(std::move(task));
}

void KeyRefresher::when_tried(io::Lane& lane, io::Task task) {
  std::unique_lock lock(mutex_);
  if (!tried_) {
    waiting_.emplace_back(&lane, std::move(task));
    return;
  }
  lock.unlock();
  task();
}

Result<Identity> KeyRefresher::validate(std::string_view token, WallMs now) {
  std::unique_lock lock(mutex_);
  const std::shared_ptr<const KeySet> keys = keys_;
  lock.unlock();
  if (!keys) return login_failed("this node has not been able to read the key set");  // K1
  auto identity = verify_jwt(token, *keys, settings_.rules, now);
  if (!identity && identity.error().code == ErrorCode::kResourceNotFound &&
      !early_refresh_requested_.exchange(true)) {
    runtime_.control_lane().post([this, is_open = is_open_] {
      if (is_open.alive()) refresh_early();
    });
  }
  return identity;
}

// The provider may have added a key.
void KeyRefresher::refresh_early() {
  early_refresh_requested_ = false;
  const Instant now = runtime_.clock().now();
  if (request_ || (last_early_refresh_ && now - *last_early_refresh_ < kMinRefreshInterval)) return;  // K3
  last_early_refresh_ = now;
  fetch();
}

}  // namespace moldau::sasl

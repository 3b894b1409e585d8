#include "object_store/s3/driver/s3_client.h"

#include <absl/strings/str_replace.h>
#include <fmt/format.h>

#include "base/backoff.h"
#include "base/escape.h"
#include "base/simulation_hooks.h"
#include "object_store/s3/driver/s3_failure.h"

namespace moldau::object_store {

class S3Client::Attempts final : public Operation<http::Response> {
 public:
  Attempts(std::shared_ptr<S3Client> client, S3Call call)
      : client_(std::move(client)), call_(std::move(call)), began_(now()) {}

 private:
  static constexpr int kMaxAttempts = 4;
  static constexpr Backoff kBackoff{std::chrono::milliseconds(50), std::chrono::seconds(20), 1};
  static constexpr uint64_t kMinBytesPerMs = 16;
  static constexpr int64_t kStallMs = 20'000;
  static constexpr Duration kRetryTime = std::chrono::minutes(1), kMaxAttemptTime = std::chrono::hours(1);
  static constexpr size_t kMaxMessageBytes = 500, kMaxBodyBytes = 8 << 20, kMinSecretBytes = 6;

  Instant now() const { return client_->lane().clock().now(); }

  void start() override {
    client_->parts_.credentials->get(on_success<Credentials>([this](Credentials keys) {
      keys_ = std::move(keys);
      send();
    }));
  }

  void send() {
    http::ClientRequest request{
        .to = client_->endpoint_, .method = call_.request.method, .body = call_.request.body};
    request.timeout = kMaxAttemptTime;
    request.stall_timeout = client_->options_.attempt_timeout.value_or(
        from_ms(internal_limit("tier: S3 stall ms", kStallMs, 3000)));
    request.max_response_bytes = kMaxBodyBytes;
    if (call_.prepare && call_.prepare(call_.request, request)) {
      attempts_ = throttled_ = 0;
      began_ = now();
    }
    ++attempts_;
    // If a new connection trickles too, the link is that slow. A request that cannot be repeated goes on as well.
    if (call_.is_idempotent && !stall_)
      request.min_progress_bytes = kMinBytesPerMs * static_cast<uint64_t>(to_ms(*request.stall_timeout));
    auto head = s3::sign(call_.request, client_->bucket_,
                         {keys_.access_key_id, keys_.secret_access_key, keys_.session_token},
                         client_->lane().clock().wall_ms());
    request.target = std::move(head.target);
    request.headers = std::move(head.headers);
    exchange_ = client_->http_.send(
        std::move(request), guard([this](http::ClientResult result) { on_result(std::move(result)); }));
  }

  void on_result(http::ClientResult result) {
    if (!result) return retry_or_fail(classify_failure(result.error()));
    client_->stall_.reset();
    if (result->status / 100 == 2 && (!call_.accepts || call_.accepts(*result)))
      return finish(*std::move(result));
    const S3Failure failure = classify_failure(*result, client_->bucket_.region);
    if (!failure.code.empty() && failure.code == call_.harmless_code) return finish(*std::move(result));
    retry_or_fail(failure);
  }

  void retry_or_fail(const S3Failure& failure) {
    const bool rejects_keys = failure.error.cause == StoreError::Cause::kCredentials;
    if (rejects_keys) client_->parts_.credentials->invalidate();
    const bool may_pass = failure.is_transient || (rejects_keys && attempts_ == 1);  // keys are rotated
    throttled_ += failure.is_throttling;
    const bool has_time =
        attempts_ == 1 || now() - began_ < client_->options_.call_timeout.value_or(kRetryTime);
    if (!may_pass || (failure.may_have_effect && !call_.is_idempotent) ||
        attempts_ - throttled_ == kMaxAttempts || !has_time)
      return fail({failure.error.cause, describe(failure.error.message)});
    if (failure.error.cause == StoreError::Cause::kTimeout)
      client_->stall_ = stall_ = std::make_shared<std::string>(describe(failure.error.message));
    backoff_ = client_->lane().after(kBackoff.delay(attempts_, now()), guard([this] { start(); }));
  }

  // A server may quote the request's headers.
  std::string describe(std::string reason) const {
    for (const std::string* secret : {&keys_.session_token, &keys_.secret_access_key, &keys_.access_key_id})
      if (secret->size() >= kMinSecretBytes) absl::StrReplaceAll({{*secret, "[hidden]"}}, &reason);
    return escape_controls(fmt::format("{} {}{}/{}: {}", call_.request.method, client_->bucket_.authority,
                                       client_->bucket_.path, call_.request.key,
                                       reason.substr(0, kMaxMessageBytes)));
  }

  const std::shared_ptr<S3Client> client_;
  S3Call call_;
  Instant began_;
  int attempts_ = 0;
  int throttled_ = 0;  // of those; only the time limits them
  Credentials keys_;
  std::shared_ptr<const std::string> stall_;
  std::shared_ptr<void> exchange_;
  io::Timer backoff_;
};

S3Client::S3Client(config::StoreOptions options, S3Parts parts, io::Endpoint endpoint, s3::Bucket bucket)
    : options_(std::move(options)),
      parts_(std::move(parts)),
      endpoint_(std::move(endpoint)),
      bucket_(std::move(bucket)),
      http_(parts_.lane, parts_.tls ? *parts_.tls : parts_.runtime.transport(),
            {.max_idle_connections = 32}) {}

ObjectStore::Call S3Client::send(S3Call call, ObjectStore::Done<http::Response> done) {
  return Attempts::launch(lane(), std::make_shared<Attempts>(shared_from_this(), std::move(call)),
                          std::move(done));
}

}  // namespace moldau::object_store

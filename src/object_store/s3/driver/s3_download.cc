#include <fmt/format.h>

#include "base/assert.h"
#include "base/escape.h"
#include "object_store/s3/driver/s3_transfers.h"
#include "object_store/s3/ranges.h"

namespace moldau::object_store {
namespace {

// A repeated request asks only for the bytes that are not kept yet. It must find the same version of the object.
class S3Download final : public Operation<ObjectStore::Content> {
 public:
  S3Download(std::shared_ptr<S3Client> client, ObjectStore::Get request)
      : client_(std::move(client)),
        request_(std::move(request)),
        end_(request_.position + std::min(request_.length, INT64_MAX - request_.position)),
        first_(request_.position),
        content_{std::move(request_.buffer)} {}

 private:
  static constexpr int64_t kKeptStepBytes = 512 << 10;
  static constexpr int64_t kMaxReservedBytes = 32 << 20;  // on the server's word alone

  int64_t received_end() const { return request_.position + std::ssize(content_.bytes); }

  void start() override {
    S3Call call{.request = {"GET", request_.key}, .harmless_code = "InvalidRange"};
    call.accepts = [this](const http::Response& response) {
      return check_head(response) && received_end() == body_end();
    };
    call.prepare = [this](s3::Request& request, http::ClientRequest& transfer) {
      content_.bytes.resize(static_cast<size_t>(kept_bytes_));
      head_checked_ = false;
      const int64_t previous = std::exchange(first_, received_end());
      request.headers["range"] = fmt::format("bytes={}-{}", first_, end_ - 1);
      transfer.timeout = kForever;  // so an attempt never ends while it is paced
      transfer.sink = guard([this](const http::Response& head, const std::string& part, io::Task resume) {
        on_part(head, part, std::move(resume));
      });
      return first_ > previous;
    };
    call_ = client_->send(std::move(call), on_success<http::Response>([this](const http::Response& response) {
                            if (response.status / 100 != 2 && kept_bytes_ > 0) return reject_response();
                            keep_received([this] { finish(std::move(content_)); });
                          }));
  }

  int64_t body_end() const { return std::min(end_, content_.object_size); }

  bool check_head(const http::Response& head) {
    if (head_checked_) return true;
    const auto size = s3::check_range(head, first_, end_);
    const std::string_view tag = head.header("etag").value_or("");
    if (!size || (kept_bytes_ > 0 && (*size != content_.object_size || tag != tag_))) return false;
    content_.object_size = *size;
    tag_ = tag;
    content_.bytes.reserve(
        static_cast<size_t>(std::clamp<int64_t>(body_end() - request_.position, 0, kMaxReservedBytes)));
    head_checked_ = true;
    return true;
  }

  void reject_response() {
    fail({StoreError::Cause::kBadResponse,
          fmt::format(
              "GET {}: the response is not the requested range, or the object changed during the download",
              escape_controls(request_.key))});
  }

  void on_part(const http::Response& head, std::string_view part, io::Task resume) {
    if (!check_head(head) || std::ssize(part) > body_end() - received_end()) return reject_response();
    content_.bytes += part;
    // The last bytes wait for the end of the response, so that a repeated request never has an empty range.
    if (received_end() == body_end() || std::ssize(content_.bytes) - kept_bytes_ < kKeptStepBytes)
      return resume();
    keep_received(std::move(resume));
  }

  void keep_received(io::Task next) {
    const int64_t before = std::exchange(kept_bytes_, std::ssize(content_.bytes));
    paced(request_.pace, kept_bytes_ - before, std::move(next));
  }

  const std::shared_ptr<S3Client> client_;
  ObjectStore::Get request_;
  const int64_t end_;
  int64_t first_;  // of this attempt
  bool head_checked_ = false;
  std::string tag_;
  int64_t kept_bytes_ = 0;  // of the content, if this attempt fails
  ObjectStore::Content content_;
  ObjectStore::Call call_;
};

}  // namespace

std::shared_ptr<Operation<ObjectStore::Content>> make_s3_download(std::shared_ptr<S3Client> client,
                                                                  ObjectStore::Get request) {
  ASSERT(request.position >= 0 && request.length > 0, "a get names a range");
  return std::make_shared<S3Download>(std::move(client), std::move(request));
}

}  // namespace moldau::object_store

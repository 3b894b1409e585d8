#include <fmt/format.h>

#include "base/assert.h"
#include "base/escape.h"
#include "object_store/s3/driver/s3_transfers.h"
#include "object_store/s3/ranges.h"

namespace moldau::object_store {
namespace {

// A repeated request asks only for the bytes that are not stored yet. It must find the same version of the object.
class S3Download final : public Operation<ObjectStore::Content> {
 public:
  S3Download(std::shared_ptr<S3Client> client, ObjectStore::Get request)
      : client_(std::move(client)),
        request_(std::move(request)),
        end_(request_.position + std::min(request_.length, INT64_MAX - request_.position)),
        first_(request_.position) {}

 private:
  static constexpr int64_t kWriteBytes = 512 << 10;
  static constexpr int64_t kMaxReservedBytes = 32 << 20;  // on the server's word alone
  static constexpr size_t kMaxHeldParts = 1024;

  int64_t received_end() const { return request_.position + content_.length + held_bytes_; }

  void start() override {
    S3Call call{.request = {"GET", request_.key}, .harmless_code = "InvalidRange"};
    call.accepts = [this](const http::Response& response) {
      return check_head(response) && received_end() == body_end();
    };
    call.prepare = [this](s3::Request& request, http::ClientRequest& transfer) {
      held_.clear();
      held_bytes_ = 0;
      head_checked_ = false;
      const int64_t previous = std::exchange(first_, received_end());
      request.headers["range"] = fmt::format("bytes={}-{}", first_, end_ - 1);
      transfer.timeout = kForever;  // so an attempt never ends during store()
      transfer.sink = guard([this](const http::Response& head, std::string part, io::Task resume) {
        on_part(head, std::move(part), std::move(resume));
      });
      return first_ > previous;
    };
    call_ = client_->send(std::move(call), on_success<http::Response>([this](const http::Response& response) {
                            if (response.status / 100 != 2 && content_.length > 0) return reject_response();
                            store([this] { finish(std::move(content_)); });
                          }));
  }

  int64_t body_end() const { return std::min(end_, content_.object_size); }

  bool check_head(const http::Response& head) {
    if (head_checked_) return true;
    const auto size = s3::check_range(head, first_, end_);
    const std::string_view tag = head.header("etag").value_or("");
    if (!size || (content_.length > 0 && (*size != content_.object_size || tag != tag_))) return false;
    content_.object_size = *size;
    tag_ = tag;
    if (!request_.into)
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

  void on_part(const http::Response& head, std::string part, io::Task resume) {
    if (!check_head(head) || std::ssize(part) > body_end() - received_end()) return reject_response();
    held_bytes_ += std::ssize(part);
    held_.push_back(std::move(part));
    // The last bytes wait for the end of the response, so that a repeated request never has an empty range.
    if (received_end() == body_end() || (held_bytes_ < kWriteBytes && held_.size() < kMaxHeldParts))
      return resume();
    store(std::move(resume));
  }

  void store(io::Task next) {
    const int64_t bytes = std::exchange(held_bytes_, 0), position = request_.into_position + content_.length;
    content_.length += bytes;
    if (!request_.into || bytes == 0) {
      for (const std::string& part : std::exchange(held_, {})) content_.bytes += part;
      return paced(request_.pace, bytes, std::move(next));
    }
    auto write = [file = request_.into, parts = std::exchange(held_, {}), position]() -> StoreStatus {
      std::vector<Bytes> views(parts.size());
      std::ranges::transform(parts, views.begin(), as_bytes);
      const io::IoStatus written = file->write_at(position, views);
      if (!written) return store_failure(StoreError::Cause::kLocalFile, written.error().message);
      return {};
    };
    client_->in_pool(std::move(write), on_success<void>([this, bytes, next = std::move(next)]() mutable {
                       paced(request_.pace, bytes, std::move(next));
                     }));
  }

  const std::shared_ptr<S3Client> client_;
  const ObjectStore::Get request_;
  const int64_t end_;
  int64_t first_;  // of this attempt
  bool head_checked_ = false;
  std::string tag_;
  std::vector<std::string> held_;
  int64_t held_bytes_ = 0;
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

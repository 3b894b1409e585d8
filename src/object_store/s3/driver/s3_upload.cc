#include "base/assert.h"
#include "base/simulation_hooks.h"
#include "object_store/put_content.h"
#include "object_store/s3/driver/s3_transfers.h"
#include "object_store/s3/ranges.h"
#include "object_store/s3/xml.h"

namespace moldau::object_store {
namespace {

// Reads each part twice: to inspect and hash it, and to send it. Content-MD5 makes the server reject any other bytes than
// the inspected ones. The first pass is the paced one, because S3 ends a request whose body pauses.
class S3Upload final : public Operation<void> {
 public:
  S3Upload(std::shared_ptr<S3Client> client, ObjectStore::Put& request)
      : client_(std::move(client)),
        key_(std::move(request.key)),
        pace_(std::move(request.pace)),
        content_(std::make_shared<PutContent>(request)),
        part_bytes_(s3::part_size(content_->size(),
                                  internal_limit("tier: part bytes", client_->options().part_bytes, 1500))) {}

 private:
  using Deliver = std::function<void(std::string)>;

  static std::string upload_id_in(const http::Response& response) {
    return s3::xml_text(response.body, "InitiateMultipartUploadResult/UploadId");
  }

  s3::Request creation(std::string method) const {
    s3::Request request{
        .method = std::move(method), .key = key_, .headers = {{"content-type", "application/octet-stream"}}};
    if (const std::string& name = client_->options().storage_class; !name.empty())
      request.headers["x-amz-storage-class"] = name;
    return request;
  }

  void start() override {
    if (content_->size() <= part_bytes_) return begin_part();
    // A repeat after a lost response would leave an upload behind a successful put, which no caller purges.
    S3Call call{.request = creation("POST"), .is_idempotent = false};
    call.request.query["uploads"] = "";
    call.accepts = [](const http::Response& response) { return !upload_id_in(response).empty(); };
    call_ = client_->send(std::move(call), on_success<http::Response>([this](const http::Response& response) {
                            upload_id_ = upload_id_in(response);
                            begin_part();
                          }));
  }

  void begin_part() {
    part_start_ = part_end_;
    part_end_ = std::min(content_->size(), part_start_ + part_bytes_);
    md5_ = std::make_shared<s3::ContentMd5>();
    hash_from(part_start_);
  }

  void hash_from(int64_t position) {
    const int64_t length = std::min(kPieceBytes, part_end_ - position);
    if (length == 0) return send_part();
    const auto hash = [content = content_, md5 = md5_, position, length] {
      return content->scan(position, length, [&](Bytes block) {
        md5->add(block);
        return StoreStatus();
      });
    };
    client_->in_pool(hash, on_success<void>([this, length, next = position + length] {
                       paced(pace_, length, [this, next] { hash_from(next); });
                     }));
  }

  void send_part() {
    const auto md5 = md5_->finish();
    if (!md5)
      return fail({StoreError::Cause::kRejected, "uploads need MD5, which OpenSSL's configuration disables"});
    S3Call call{creation("PUT")};
    if (!upload_id_.empty())
      call.request = {
          "PUT", key_, {{"partNumber", std::to_string(tags_.size() + 1)}, {"uploadId", upload_id_}}};
    call.request.headers["content-md5"] = *md5;
    call.accepts = [](const http::Response& response) {
      return response.header("etag") && !s3::has_xml_root(response.body, "Error");
    };
    call.prepare = [this](s3::Request&, http::ClientRequest& request) {
      request.streamed_bytes = static_cast<uint64_t>(part_end_ - part_start_);
      request.source = guard([this, position = part_start_](Deliver deliver) mutable {
        read_block(std::exchange(position, position + kBlockBytes), std::move(deliver));
      });
      return false;
    };
    call_ = client_->send(std::move(call), on_success<http::Response>([this](const http::Response& response) {
                            if (upload_id_.empty()) return finish({});
                            tags_.emplace_back(*response.header("etag"));
                            if (part_end_ < content_->size()) return begin_part();
                            complete();
                          }));
  }

  void read_block(int64_t position, Deliver deliver) {
    const auto length = static_cast<size_t>(std::min(kBlockBytes, part_end_ - position));
    const auto read = [content = content_, position, length]() -> StoreResult<std::string> {
      std::string block(length, '\0');
      TRY(content->read(position, {reinterpret_cast<uint8_t*>(block.data()), length}));
      return block;
    };
    client_->in_pool(read, on_success<std::string>(std::move(deliver)));
  }

  void complete() {
    S3Call call{{"POST",
                 key_,
                 {{"uploadId", upload_id_}},
                 {{"content-type", "application/xml"}},
                 s3::format_completion(tags_)}};
    call.accepts = [](const http::Response& response) {
      return s3::has_xml_root(response.body, "CompleteMultipartUploadResult");
    };
    call_ = client_->send(std::move(call),
                          on_success<http::Response>([this](const http::Response&) { finish({}); }));
  }

  void fail(StoreError error) override {
    if (upload_id_.empty() || error.cause == StoreError::Cause::kTimeout ||
        error.cause == StoreError::Cause::kUnreachable)
      return finish(std::unexpected(std::move(error)));
    call_ = client_->send(
        abort_call(key_, upload_id_),
        guard([this, error](const StoreResult<http::Response>&) { finish(std::unexpected(error)); }));
  }

  const std::shared_ptr<S3Client> client_;
  const std::string key_;
  const ObjectStore::Pace pace_;
  const std::shared_ptr<const PutContent> content_;
  const int64_t part_bytes_;
  std::string upload_id_;  // empty for an object of one part
  int64_t part_start_ = 0, part_end_ = 0;
  std::shared_ptr<s3::ContentMd5> md5_;
  std::vector<std::string> tags_;
  ObjectStore::Call call_;
};

}  // namespace

std::shared_ptr<Operation<void>> make_s3_upload(std::shared_ptr<S3Client> client, ObjectStore::Put request) {
  return std::make_shared<S3Upload>(std::move(client), request);
}

S3Call abort_call(const std::string& key, const std::string& upload_id) {
  ASSERT(!upload_id.empty(), "an abort cannot be taken for the deletion of an object");
  return {.request = {"DELETE", key, {{"uploadId", upload_id}}}, .harmless_code = "NoSuchUpload"};
}

}  // namespace moldau::object_store

// S3Client: signs a request, sends it, and repeats it after transient failures. A store shares it with its calls.
// Owner: the store's lane.
#pragma once
#include "http/client/client.h"
#include "object_store/operation.h"
#include "object_store/s3/driver/s3_store.h"
#include "object_store/s3/signing.h"

namespace moldau::object_store {

struct S3Call {
  s3::Request request;
  // Whether a response with a 2xx status is a success. S3 can send an error or half a body with status 200.
  std::function<bool(const http::Response&)> accepts{};
  std::string_view harmless_code{};  // an error that counts as success
  bool is_idempotent = true;         // false: it is repeated only if it certainly had no effect
  // Runs before each attempt, to attach a source or a sink. Returns true if the attempt continues the previous one's progress.
  std::function<bool(s3::Request&, http::ClientRequest&)> prepare{};
};

class S3Client : public std::enable_shared_from_this<S3Client> {
 public:
  S3Client(config::StoreOptions options, S3Parts parts, io::Endpoint endpoint, s3::Bucket bucket);

  [[nodiscard]] ObjectStore::Call send(S3Call call, ObjectStore::Done<http::Response> done);

  const config::StoreOptions& options() const { return options_; }
  io::Lane& lane() const { return parts_.lane; }
  std::string stall() const { return stall_.expired() ? std::string() : *stall_.lock(); }
  template <class Work, class Done>
  void in_pool(Work work, Done done) const {
    parts_.pool.call(parts_.lane, std::move(work), std::move(done));
  }

 private:
  class Attempts;

  const config::StoreOptions options_;
  const S3Parts parts_;
  const io::Endpoint endpoint_;
  const s3::Bucket bucket_;
  http::Client http_;
  std::weak_ptr<const std::string> stall_;  // its call owns it
};

}  // namespace moldau::object_store

#include "object_store/s3/driver/s3_store.h"

#include <algorithm>

#include "base/assert.h"
#include "http/url.h"
#include "object_store/s3/driver/s3_transfers.h"
#include "object_store/s3/xml.h"

namespace moldau::object_store {
namespace {

constexpr int kMaxListedKeys = 1000;

// Without a key, a request would create or delete the bucket.
class EmptyKey final : public Operation<void> {
  void start() override { fail({StoreError::Cause::kRejected, "the key of an object cannot be empty"}); }
};

class S3Store final : public ObjectStore {
 public:
  explicit S3Store(std::shared_ptr<S3Client> client) : client_(std::move(client)) {}

  std::string stall() const override { return client_->stall(); }
  Call put(Put request, Done<void> done) override {
    if (request.key.empty()) return launch(std::make_shared<EmptyKey>(), std::move(done));
    return launch(make_s3_upload(client_, std::move(request)), std::move(done));
  }
  Call get(Get request, Done<Content> done) override {
    return Operation<Content>::launch(client_->lane(), make_s3_download(client_, std::move(request)),
                                      std::move(done));
  }
  Call remove(std::string key, Done<void> done) override {
    if (key.empty()) return launch(std::make_shared<EmptyKey>(), std::move(done));
    return send_deletion({.request = {"DELETE", std::move(key)}, .harmless_code = "NoSuchKey"},
                         std::move(done));
  }
  Call abort_upload(Upload upload, Done<void> done) override {
    return send_deletion(abort_call(upload.key, upload.id), std::move(done));
  }
  Call purge(std::string key, Done<void> done) override;

  Call list(List request, Done<Page> done) override {
    s3::Request get{.method = "GET", .query = {{"list-type", "2"}, {"prefix", request.prefix}}};
    get.query["max-keys"] = std::to_string(std::clamp(request.limit, 1, kMaxListedKeys));
    if (request.delimited) get.query["delimiter"] = "/";
    if (!request.token.empty()) get.query["continuation-token"] = request.token;
    return query<Page>(std::move(get), std::move(done),
                       [request](std::string_view body) -> std::optional<Page> {
                         auto listing = s3::parse_objects(body);
                         if (!listing || (!request.token.empty() && listing->next_token == request.token))
                           return std::nullopt;
                         Page page{{}, std::move(listing->prefixes), std::move(listing->next_token)};
                         for (s3::Listing::Entry& entry : listing->entries) {
                           if (!entry.key.starts_with(request.prefix))
                             return std::nullopt;  // callers delete what they list
                           page.objects.push_back({std::move(entry.key), entry.size, entry.time_ms});
                         }
                         for (const std::string& prefix : page.prefixes)
                           if (!prefix.starts_with(request.prefix) || !prefix.ends_with('/'))
                             return std::nullopt;
                         return page;
                       });
  }

  // One page is enough: it holds 1,000 uploads, and those of the key itself sort first.
  Call list_uploads(std::string key, Done<std::vector<Upload>> done) override {
    const auto parse = [key](std::string_view body) -> std::optional<std::vector<Upload>> {
      const auto listing = s3::parse_uploads(body);
      if (!listing) return std::nullopt;
      std::vector<Upload> uploads;
      for (const s3::Listing::Entry& entry : listing->entries)
        if (entry.key == key) uploads.push_back({key, entry.upload_id, entry.time_ms});
      return uploads;
    };
    return query<std::vector<Upload>>({.method = "GET", .query = {{"prefix", key}, {"uploads", ""}}},
                                      std::move(done), parse);
  }

 private:
  Call launch(const std::shared_ptr<Operation<void>>& operation, Done<void> done) {
    return Operation<void>::launch(client_->lane(), operation, std::move(done));
  }

  Call send_deletion(S3Call call, Done<void> done) {
    call.accepts = [](const http::Response& response) { return response.body.empty(); };
    return client_->send(std::move(call),
                         [done = std::move(done)](const StoreResult<http::Response>& result) mutable {
                           done(result ? StoreStatus() : std::unexpected(result.error()));
                         });
  }

  template <class T, class Parse>
  Call query(s3::Request request, Done<T> done, Parse parse) {
    const auto value = std::make_shared<std::optional<T>>();
    S3Call call{std::move(request)};
    call.accepts = [value, parse = std::move(parse)](const http::Response& response) {
      *value = parse(response.body);
      return value->has_value();
    };
    return client_->send(std::move(call),
                         [value, done = std::move(done)](const StoreResult<http::Response>& result) mutable {
                           if (!result) return done(std::unexpected(result.error()));
                           done(std::move(**value));
                         });
  }

  std::shared_ptr<S3Client> client_;
};

class S3Purge final : public Operation<void> {
 public:
  S3Purge(std::shared_ptr<S3Client> client, std::string key)
      : store_(std::move(client)), key_(std::move(key)) {}

 private:
  using Uploads = std::vector<ObjectStore::Upload>;

  void start() override {
    call_ = store_.list_uploads(key_, on_success<Uploads>([this](const Uploads& uploads) {
                                  uploads_ = uploads;
                                  abort_next();
                                }));
  }

  void abort_next() {
    if (uploads_.empty()) return remove();
    call_ = store_.abort_upload(uploads_.back(), on_success<void>([this] { abort_next(); }));
    uploads_.pop_back();
  }

  // A store that does not allow listing or aborting uploads must not stop retention.
  void fail(StoreError error) override {
    if (error.cause == StoreError::Cause::kPermission || error.cause == StoreError::Cause::kRejected ||
        error.cause == StoreError::Cause::kNotFound)
      return remove();
    finish(std::unexpected(std::move(error)));
  }

  void remove() {
    call_ = store_.remove(key_, guard([this](StoreStatus status) { finish(std::move(status)); }));
  }

  S3Store store_;
  const std::string key_;
  Uploads uploads_;
  ObjectStore::Call call_;
};

ObjectStore::Call S3Store::purge(std::string key, Done<void> done) {
  return launch(std::make_shared<S3Purge>(client_, std::move(key)), std::move(done));
}

// A wildcard certificate does not cover a bucket with dots.
bool can_prefix_host(const std::string& bucket, const http::Url& url) {
  const bool is_address =
      url.host.contains(':') || url.host.find_first_not_of("0123456789.") == std::string::npos;
  return !is_address &&
         bucket.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-.") == std::string::npos &&
         !(url.scheme == http::Url::Scheme::kHttps && bucket.contains('.'));
}

}  // namespace

Result<std::unique_ptr<ObjectStore>> make_s3_store(const config::StoreOptions& options, S3Parts parts) {
  const auto url = http::parse_url(options.endpoint);
  if (!url) return invalid_config("the S3 endpoint is not a valid URL: " + url.error().message);
  if (url->scheme == http::Url::Scheme::kFile || url->path.contains('?'))
    return invalid_config("the S3 endpoint must be an http or https URL without a query");
  const bool is_https = url->scheme == http::Url::Scheme::kHttps;
  ASSERT(parts.tls || !is_https, "an https endpoint has a TLS transport");
  if (!is_https) parts.tls.reset();

  io::Endpoint endpoint{url->host, url->port};
  std::string path = url->path.substr(0, url->path.find_last_not_of('/') + 1);
  if (!options.path_style && can_prefix_host(options.bucket, *url))
    endpoint.host = options.bucket + "." + endpoint.host;
  else
    path += "/" + http::form_encode(options.bucket);
  std::string authority = endpoint.text();
  if (endpoint.port == (is_https ? 443 : 80)) authority.erase(authority.rfind(':'));  // a proxy would drop it
  return std::make_unique<S3Store>(std::make_shared<S3Client>(options, std::move(parts), endpoint,
                                                              s3::Bucket{authority, path, options.region}));
}

}  // namespace moldau::object_store

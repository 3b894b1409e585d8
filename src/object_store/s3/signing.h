// Requests to S3, their Signature Version 4, and Content-MD5.
#pragma once
#include <map>
#include <memory>

#include "base/bytes.h"
#include "base/time.h"
#include "http/http.h"

struct evp_md_ctx_st;

namespace moldau::s3 {

struct Request {
  std::string method;
  std::string key{};                             // empty: the bucket
  std::map<std::string, std::string> query{};    // not escaped
  std::map<std::string, std::string> headers{};  // names in lower case; values without blanks
  std::string body{};
};

struct Bucket {
  std::string authority;  // for the Host header
  std::string path;       // escaped, without a slash at its end; empty in virtual-host style
  std::string region;
};

struct SigningKeys {
  std::string_view id, secret, session_token;
};

struct SignedRequest {
  std::string target;
  std::vector<http::Header> headers;
};

// With a content-md5 header, the signature covers the body through that header, so the body is hashed only once.
SignedRequest sign(const Request& request, const Bucket& bucket, const SigningKeys& keys, WallMs now_ms);

// For another service of Amazon: the target of a GET of its root that anyone may send for `lifetime`.
struct Presigning {
  std::string service, region, host;
  std::map<std::string, std::string> query;  // not escaped
  Duration lifetime{};
};
std::string presign(Presigning request, const SigningKeys& keys, WallMs now_ms);

class ContentMd5 {
 public:
  ContentMd5();
  void add(Bytes bytes);
  std::optional<std::string> finish();  // in Base64; nothing if OpenSSL is configured without MD5

 private:
  std::unique_ptr<evp_md_ctx_st, void (*)(evp_md_ctx_st*)> context_;
  bool works_;
};

}  // namespace moldau::s3

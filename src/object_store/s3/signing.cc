#include "object_store/s3/signing.h"

#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>
#include <fmt/format.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/sha.h>

#include <array>

#include "object_store/s3/timestamp.h"

namespace moldau::s3 {
namespace {

using Sha256 = std::array<uint8_t, SHA256_DIGEST_LENGTH>;

std::string in_hex(const Sha256& digest) {
  return fmt::format("{:02x}", fmt::join(digest, ""));
}

std::string sha256_in_hex(std::string_view text) {
  Sha256 digest{};
  SHA256(as_bytes(text).data(), text.size(), digest.data());
  return in_hex(digest);
}

Sha256 hmac_sha256(Bytes key, std::string_view text) {
  Sha256 digest{};
  HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()), as_bytes(text).data(), text.size(),
       digest.data(), nullptr);
  return digest;
}

std::string uri_encode(std::string_view text, std::string_view unreserved = "-._~") {
  std::string encoded;
  for (const char c : text) {
    if (const auto byte = static_cast<uint8_t>(c); absl::ascii_isalnum(byte) || unreserved.contains(c))
      encoded += c;
    else
      encoded += fmt::format("%{:02X}", byte);
  }
  return encoded;
}

}  // namespace

SignedRequest sign(const Request& request, const Bucket& bucket, const SigningKeys& keys, WallMs now_ms) {
  std::string path = bucket.path, query;
  if (path.empty() || !request.key.empty()) path += "/" + uri_encode(request.key, "-._~/");
  for (const auto& [name, value] : request.query)
    query += fmt::format("{}{}={}", query.empty() ? "" : "&", name, uri_encode(value));

  const std::string time = signing_timestamp(now_ms), date = time.substr(0, time.find('T'));
  const std::string payload =
      request.headers.contains("content-md5") ? "UNSIGNED-PAYLOAD" : sha256_in_hex(request.body);
  auto headers = request.headers;
  headers.insert({{"host", bucket.authority}, {"x-amz-content-sha256", payload}, {"x-amz-date", time}});
  if (!keys.session_token.empty()) headers.emplace("x-amz-security-token", keys.session_token);

  SignedRequest result{query.empty() ? path : path + "?" + query, {}};
  std::string lines, names;
  for (const auto& [name, value] : headers) {
    lines += fmt::format("{}:{}\n", name, value);
    names.append(names.empty() ? "" : ";").append(name);
    result.headers.push_back({name == "host" ? "Host" : name, value});
  }
  const std::string canonical =
      fmt::format("{}\n{}\n{}\n{}\n{}\n{}", request.method, path, query, lines, names, payload);
  const std::string scope = fmt::format("{}/{}/s3/aws4_request", date, bucket.region);
  Sha256 key = hmac_sha256(as_bytes(fmt::format("AWS4{}", keys.secret)), date);
  for (const char* part : {bucket.region.c_str(), "s3", "aws4_request"}) key = hmac_sha256(key, part);
  const Sha256 signature =
      hmac_sha256(key, fmt::format("AWS4-HMAC-SHA256\n{}\n{}\n{}", time, scope, sha256_in_hex(canonical)));
  result.headers.push_back(
      {"Authorization", fmt::format("AWS4-HMAC-SHA256 Credential={}/{}, SignedHeaders={}, Signature={}",
                                    keys.id, scope, names, in_hex(signature))});
  return result;
}

ContentMd5::ContentMd5()
    : context_(EVP_MD_CTX_new(), EVP_MD_CTX_free),
      works_(context_ && EVP_DigestInit(context_.get(), EVP_md5()) == 1) {}

void ContentMd5::add(Bytes bytes) {
  works_ = works_ && EVP_DigestUpdate(context_.get(), bytes.data(), bytes.size()) == 1;
}

std::optional<std::string> ContentMd5::finish() {
  std::array<uint8_t, 16> digest{};
  if (!works_ || EVP_DigestFinal(context_.get(), digest.data(), nullptr) != 1) return std::nullopt;
  return absl::Base64Escape(std::string(as_text(digest)));
}

}  // namespace moldau::s3

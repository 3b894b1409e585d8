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

std::string query_text(const std::map<std::string, std::string>& query) {
  std::string text;
  for (const auto& [name, value] : query)
    text += fmt::format("{}{}={}", text.empty() ? "" : "&", name, uri_encode(value));
  return text;
}

std::string scope_of(const std::string& time, std::string_view region, std::string_view service) {
  return fmt::format("{}/{}/{}/aws4_request", time.substr(0, time.find('T')), region, service);
}

std::string signature_of(std::string_view canonical, const std::string& time, std::string_view region,
                         std::string_view service, std::string_view secret) {
  Sha256 key = hmac_sha256(as_bytes(fmt::format("AWS4{}", secret)), time.substr(0, time.find('T')));
  for (const std::string_view part : {region, service, std::string_view("aws4_request")})
    key = hmac_sha256(key, part);
  return in_hex(hmac_sha256(key, fmt::format("AWS4-HMAC-SHA256\n{}\n{}\n{}", time,
                                             scope_of(time, region, service), sha256_in_hex(canonical))));
}

}  // namespace

std::string presign(Presigning request, const SigningKeys& keys, WallMs now_ms) {
  const std::string time = signing_timestamp(now_ms);
  request.query.insert(
      {{"X-Amz-Algorithm", "AWS4-HMAC-SHA256"},
       {"X-Amz-Credential", fmt::format("{}/{}", keys.id, scope_of(time, request.region, request.service))},
       {"X-Amz-Date", time},
       {"X-Amz-Expires", std::to_string(to_ms(request.lifetime) / 1000)},
       {"X-Amz-SignedHeaders", "host"}});
  if (!keys.session_token.empty()) request.query.emplace("X-Amz-Security-Token", keys.session_token);
  const std::string query = query_text(request.query);
  const std::string canonical =
      fmt::format("GET\n/\n{}\nhost:{}\n\nhost\n{}", query, request.host, sha256_in_hex(""));
  return fmt::format("/?{}&X-Amz-Signature={}", query,
                     signature_of(canonical, time, request.region, request.service, keys.secret));
}

SignedRequest sign(const Request& request, const Bucket& bucket, const SigningKeys& keys, WallMs now_ms) {
  std::string path = bucket.path;
  if (path.empty() || !request.key.empty()) path += "/" + uri_encode(request.key, "-._~/");
  const std::string query = query_text(request.query), time = signing_timestamp(now_ms);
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
  result.headers.push_back(
      {"Authorization", fmt::format("AWS4-HMAC-SHA256 Credential={}/{}, SignedHeaders={}, Signature={}",
                                    keys.id, scope_of(time, bucket.region, "s3"), names,
                                    signature_of(canonical, time, bucket.region, "s3", keys.secret))});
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

#include "object_store/s3/driver/s3_failure.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "object_store/s3/xml.h"

namespace moldau::object_store {
namespace {

struct FailureRule {
  std::string_view code;
  StoreError::Cause cause;
  bool is_transient = false;
};

FailureRule failure_rule(int status, std::string_view code) {
  using enum StoreError::Cause;
  static constexpr auto kRules = std::to_array<FailureRule>({
      {"NoSuchKey", kNotFound},
      {"NoSuchBucket", kNoBucket},
      {"InvalidAccessKeyId", kCredentials},
      {"SignatureDoesNotMatch", kCredentials},
      {"InvalidToken", kCredentials},
      {"InvalidTokenId", kCredentials},
      {"ExpiredToken", kCredentials, true},
      {"TokenRefreshRequired", kCredentials, true},
      {"AccessDenied", kPermission},
      {"AuthorizationHeaderMalformed", kRegion},
      {"IllegalLocationConstraintException", kRegion},
      {"InvalidRegion", kRegion},
      {"PermanentRedirect", kRegion},
      {"TemporaryRedirect", kRegion},
      {"RequestTimeTooSkewed", kClock},
      {"RequestTimeout", kTimeout, true},
      {"BadDigest", kUnavailable, true},
      {"IncompleteBody", kUnavailable, true},
      {"InternalError", kUnavailable, true},
      {"OperationAborted", kUnavailable, true},
      {"ServiceUnavailable", kUnavailable, true},
      {"SlowDown", kUnavailable, true},
      {"QuotaExceeded", kNoSpace},
      {"XMinioAdminBucketQuotaExceeded", kNoSpace},
  });
  if (const auto* rule = std::ranges::find(kRules, code, &FailureRule::code); rule != kRules.end())
    return *rule;
  switch (status) {
    case 401: return {code, kCredentials};
    case 403: return {code, kPermission};
    case 405:
    case 413:
    case 501: return {code, kRejected};
    case 408: return {code, kTimeout, true};
    case 429:
    case 500:
    case 502:
    case 503:
    case 504: return {code, kUnavailable, true};
    case 507: return {code, kNoSpace};
    default: return {code, code.empty() ? kBadResponse : kRejected, code.empty() && status / 100 == 2};
  }
}

}  // namespace

S3Failure classify_failure(const http::ClientError& error) {
  using Kind = http::ClientError::Kind;
  using enum StoreError::Cause;
  switch (error.kind) {
    case Kind::kConnect:
      return {
          {error.is_tls_failure ? kCertificate : kUnreachable, error.message}, !error.is_tls_failure, false};
    case Kind::kTimeout: return {{kTimeout, error.message}, true};
    case Kind::kSpeaksTls: return {{kBadResponse, "the server uses TLS, so its URL must begin with https"}};
    case Kind::kNotHttp:
    case Kind::kTooLarge: return {{kBadResponse, error.message}};
    default: return {{kUnreachable, error.message}, true};
  }
}

S3Failure classify_failure(const http::Response& response, std::string_view region) {
  const std::string code = s3::xml_text(response.body, "Error/Code");
  FailureRule rule = failure_rule(response.status, code);
  std::string actual(response.header("x-amz-bucket-region").value_or(""));
  if (actual.empty()) actual = s3::xml_text(response.body, "Error/Region");
  const bool is_elsewhere = !actual.empty() && actual != region;
  if (is_elsewhere && response.status / 100 == 3) rule.cause = StoreError::Cause::kRegion;
  std::string message = fmt::format("status {}, ", response.status);
  if (code.empty())
    message += "without a valid S3 response";
  else
    message += fmt::format("{}: {}", code, s3::xml_text(response.body, "Error/Message"));
  if (is_elsewhere && rule.cause == StoreError::Cause::kRegion)
    message += fmt::format(" (the bucket is in {}, not in {})", actual, region);
  const bool is_throttling = code == "SlowDown" || response.status == 429;
  return {{rule.cause, message},
          rule.is_transient,
          response.status / 100 != 4 && !is_throttling,
          code,
          is_throttling};
}

}  // namespace moldau::object_store

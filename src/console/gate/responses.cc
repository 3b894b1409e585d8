#include "console/gate/responses.h"

#include "base/json/json.h"

namespace moldau::console {

int http_status(ErrorCode code) {
  using enum ErrorCode;
  switch (code) {
    case kSaslAuthenticationFailed: return 401;
    case kTopicAuthorizationFailed:
    case kGroupAuthorizationFailed:
    case kClusterAuthorizationFailed:
    case kTransactionalIdAuthorizationFailed:
    case kDelegationTokenAuthorizationFailed:
    case kPolicyViolation: return 403;
    case kUnknownTopicOrPartition:
    case kUnknownTopicId:
    case kGroupIdNotFound:
    case kTransactionalIdNotFound:
    case kResourceNotFound: return 404;
    case kTopicAlreadyExists:
    case kTopicDeletionDisabled:
    case kReassignmentInProgress:
    case kNoReassignmentInProgress:
    case kNonEmptyGroup:
    case kGroupSubscribedToTopic:
    case kUnknownMemberId:
    case kIllegalGeneration:
    case kRebalanceInProgress:
    case kStaleMemberEpoch:
    case kFencedMemberEpoch:
    case kDuplicateResource:
    case kOperationNotAttempted:
    case kInvalidTxnState: return 409;
    case kMessageTooLarge:
    case kRecordListTooLarge: return 413;
    case kThrottlingQuotaExceeded: return 429;
    case kUnknownServerError:
    case kIllegalSaslState: return 500;
    case kUnsupportedVersion:
    case kUnsupportedSaslMechanism:
    case kUnsupportedCompressionType: return 501;
    case kBrokerNotAvailable:
    case kListenerNotFound: return 503;
    default: return is_retriable(code) ? 503 : 400;
  }
}

http::Response api_response(std::string json) {
  return with_protection({200, "application/json", std::move(json), {{"Cache-Control", "no-store"}}});
}

http::Response api_error(const Error& error) {
  return api_error(http_status(error.code), error);
}

http::Response api_error(int status, const Error& error) {
  const std::string_view name = error_name(error.code);
  const std::string_view message = error.message.empty() ? name : std::string_view(error.message);
  http::Response response = api_response(json::serialize(json::Object{{"error", message}, {"code", name}}));
  response.status = status;
  if (status == 401) response.headers.push_back({"WWW-Authenticate", "Bearer"});
  return response;
}

http::Response page_error(const Error& error) {
  return with_protection({http_status(error.code),
                          "text/plain; charset=utf-8",
                          error.message + "\n",
                          {{"Cache-Control", "no-store"}}});
}

http::Response with_protection(http::Response response) {
  response.headers.push_back(
      {"Content-Security-Policy",
       "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; "
       "connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"});
  response.headers.push_back({"X-Content-Type-Options", "nosniff"});
  response.headers.push_back({"Referrer-Policy", "same-origin"});
  response.headers.push_back({"Cross-Origin-Resource-Policy", "same-origin"});
  return response;
}

}  // namespace moldau::console

#include "api/security/describe_scram.h"

#include <map>

#include "api/access.h"
#include "api/services.h"
#include "base/arena.h"
#include "protocol/messages/describe_user_scram_credentials.h"
#include "security/sasl/scram_keys.h"

namespace moldau::api {
namespace {

void compare_passwords(const protocol::DescribeUserScramCredentialsRequest& request,
                       const SecurityImage& security,
                       protocol::DescribeUserScramCredentialsResponse& response) {
  if (!request.users) return;
  std::map<std::string_view, std::vector<Bytes>> keys;
  for (const auto& user : *request.users)
    for (const auto& candidate : user.candidates) keys[user.name].push_back(candidate.stored_key);
  for (auto& result : response.results) {
    for (auto& info : result.credential_infos) {
      const StoredScramCredential& stored = *security.scram_credential(info.mechanism, result.user);
      info.salt = as_bytes(stored.salt);
      info.has_stored_key = std::ranges::any_of(
          keys[result.user], [&](Bytes key) { return sasl::secrets_equal(as_text(key), stored.stored_key); });
    }
  }
}

}  // namespace

void handle_describe_user_scram_credentials(Services& services, Call call) {
  const auto request = call.decode<protocol::DescribeUserScramCredentialsRequest>();
  if (!request) return;
  // A comparison tests a guess without the delay and the audit line of a failed login.
  if (request->compares_passwords &&
      !require(services, call, AclOperation::kAlter, ResourceType::kCluster, kClusterResource))
    return;
  protocol::DescribeUserScramCredentialsResponse response;
  Arena messages;
  std::map<std::string_view, int> times;
  if (request->users)
    for (const auto& user : *request->users) ++times[user.name];
  const SecurityImage& security = services.image(call.lane()).security();
  if (times.empty())
    security.scram_credentials.for_each(
        [&](const ScramKey& key, const StoredScramCredential&) { times[key.first] = 1; });
  for (const auto& [user, count] : times) {
    auto& result = response.results.emplace_back();
    const bool once = count == 1;
    result.user = user;
    for (const int8_t mechanism : {kScramSha256, kScramSha512})
      if (const StoredScramCredential* credential =
              once ? security.scram_credential(mechanism, user) : nullptr)
        result.credential_infos.push_back({mechanism, credential->iterations});
    if (!result.credential_infos.empty()) continue;
    result.error_code =
        static_cast<int16_t>(once ? ErrorCode::kResourceNotFound : ErrorCode::kDuplicateResource);
    result.error_message = messages.keep(
        (once ? "No SCRAM credentials exist for user " : "The request names this user more than once: ") +
        std::string(user));
  }
  if (request->compares_passwords) compare_passwords(*request, security, response);
  call.reply(response);
}

}  // namespace moldau::api

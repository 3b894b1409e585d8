#include "api/security/describe_scram.h"

#include <map>

#include "api/services.h"
#include "base/arena.h"
#include "protocol/messages/describe_user_scram_credentials.h"

namespace moldau::api {

void handle_describe_user_scram_credentials(Services& services, Call call) {
  const auto request = call.decode<protocol::DescribeUserScramCredentialsRequest>();
  if (!request) return;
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
  call.reply(response);
}

}  // namespace moldau::api

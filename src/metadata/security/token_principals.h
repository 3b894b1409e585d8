// The principals of delegation tokens. Records have them as "User:alice"; requests and responses have the type and the name apart.
#pragma once
#include <string>
#include <string_view>
#include <tuple>
#include <utility>

#include "protocol/messages/create_delegation_token.h"

namespace moldau {

inline std::string join_principal(std::string_view type, std::string_view name) {
  return std::string(type).append(":").append(name);
}

// The type and the name, which may contain colons.
inline std::pair<std::string_view, std::string_view> split_principal(std::string_view principal) {
  const size_t colon = principal.find(':');
  if (colon == std::string_view::npos) return {{}, principal};
  return {principal.substr(0, colon), principal.substr(colon + 1)};
}

// The requester, unless the request names another owner (KIP-373).
inline std::string requested_owner(const protocol::CreateDelegationTokenRequest& request,
                                   const std::string& requester) {
  if (request.owner_principal_name.value_or("").empty()) return requester;
  return join_principal(request.owner_principal_type.value_or(""), *request.owner_principal_name);
}

// For a CreateDelegationToken response or a described token, which then points into the two texts.
template <class Token>
void set_token_principals(Token& token, std::string_view owner, std::string_view requester) {
  std::tie(token.principal_type, token.principal_name) = split_principal(owner);
  std::tie(token.token_requester_principal_type, token.token_requester_principal_name) =
      split_principal(requester);
}

}  // namespace moldau

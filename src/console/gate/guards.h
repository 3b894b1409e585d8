// Guards: what the console concludes from a request's headers and the client's address.
//
// They keep other web sites from using a visitor's browser against the console. They are no authentication: a program can send
// any header. Only the client's address cannot be forged.
#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "http/http.h"

namespace moldau::console {

struct GuardOptions {
  std::vector<std::string> hosts;  // besides localhost and IP addresses
  bool is_https = false;
  bool allow_remote = false;  // moldau.console.allow.remote
  std::string token = {};     // for a console without a login; empty: none
};

// Against DNS rebinding, in which another site points its own name at this node. Error: POLICY_VIOLATION.
Status check_host(const http::RequestHead& head, const GuardOptions& options);
// Against cross-site requests. Error: POLICY_VIOLATION.
Status check_origin(const http::RequestHead& head, const GuardOptions& options);
// A page of another site cannot send this type without the server's consent.
bool has_json_type(const http::RequestHead& head);

// These say why the client may not go on. Nothing: it may.
// Whether its password would cross a network unencrypted. This protects the user, and grants nothing.
std::optional<std::string> login_restriction(const http::RequestHead& head, std::string_view peer,
                                             const GuardOptions& options);
// For the restricted operations of a console without a login.
std::optional<std::string> token_restriction(bool has_token, const GuardOptions& options);

std::string_view bearer_token(const http::RequestHead& head);  // empty if there is none
bool accepts_gzip(const http::RequestHead& head);

}  // namespace moldau::console

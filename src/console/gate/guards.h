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
};

// Against DNS rebinding, in which another site points its own name at this node. Error: POLICY_VIOLATION.
Status check_host(const http::RequestHead& head, const GuardOptions& options);
// Against cross-site requests. Error: POLICY_VIOLATION.
Status check_origin(const http::RequestHead& head, const GuardOptions& options);
// A page of another site cannot send this type without the server's consent.
bool has_json_type(const http::RequestHead& head);

// Whether the client is on this machine, and not a proxy for other machines.
bool is_local(const http::RequestHead& head, std::string_view peer);
// Why the client may not log in if `needs_login`, and otherwise why it may not use restricted operations. Nothing: it may.
std::optional<std::string> restriction(bool is_local_client, bool needs_login, const GuardOptions& options);

std::string_view bearer_token(const http::RequestHead& head);  // empty if there is none
bool accepts_gzip(const http::RequestHead& head);

}  // namespace moldau::console

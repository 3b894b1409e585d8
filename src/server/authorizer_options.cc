#include "server/authorizer_options.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <ranges>

#include "base/quote.h"
#include "config/value.h"

namespace moldau::server {
namespace {

constexpr std::string_view kAuthorizerKey = "authorizer.class.name";
constexpr std::string_view kStandardAuthorizer = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
constexpr std::string_view kSuperUsersKey = "super.users";
constexpr std::string_view kAllowEveryoneKey = "allow.everyone.if.no.acl.found";
constexpr std::string_view kEarlyStartKey = "early.start.listeners";

api::Authorization::Options read_authorizer_options(const NodeOptions& options) {
  api::Authorization::Options out;
  out.rules.allow_if_no_acl = options.boolean(kAllowEveryoneKey);
  // Semicolons separate them, because distinguished names have commas.
  const std::string users = options.text(kSuperUsersKey);
  for (const auto entry : std::views::split(users, ';')) {
    const std::string_view user = config::trim(std::string_view(entry.begin(), entry.end()));
    if (!user.empty()) out.rules.super_users.emplace(user);
  }
  if (!options.is_set(kEarlyStartKey)) {
    out.early_start_listeners.insert(options.controller_listener_names.begin(),
                                     options.controller_listener_names.end());
    return out;
  }
  const std::string listeners = options.text(kEarlyStartKey);
  for (const std::string_view entry : config::split_list(listeners)) {
    std::string name(entry);
    std::ranges::transform(name, name.begin(),
                           [](unsigned char c) { return static_cast<char>(std::toupper(c)); });
    if (!name.empty()) out.early_start_listeners.insert(std::move(name));
  }
  return out;
}

}  // namespace

Status check_authorizer_class(std::string_view key, std::string_view value) {
  if (key != kAuthorizerKey || value.empty() || value == kStandardAuthorizer) return {};
  return invalid_config(fmt::format("{}={}: Moldau cannot load Java classes. Use {}, which it implements.",
                                    key, value, kStandardAuthorizer));
}

Status check_authorizer(NodeOptions& options) {
  if (options.text(kAuthorizerKey).empty()) {
    for (const std::string_view key : {kSuperUsersKey, kAllowEveryoneKey}) {
      if (options.is_set(key))
        options.warnings.push_back(
            fmt::format("{} has no effect without {}: every request is allowed", key, kAuthorizerKey));
    }
    return {};
  }
  const api::Authorization::Options read = read_authorizer_options(options);
  for (const std::string& user : read.rules.super_users) {
    if (!user.contains(':'))
      return invalid_config(fmt::format(
          "{} has {}, which is not a principal. Write each as User:NAME, with semicolons between them.",
          kSuperUsersKey, quote(user)));
  }
  const auto& controllers = options.controller_listener_names;
  for (const std::string& name : read.early_start_listeners) {
    if (std::ranges::find(options.listeners, name, &Listener::name) == options.listeners.end() &&
        std::ranges::find(controllers, name) == controllers.end())
      return invalid_config(
          fmt::format("{} has {}, which is neither in listeners nor in controller.listener.names.",
                      kEarlyStartKey, quote(name)));
  }
  if (!options.is_controller || options.is_only_voter() || controllers.empty()) return {};
  if (read.rules.super_users.empty())
    options.warnings.push_back(fmt::format(
        "{} is empty: several controllers can elect a leader only if their principals are super users",
        kSuperUsersKey));
  if (!read.early_start_listeners.contains(controllers.front()))
    options.warnings.push_back(
        fmt::format("{} lacks {}: several controllers can elect a leader only if that listener starts early",
                    kEarlyStartKey, controllers.front()));
  return {};
}

std::unique_ptr<api::Authorization> make_authorization(io::Runtime& runtime, const NodeOptions& options) {
  if (options.text(kAuthorizerKey).empty()) return nullptr;
  return std::make_unique<api::Authorization>(runtime, read_authorizer_options(options));
}

}  // namespace moldau::server

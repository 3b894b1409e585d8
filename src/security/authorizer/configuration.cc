#include "security/authorizer/configuration.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>

#include "base/ascii.h"
#include "base/quote.h"
#include "config/value.h"

namespace moldau::authorizer {
namespace {

constexpr std::string_view kAuthorizerKey = "authorizer.class.name";
constexpr std::string_view kStandardAuthorizer = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
constexpr std::string_view kSuperUsersKey = "super.users";
constexpr std::string_view kAllowEveryoneKey = "allow.everyone.if.no.acl.found";
constexpr std::string_view kEarlyStartKey = "early.start.listeners";

std::string_view value_of(const config::Properties& given, std::string_view key) {
  const auto found = given.find(key);
  return found == given.end() ? std::string_view() : found->second;
}

}  // namespace

Status check_class(std::string_view key, std::string_view value) {
  if (key != kAuthorizerKey || value.empty() || value == kStandardAuthorizer) return {};
  return invalid_config(fmt::format("{}={}: Moldau cannot load Java classes. Use {}, which it implements.",
                                    key, value, kStandardAuthorizer));
}

std::optional<Configuration> read_configuration(const config::Properties& given,
                                                const std::vector<std::string>& controller_listeners) {
  if (value_of(given, kAuthorizerKey).empty()) return std::nullopt;
  Configuration out;
  out.rules.allow_if_no_acl = config::parse_boolean(value_of(given, kAllowEveryoneKey)).value_or(false);
  // Semicolons separate them, because distinguished names have commas.
  for (const auto entry : std::views::split(value_of(given, kSuperUsersKey), ';')) {
    const std::string_view user = config::trim(std::string_view(entry.begin(), entry.end()));
    if (!user.empty()) out.rules.super_users.emplace(user);
  }
  if (!given.contains(kEarlyStartKey))
    out.early_start_listeners.insert(controller_listeners.begin(), controller_listeners.end());
  for (const std::string_view name : config::split_list(value_of(given, kEarlyStartKey)))
    if (!name.empty()) out.early_start_listeners.insert(upper_case(name));
  return out;
}

Status check_configuration(const config::Properties& given, const NodeListeners& node,
                           std::vector<std::string>& warnings) {
  const std::optional<Configuration> read = read_configuration(given, node.of_controllers);
  if (!read) {
    for (const std::string_view key : {kSuperUsersKey, kAllowEveryoneKey}) {
      if (given.contains(key))
        warnings.push_back(
            fmt::format("{} has no effect without {}: every request is allowed", key, kAuthorizerKey));
    }
    return {};
  }
  for (const std::string& user : read->rules.super_users) {
    if (!user.contains(':'))
      return invalid_config(fmt::format(
          "{} has {}, which is not a principal. Write each as User:NAME, with semicolons between them.",
          kSuperUsersKey, quote(user)));
    if (!user.starts_with("User:"))
      warnings.push_back(fmt::format(
          "{} has {}, which matches nobody: a principal starts with User:", kSuperUsersKey, quote(user)));
    else if (upper_case(user).contains(",USER:") || upper_case(user).contains(" USER:"))
      warnings.push_back(fmt::format("{} has {} as one principal: separate principals with semicolons",
                                     kSuperUsersKey, quote(user)));
  }
  for (const std::string& name : read->early_start_listeners) {
    if (std::ranges::count(node.bound, name) + std::ranges::count(node.of_controllers, name) == 0)
      return invalid_config(
          fmt::format("{} has {}, which is neither in listeners nor in controller.listener.names.",
                      kEarlyStartKey, quote(name)));
  }
  if (!node.is_one_of_several_voters || node.of_controllers.empty()) return {};
  if (read->rules.super_users.empty())
    warnings.push_back(fmt::format(
        "{} is empty: several controllers can elect a leader only if their principals are super users",
        kSuperUsersKey));
  if (!read->early_start_listeners.contains(node.of_controllers.front()))
    warnings.push_back(
        fmt::format("{} lacks {}: several controllers can elect a leader only if that listener starts early",
                    kEarlyStartKey, node.of_controllers.front()));
  return {};
}

}  // namespace moldau::authorizer

#include "operations/access/unmatched.h"

#include <absl/strings/str_replace.h>
#include <fmt/format.h>

#include <algorithm>

#include "base/ascii.h"
#include "base/quote.h"
#include "metadata/security/acl_filter.h"
#include "metadata/topic_names.h"
#include "security/authorizer/host_pattern.h"

namespace moldau::client {
namespace {

constexpr std::string_view kUserPrefix = "User:";

// What copying, quoting or a template leaves in a text. Empty: nothing.
std::string_view stray_characters(std::string_view text) {
  if (text.contains('\n') || text.contains('\r')) return "contains a line break";
  if (escape_controls(text) != text || text.contains("\u00a0")) return "contains an invisible character";
  if (text.starts_with(' ') || text.ends_with(' ')) return "begins or ends with a space";
  for (const auto& [open, close] :
       {std::pair("\"", "\""), {"'", "'"}, {"\u201c", "\u201d"}, {"\u2018", "\u2019"}})
    if (text.size() > 1 && text.starts_with(open) && text.ends_with(close)) return "includes its quotes";
  if ((text.contains("${") && text.contains('}')) || (text.contains("{{") && text.contains("}}")))
    return "contains a variable that was not expanded";
  return {};
}

// Of a name that is compared whole.
std::string_view slip_in_name(std::string_view name) {
  if (const std::string_view stray = stray_characters(name); !stray.empty()) return stray;
  if (name.contains('*')) return "contains *, which is no wildcard here";
  if (name.contains(',') || name.contains(';')) return "is one name, not a list";
  return {};
}

// A certificate's subject has commas, and may name a wildcard host.
std::string_view slip_in_user(std::string_view name) {
  if (name.empty()) return "has no name";
  if (name.contains(kUserPrefix) || lower_case(name).starts_with("user:")) return "has User: inside the name";
  if (!name.contains('=')) return slip_in_name(name);
  const std::string subject =
      absl::StrReplaceAll(std::string(name), {{"\\,", "_"}, {"\\;", "_"}, {"=*.", "=_"}});
  if (subject.starts_with('/') || subject.contains(", ") || subject.contains(" = "))
    return "is not spelled like a certificate's subject, as in CN=alice,O=Example";
  return slip_in_name(absl::StrReplaceAll(subject, {{",", "_"}}));
}

void add_slip(MatchWarnings& warnings, std::string_view noun, std::string_view name, std::string_view slip) {
  if (!slip.empty())
    warnings.push_back(fmt::format("the {} {} probably matches nothing: it {}", noun, quote(name), slip));
}

void check_acl_resource(MatchWarnings& warnings, const StandardAcl& acl) {
  const std::string& name = acl.resource_name;
  const bool is_prefix = acl.pattern_type == kAclPatternPrefixed;
  if (name == "*" && !is_prefix) return;
  const std::string_view type = acl_name(AclField::kResourceType, acl.resource_type);
  const std::string noun = absl::StrReplaceAll(lower_case(type), {{"_", " "}});
  if (type == "USER")
    add_slip(warnings, noun, name, slip_in_user(std::string_view(name).substr(name.find(':') + 1)));
  else if (name.ends_with('*'))
    add_slip(warnings, noun, name,
             "ends with *. For a prefix, leave out the * and use the pattern type prefixed");
  else if (const std::string_view slip = slip_in_name(name); !slip.empty() || type != "TOPIC")
    add_slip(warnings, noun, name, slip);
  else if (!can_match_topics(name, is_prefix))
    add_slip(warnings, noun, name, "is not a valid topic name");
}

// Brokers resolve the name of an IP quota.
bool may_be_host_name(std::string_view name) {
  return !name.contains(':') && name.find_first_not_of("0123456789.-") != std::string_view::npos;
}

bool means_all_others(std::string_view name) {
  return equal_ignoring_case(name, "default") || name == "<default>" || name == "*";
}

}  // namespace

MatchWarnings acl_warnings(const StandardAcl& acl) {
  MatchWarnings warnings;
  if (!acl.principal.starts_with(kUserPrefix))
    warnings.push_back(
        fmt::format("the principal {} matches no client of Moldau: write User:NAME", acl.principal));
  else if (acl.principal != "User:*")
    add_slip(warnings, "principal", acl.principal,
             slip_in_user(std::string_view(acl.principal).substr(kUserPrefix.size())));
  if (const std::string host = matching_host(acl.host); host != acl.host)
    warnings.push_back(fmt::format("the host {} matches no client: write {}", acl.host, host));
  else if (!authorizer::HostPattern(host).is_valid())
    warnings.push_back(fmt::format(
        "the host {} matches no client: write *, a CIDR block such as 10.0.0.0/24, or one full IP address",
        host));
  check_acl_resource(warnings, acl);
  return warnings;
}

MatchWarnings quota_warnings(const QuotaEntity& entity) {
  MatchWarnings warnings;
  for (const auto& [type, name] : entity) {
    if (!name) continue;
    if (means_all_others(*name))
      add_slip(warnings, type, *name,
               fmt::format("is only a name. For all others, use --default-{}, or <default> in a file", type));
    else if (type == kQuotaUser)
      std::ranges::move(user_name_warnings(*name), std::back_inserter(warnings));
    else if (type == kQuotaClientId)
      add_slip(warnings, type, *name, slip_in_name(*name));
    else if (authorizer::Address::parse(*name).bits == 0 && !may_be_host_name(*name))
      add_slip(warnings, type, *name, "is not one IP address");
  }
  return warnings;
}

MatchWarnings user_name_warnings(std::string_view name) {
  if (name.starts_with(kUserPrefix))
    return {"User: becomes part of the user's name. Only ACLs and super.users take that prefix"};
  MatchWarnings warnings;
  add_slip(warnings, "user", name, slip_in_user(name));
  return warnings;
}

MatchWarnings group_name_warnings(std::string_view name) {
  MatchWarnings warnings;
  add_slip(warnings, "group", name,
           means_all_others(name)
               ? "is only a name. The brokers' configuration has the defaults of all groups"
               : slip_in_name(name));
  return warnings;
}

MatchWarnings password_warnings(std::string_view password) {
  const std::string_view stray = stray_characters(password);
  if (stray.empty()) return {};
  return {fmt::format("the password {}. Clients must send it exactly so", stray)};
}

bool can_match_topics(std::string_view name, bool is_prefix) {
  if (name == "*") return !is_prefix;
  // The schema registry authorizes a Protobuf import, such as shop/money.proto, as a topic of that name.
  std::string plain(name);
  std::ranges::replace(plain, '/', '-');
  return is_legal_topic_name(plain) || (is_prefix && is_legal_topic_name(plain + "a"));
}

std::string matching_host(std::string_view host) {
  const authorizer::Address address = authorizer::Address::parse(host);
  if (!host.contains(':') || address.bits == 0 || authorizer::HostPattern(host).is_valid())
    return std::string(host);
  const auto& bytes = address.bytes;
  if (address.bits == 32) return fmt::to_string(fmt::join(bytes.begin(), bytes.begin() + 4, "."));
  std::vector<int> groups;
  for (size_t i = 0; i < bytes.size(); i += 2) groups.push_back((bytes.at(i) << 8) | bytes.at(i + 1));
  return fmt::format("{:x}", fmt::join(groups, ":"));
}

}  // namespace moldau::client

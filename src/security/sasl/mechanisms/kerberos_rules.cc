#include "security/sasl/mechanisms/kerberos_rules.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/ascii.h"
#include "base/java_regex.h"
#include "base/quote.h"
#include "config/value.h"
#include "security/sasl/mechanism.h"
#include "security/sasl/mechanisms/text.h"

namespace moldau::sasl {

struct KerberosRules::Rule {
  size_t components = 0;  // 0 in DEFAULT
  std::string format;
  std::unique_ptr<RE2> match, from;  // null if the rule has none
  std::string to;                    // in RE2's syntax
  bool repeat = false;
  char letter_case = 0;  // 'L' or 'U'
};

namespace {

constexpr size_t kMaxPrincipalBytes = 1024;

bool is_decimal_digit(char c) {
  return c >= '0' && c <= '9';
}

bool take_prefix(std::string_view& text, std::string_view prefix) {
  if (!text.starts_with(prefix)) return false;
  text.remove_prefix(prefix.size());
  return true;
}

// Removes the text up to `end` and that character.
Result<std::string_view> take_until(std::string_view& text, char end) {
  const auto parts = split(text, end, 2);
  if (parts.size() != 2) return invalid_config(fmt::format("a '{}' is missing", end));
  text = parts[1];
  return parts[0];
}

Result<std::unique_ptr<RE2>> compile_expression(std::string_view pattern) {
  RE2::Options options;
  options.set_log_errors(false);
  options.set_max_mem(1 << 20);
  auto expression = std::make_unique<RE2>(to_re2_syntax(pattern), options);
  if (!expression->ok()) return invalid_config("RE2 refuses the expression: " + quote(expression->error()));
  return expression;
}

// From Java's syntax, where $1 is a group and a backslash escapes the next character.
Result<std::string> to_rewrite(std::string_view replacement, const RE2& from) {
  std::string rewrite;
  for (size_t i = 0; i < replacement.size(); ++i) {
    const char c = replacement[i];
    if (c != '\\' && c != '$') {
      rewrite += c;
      continue;
    }
    ++i;
    if (i == replacement.size() || (c == '$' && !is_decimal_digit(replacement[i])))
      return invalid_config("the replacement has an incomplete escape or group number");
    if (c == '$' || replacement[i] == '\\') rewrite += '\\';
    rewrite += replacement[i];
  }
  std::string error;
  if (!from.CheckRewriteString(rewrite, &error))
    return invalid_config("the replacement names a group that the expression lacks");
  return rewrite;
}

// `parts` are the realm and the components.
Result<std::string> expand_format(std::string_view format, const std::vector<std::string_view>& parts) {
  std::string out;
  for (size_t i = 0; i < format.size(); ++i) {
    if (format[i] != '$') {
      out += format[i];
      continue;
    }
    const size_t end = std::min(format.find_first_not_of("0123456789", i + 1), format.size());
    const auto index = config::parse_integer(format.substr(i + 1, end - i - 1));
    if (!index || static_cast<size_t>(*index) >= parts.size())
      return invalid_config("the format names a component that the principal lacks");
    out += parts[static_cast<size_t>(*index)];
    i = end - 1;
  }
  return out;
}

Result<KerberosRules::Rule> parse_rule(std::string_view text) {
  KerberosRules::Rule rule;
  if (text == "DEFAULT") return rule;
  if (!take_prefix(text, "RULE:[")) return invalid_config("a rule is DEFAULT or begins with RULE:[");
  TRY_ASSIGN(const std::string_view count, take_until(text, ':'));
  const int64_t components = config::parse_integer(count).value_or(0);
  if (components < 1 || components > 9) return invalid_config("the number of components is not 1 to 9");
  rule.components = static_cast<size_t>(components);
  TRY_ASSIGN(rule.format, take_until(text, ']'));
  TRY(expand_format(rule.format, std::vector<std::string_view>(rule.components + 1)));
  if (take_prefix(text, "(")) {
    TRY_ASSIGN(const std::string_view match, take_until(text, ')'));
    TRY_ASSIGN(rule.match, compile_expression(match));
  }
  if (take_prefix(text, "s/")) {
    TRY_ASSIGN(const std::string_view from, take_until(text, '/'));
    TRY_ASSIGN(const std::string_view to, take_until(text, '/'));
    TRY_ASSIGN(rule.from, compile_expression(from));
    TRY_ASSIGN(rule.to, to_rewrite(to, *rule.from));
    rule.repeat = take_prefix(text, "g");
  }
  take_prefix(text, "/");
  if (text == "L" || text == "U")
    rule.letter_case = text.front();
  else if (!text.empty())
    return invalid_config("it ends with the unexpected text " + quote(text));
  return rule;
}

std::optional<std::string> apply_rule(const KerberosRules::Rule& rule,
                                      const std::vector<std::string_view>& parts,
                                      std::string_view default_realm) {
  if (rule.components == 0)
    return parts[0] == default_realm ? std::optional(std::string(parts[1])) : std::nullopt;
  if (rule.components + 1 != parts.size()) return std::nullopt;
  std::string name = *expand_format(rule.format, parts);
  if (rule.match && !RE2::FullMatch(name, *rule.match)) return std::nullopt;
  if (rule.from && rule.repeat) RE2::GlobalReplace(&name, *rule.from, rule.to);
  if (rule.from && !rule.repeat) RE2::Replace(&name, *rule.from, rule.to);
  if (rule.letter_case == 'L') return lower_case(name);
  if (rule.letter_case == 'U') return upper_case(name);
  return name;
}

}  // namespace

Result<KerberosRules> KerberosRules::parse(std::string_view list) {
  KerberosRules rules;
  for (const std::string_view text : config::split_list(list)) {
    auto rule = parse_rule(text);
    if (!rule) {
      return invalid_config(fmt::format("sasl.kerberos.principal.to.local.rules has the invalid rule {}: {}.",
                                        quote(text), rule.error().message));
    }
    rules.rules_.push_back(std::make_shared<const Rule>(*std::move(rule)));
  }
  return rules;
}

Result<std::string> KerberosRules::user_of(std::string_view principal, std::string_view default_realm) const {
  const auto name_and_realm = split(principal, '@', 3);
  auto parts = split(name_and_realm[0], '/', 3);
  if (principal.size() > kMaxPrincipalBytes || name_and_realm.size() != 2 || parts.size() > 2)
    return login_failed(
        fmt::format("the principal {} is not NAME@REALM or NAME/HOST@REALM", quote(principal)));
  parts.insert(parts.begin(), name_and_realm[1]);
  for (const auto& rule : rules_) {
    auto name = apply_rule(*rule, parts, default_realm);
    if (!name) continue;
    if (!name->empty() && name->find_first_of("/@") == std::string::npos) return *std::move(name);
    return login_failed(
        fmt::format("sasl.kerberos.principal.to.local.rules maps {} to {}, which is not a simple name",
                    quote(principal), quote(*name)));
  }
  return login_failed("no rule of sasl.kerberos.principal.to.local.rules applies to " + quote(principal));
}

}  // namespace moldau::sasl

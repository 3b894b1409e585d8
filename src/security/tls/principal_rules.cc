#include "security/tls/principal_rules.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include <algorithm>
#include <clocale>
#include <cwctype>

#include "base/java_regex.h"
#include "base/utf8.h"
#include "config/value.h"

namespace moldau::tls {

struct ReplacementPart {
  std::string literal;
  int group = -1;  // follows the literal; -1: none
};

namespace {

bool is_digit(char c) {
  return c >= '0' && c <= '9';
}

// Removes the text up to the next slash that no backslash escapes, and that slash.
std::optional<std::string_view> take_until_slash(std::string_view& text) {
  for (size_t i = 0; i < text.size(); i += text[i] == '\\' ? 2 : 1) {
    if (text[i] != '/') continue;
    const std::string_view taken = text.substr(0, i);
    text.remove_prefix(i + 1);
    return taken;
  }
  return std::nullopt;
}

// The syntax of Java's Matcher.replaceAll(). As in Kafka, a number that names no group stays literal.
Result<std::vector<ReplacementPart>> parse_replacement(std::string_view text, const RE2& pattern) {
  std::vector<ReplacementPart> parts(1);
  const int groups = pattern.NumberOfCapturingGroups();
  for (size_t i = 0; i < text.size(); ++i) {
    const std::string_view next = text.substr(i + 1);
    if (text[i] == '\\' && !next.empty()) {
      parts.back().literal += text[++i];
    } else if (text[i] != '$' || (!next.empty() && is_digit(next[0]) && next[0] - '0' > groups)) {
      parts.back().literal += text[i];
    } else if (next.starts_with('{') && next.contains('}')) {
      const std::string name(next.substr(1, next.find('}') - 1));
      const auto named = pattern.NamedCapturingGroups().find(name);
      if (named == pattern.NamedCapturingGroups().end()) return invalid_config("there is no group " + name);
      parts.back().group = named->second;
      parts.emplace_back();
      i += name.size() + 2;
    } else if (!next.empty() && is_digit(next[0])) {
      int group = text[++i] - '0';
      while (i + 1 < text.size() && is_digit(text[i + 1]) && group * 10 + (text[i + 1] - '0') <= groups)
        group = group * 10 + (text[++i] - '0');
      parts.back().group = group;
      parts.emplace_back();
    } else {
      return invalid_config(
          "a group's number must follow $ in the replacement; write \\$ for the sign itself");
    }
  }
  return parts;
}

// One code point at a time. Where the C library lacks its UTF-8 locale, only ASCII letters change.
std::string change_case(std::string_view text, bool to_upper) {
  static const locale_t utf8 = newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
  std::string out;
  while (!text.empty()) {
    const auto point = take_code_point(text);
    if (!point) {
      out += text.front();
      text.remove_prefix(1);
    } else if (to_upper && *point == U'\u00df') {
      out += "SS";
    } else if (utf8) {
      append_code_point(out, to_upper ? towupper_l(*point, utf8) : towlower_l(*point, utf8));
    } else {
      append_code_point(out, to_upper ? std::towupper(*point) : std::towlower(*point));
    }
  }
  return out;
}

}  // namespace

struct PrincipalRules::Rule {
  std::optional<RE2> pattern;  // nullopt: DEFAULT
  std::vector<ReplacementPart> replacement;
  bool to_lower = false, to_upper = false;

  // `text` begins behind "RULE:". Removes the rule up to its last slash.
  Status read(std::string_view& text) {
    const auto expression = take_until_slash(text);
    const auto substitute = expression ? take_until_slash(text) : std::nullopt;
    if (!substitute) return invalid_config("the form is RULE:pattern/replacement/[L|U]");
    RE2::Options options;
    options.set_log_errors(false);
    pattern.emplace(to_re2_syntax(*expression), options);
    if (!pattern->ok()) return invalid_config("the pattern is not valid for RE2: " + pattern->error());
    TRY_ASSIGN(replacement, parse_replacement(*substitute, *pattern));
    to_lower = text.starts_with('L');
    to_upper = text.starts_with('U');
    return {};
  }

  // As Java does, it replaces every match, also an empty one at the end.
  std::string replace_all(std::string_view subject) const {
    std::vector<re2::StringPiece> groups(static_cast<size_t>(pattern->NumberOfCapturingGroups()) + 1);
    const re2::StringPiece whole(subject.empty() ? "" : subject.data(), subject.size());
    std::string out;
    size_t copied = 0;
    for (size_t from = 0;
         from <= subject.size() && pattern->Match(whole, from, subject.size(), RE2::UNANCHORED, groups.data(),
                                                  static_cast<int>(groups.size()));) {
      const auto begin = static_cast<size_t>(groups[0].data() - whole.data());
      out += subject.substr(copied, begin - copied);
      for (const ReplacementPart& part : replacement) {
        out += part.literal;
        if (part.group < 0) continue;
        const re2::StringPiece& group = groups[static_cast<size_t>(part.group)];
        if (!group.empty()) out.append(group.data(), group.size());
      }
      from = copied = begin + groups[0].size();
      if (!groups[0].empty()) continue;
      ++from;
      while (from < subject.size() && (subject[from] & 0xc0) == 0x80) ++from;
    }
    return out.append(subject.substr(copied));
  }
};

Result<PrincipalRules> PrincipalRules::parse(std::string_view text) {
  PrincipalRules rules;
  for (text = config::trim(text); !text.empty(); text = config::trim(text)) {
    const std::string_view begin = text;
    auto rule = std::make_shared<Rule>();
    Status read;
    const bool is_rule = text.starts_with("RULE:");
    if (is_rule) {
      text.remove_prefix(5);
      read = rule->read(text);
    }
    const std::string_view rest = config::trim(text.substr(0, text.find(',')));
    // Kafka skips an entry that it cannot read. A later DEFAULT would then give its users other names.
    if (!is_rule && !rest.empty() && rest != "DEFAULT")
      read = invalid_config("a rule is DEFAULT or begins with RULE:");
    if (!read)
      return invalid_config(
          fmt::format("ssl.principal.mapping.rules, at {}: {}", begin, read.error().message));
    if (is_rule || !rest.empty()) rules.rules_.push_back(std::move(rule));
    text = text.contains(',') ? text.substr(text.find(',') + 1) : std::string_view();
  }
  return rules;
}

std::optional<std::string> PrincipalRules::apply(std::string_view subject) const {
  for (const auto& rule : rules_) {
    if (!rule->pattern) return std::string(subject);
    if (!RE2::FullMatch(re2::StringPiece(subject.data(), subject.size()), *rule->pattern)) continue;
    const std::string name = rule->replace_all(subject);
    return rule->to_lower || rule->to_upper ? change_case(name, rule->to_upper) : name;
  }
  return std::nullopt;
}

}  // namespace moldau::tls

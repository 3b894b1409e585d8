#include "config/properties.h"

#include <fmt/format.h>

#include <charconv>
#include <optional>
#include <vector>

#include "base/text_decoder.h"
#include "base/utf8.h"
#include "config/secrets.h"

namespace moldau::config {
namespace {

bool is_blank(char c) {
  return c == ' ' || c == '\t' || c == '\f';
}

struct LogicalLine {
  std::string text;
  size_t number;  // of its first natural line
};

// Natural lines joined to logical ones; comments and empty lines are gone.
std::vector<LogicalLine> logical_lines(std::string_view text) {
  std::vector<LogicalLine> lines;
  bool continues = false;
  for (size_t number = 1; !text.empty(); ++number) {
    const size_t end = text.find_first_of("\r\n");
    std::string_view line = text.substr(0, end);
    const bool crlf = end != text.npos && text.substr(end).starts_with("\r\n");
    text.remove_prefix(end == text.npos ? text.size() : end + (crlf ? 2 : 1));
    while (!line.empty() && is_blank(line.front())) line.remove_prefix(1);
    if (!continues && (line.empty() || line.front() == '#' || line.front() == '!')) continue;
    size_t slashes = 0;
    while (slashes < line.size() && line[line.size() - 1 - slashes] == '\\') ++slashes;
    const bool more = slashes % 2 == 1;
    if (more) line.remove_suffix(1);
    if (continues)
      lines.back().text += line;
    else
      lines.push_back({std::string(line), number});
    continues = more;
  }
  return lines;
}

// Removes \uXXXX from the front of `text`.
std::optional<char32_t> take_unicode_escape(std::string_view& text) {
  if (!text.starts_with("\\u") || text.size() < 6) return std::nullopt;
  uint16_t unit = 0;
  if (std::from_chars(text.data() + 2, text.data() + 6, unit, 16).ptr != text.data() + 6) return std::nullopt;
  text.remove_prefix(6);
  return unit;
}

// nullopt: a \u escape is malformed.
std::optional<std::string> unescape(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    if (text.starts_with("\\u")) {
      auto point = take_unicode_escape(text);
      if (!point) return std::nullopt;
      std::string_view rest = text;
      if (const auto low = take_unicode_escape(rest);
          low && is_high_surrogate(*point) && is_low_surrogate(*low)) {
        point = join_surrogates(*point, *low);
        text = rest;
      }
      // Java encodes an unpaired surrogate as a question mark.
      append_code_point(out, is_high_surrogate(*point) || is_low_surrogate(*point) ? U'?' : *point);
    } else if (text.starts_with('\\') && text.size() > 1) {
      const char c = text[1];
      out += c == 't' ? '\t' : c == 'n' ? '\n' : c == 'r' ? '\r' : c == 'f' ? '\f' : c;
      text.remove_prefix(2);
    } else {
      out += text.front();
      text.remove_prefix(1);
    }
  }
  return out;
}

// A backslash that escapes nothing, as in C:\data, or one that was meant to continue the line but has blanks after it.
bool has_stray_backslash(std::string_view value) {
  constexpr std::string_view kEscaped = "tnrfu\\=:#!\"' ";
  for (size_t at = value.find('\\'); at != value.npos && at + 1 < value.size(); at = value.find('\\', at + 2))
    if (kEscaped.find(value[at + 1]) == kEscaped.npos || value.find_first_not_of(" \t", at + 1) == value.npos)
      return true;
  return false;
}

}  // namespace

Result<PropertiesFile> read_properties_file(std::string_view bytes) {
  TRY_ASSIGN(const std::string text, decode_text(bytes));
  PropertiesFile out;
  std::map<std::string, size_t> line_of_key;
  for (const auto& [line, number] : logical_lines(text)) {
    size_t end = 0;
    while (end < line.size() && !is_blank(line[end]) && line[end] != '=' && line[end] != ':')
      end += line[end] == '\\' ? 2 : 1;
    end = std::min(end, line.size());
    size_t value = end;
    while (value < line.size() && is_blank(line[value])) ++value;
    if (value < line.size() && (line[value] == '=' || line[value] == ':')) ++value;
    while (value < line.size() && is_blank(line[value])) ++value;
    const std::string_view raw_value = std::string_view(line).substr(value);
    const auto key = unescape(std::string_view(line).substr(0, end));
    auto text_value = unescape(raw_value);
    if (!key || !text_value)
      return invalid_config(fmt::format(
          "line {}: \\u must be followed by four hex digits. Write a literal backslash as \\\\.", number));
    while (!text_value->empty() && is_blank(text_value->back()))
      text_value->pop_back();  // a blank at the end is never meant
    const std::string shown = may_be_stray_secret(*key, *text_value) ? "an unknown key" : *key;
    if (raw_value.contains("-----BEGIN ") && !raw_value.contains("-----END "))
      out.warnings.push_back(fmt::format(
          "line {}: the PEM text of {} has no END line. End each of its lines but the last with a backslash.",
          number, shown));
    if (has_stray_backslash(raw_value))
      out.warnings.push_back(
          fmt::format("line {}: a backslash in the value of {} is dropped, as in Kafka. Write a literal "
                      "backslash as \\\\; a "
                      "backslash that continues the line must be its last character.",
                      number, shown));
    if (const auto before = out.properties.find(*key);
        before != out.properties.end() && before->second != *text_value)
      out.warnings.push_back(
          fmt::format("{} is set twice, on lines {} and {}. The last value is used, as in Kafka.", shown,
                      line_of_key[*key], number));
    line_of_key[*key] = number;
    out.properties.insert_or_assign(*key, std::move(*text_value));
  }
  return out;
}

}  // namespace moldau::config

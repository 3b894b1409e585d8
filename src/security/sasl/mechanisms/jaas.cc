#include "security/sasl/mechanisms/jaas.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/ascii.h"
#include "base/text_decoder.h"
#include "base/utf8.h"

namespace moldau::sasl {
namespace {

constexpr std::string_view kBlanks = " \t\r\n\f\v";

// Reads words, quoted strings and punctuation as Java's StreamTokenizer does.
class JaasReader {
 public:
  explicit JaasReader(std::string_view text) : text_(text) {}

  bool at_end() {
    skip_blanks();
    return at_ == text_.size();
  }

  bool take(char punctuation) {
    if (at_end() || text_[at_] != punctuation) return false;
    ++at_;
    return true;
  }

  Result<std::string> word(std::string_view expected) {
    if (at_end()) return missing(expected);
    if (text_[at_] == '"' || text_[at_] == '\'') return quoted();
    const size_t end = std::min(text_.find_first_of(" \t\r\n\f\v=;{}\"'/", at_), text_.size());
    if (end == at_) return missing(expected);
    const size_t begin = std::exchange(at_, end);
    return std::string(text_.substr(begin, end - begin));
  }

  std::unexpected<Error> missing(std::string_view expected) const {
    return invalid_config(
        fmt::format("expected {} in line {}", expected, 1 + std::ranges::count(text_.substr(0, at_), '\n')));
  }

 private:
  void skip_blanks() {
    for (;;) {
      at_ = std::min(text_.find_first_not_of(kBlanks, at_), text_.size());
      const std::string_view rest = text_.substr(at_);
      if (rest.starts_with(kByteOrderMark)) {  // also between files that were joined
        at_ += kByteOrderMark.size();
        continue;
      }
      if (!rest.starts_with("//") && !rest.starts_with("/*")) return;
      const bool is_line = rest[1] == '/';
      const size_t end = is_line ? rest.find_first_of("\r\n") : rest.find("*/", 2);
      at_ = end == std::string_view::npos ? text_.size() : at_ + end + (is_line ? 1 : 2);
    }
  }

  Result<std::string> quoted() {
    const char delimiter = text_[at_++];
    std::string out;
    while (at_ < text_.size() && text_[at_] != '\n' && text_[at_] != '\r') {
      const char c = text_[at_++];
      if (c == delimiter) return out;
      if (c == '\\' && at_ < text_.size())
        unescape(out);
      else
        out += c;
    }
    return missing("a closing quote");
  }

  void unescape(std::string& out) {
    const auto is_octal = [this] { return at_ < text_.size() && text_[at_] >= '0' && text_[at_] <= '7'; };
    if (is_octal()) {
      char32_t point = 0;
      for (int digits = text_[at_] <= '3' ? 3 : 2; digits > 0 && is_octal(); --digits)
        point = point * 8 + static_cast<char32_t>(text_[at_++] - '0');
      return append_code_point(out, point);
    }
    const char c = text_[at_++];
    const size_t control = std::string_view("abfnrtv").find(c);
    out += control == std::string_view::npos ? c : "\a\b\f\n\r\t\v"[control];
  }

  std::string_view text_;
  size_t at_ = 0;
};

Result<JaasEntry> read_entry(JaasReader& in) {
  constexpr std::string_view kFlags = "required, requisite, sufficient or optional";
  JaasEntry entry;
  TRY_ASSIGN(entry.module, in.word("the class of a login module"));
  TRY_ASSIGN(const std::string word, in.word(kFlags));
  const std::string flag = lower_case(word);
  if (flag != "required" && flag != "requisite" && flag != "sufficient" && flag != "optional")
    return in.missing(kFlags);
  while (!in.take(';')) {
    TRY_ASSIGN(const std::string name, in.word("an option or the ';' that ends the entry"));
    if (!in.take('=')) return in.missing("'=' after the name of an option");
    TRY_ASSIGN(entry.options[name], in.word("a value in double quotes"));
  }
  return entry;
}

// False if a property is not defined.
bool expand_properties(std::string& value, const config::Properties& system_properties) {
  for (size_t at = value.find("${"); at != std::string::npos; at = value.find("${", at)) {
    const size_t end = value.find('}', at);
    if (end == std::string::npos) break;
    const std::string name = value.substr(at + 2, end - at - 2);
    const auto property = system_properties.find(name);
    if (name != "/" && property == system_properties.end()) return false;
    const std::string& replacement = name == "/" ? name : property->second;
    value.replace(at, end + 1 - at, replacement);
    at += replacement.size();
  }
  return true;
}

}  // namespace

Result<JaasEntry> parse_jaas_config(std::string_view text) {
  JaasReader in(text);
  TRY_ASSIGN(JaasEntry entry, read_entry(in));
  if (!in.at_end()) return in.missing("only one login module, and nothing after its ';'");
  return entry;
}

Result<JaasFile> parse_jaas_file(std::string_view text, const config::Properties& system_properties) {
  TextDecoder decoder(true);  // not decode_text(): a password keeps bytes that are not UTF-8
  std::string decoded;
  TRY(decoder.add(text, decoded));
  TRY(decoder.finish(decoded));
  JaasReader in(decoded);
  JaasFile file;
  while (!in.at_end()) {
    TRY_ASSIGN(const std::string name, in.word("the name of a section"));
    if (file.contains(name)) return in.missing("a section whose name is not used yet");
    if (!in.take('{')) return in.missing("'{'");
    auto& entries = file[name];
    while (!in.take('}')) {
      TRY_ASSIGN(JaasEntry entry, read_entry(in));
      for (auto& option : entry.options) {
        if (!expand_properties(option.second, system_properties))
          entry.expanded =
              in.missing("each ${NAME} to be set by -DNAME=VALUE in KAFKA_OPTS, for the entry that ends");
      }
      entries.push_back(std::move(entry));
    }
    if (!in.take(';')) return in.missing("';' after '}'");
  }
  return file;
}

}  // namespace moldau::sasl

#include "client/text_search.h"

#include <absl/strings/ascii.h>
#include <re2/re2.h>

#include <algorithm>

#include "base/json/json.h"
#include "base/json/json_scan.h"
#include "base/utf8.h"

namespace moldau::client {

TextSearch::TextSearch(std::string_view wanted)
    : may_be_escaped_(!std::ranges::all_of(wanted, [](unsigned char c) {
        return absl::ascii_isalnum(c) || c == ' ' || c == '-' || c == '_';
      })) {
  if (wanted.empty()) return;
  RE2::Options options(RE2::Quiet);
  options.set_literal(true);
  options.set_case_sensitive(false);
  if (!is_utf8(wanted)) options.set_encoding(RE2::Options::EncodingLatin1);
  pattern_ = std::make_shared<const RE2>(re2::StringPiece(wanted.data(), wanted.size()), options);
}

bool TextSearch::is_in(std::string_view text) const {
  const auto matches = [this](std::string_view part) {
    return RE2::PartialMatch({part.data(), part.size()}, *pattern_);
  };
  if (is_empty() || matches(text)) return true;
  if (!may_be_escaped_ || !text.contains('\\')) return false;
  std::string plain;
  while (!text.empty()) {
    const std::string_view token = json::take_token(text);
    const json::Value parsed = token.starts_with('"') && token.contains('\\')
                                   ? json::parse(token).value_or(json::Value())
                                   : json::Value();
    if (const auto content = json::as_string(&parsed))
      plain.append(1, '"').append(*content).append(1, '"');
    else
      plain += token;
  }
  return matches(plain);
}

}  // namespace moldau::client

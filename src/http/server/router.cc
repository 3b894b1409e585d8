#include "http/server/router.h"

#include <algorithm>

#include "http/url.h"

namespace moldau::http {
namespace {

// Removes the text up to and including `separator`, and returns it without the separator.
std::string_view take_until(std::string_view& text, char separator) {
  const std::string_view part = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(text.size(), part.size() + 1));
  return part;
}

}  // namespace

bool path_matches(std::string_view pattern, std::string_view path) {
  if (path.ends_with('/')) return path == pattern;
  while (!pattern.empty() && !path.empty()) {
    const std::string_view expected = take_until(pattern, '/'), given = take_until(path, '/');
    if (expected.starts_with('{') ? given.empty() : given != expected) return false;
  }
  return pattern.empty() && path.empty();
}

Result<Parameters> read_parameters(std::string_view pattern, std::string_view path, std::string_view query) {
  Parameters parameters;
  while (!pattern.empty()) {
    const std::string_view expected = take_until(pattern, '/'), given = take_until(path, '/');
    if (!expected.starts_with('{')) continue;
    TRY_ASSIGN(std::string value, percent_decode(given));
    parameters.emplace(expected.substr(1, expected.size() - 2), std::move(value));
  }
  std::string with_spaces(query);
  std::ranges::replace(with_spaces, '+', ' ');
  for (std::string_view rest = with_spaces; !rest.empty();) {
    std::string_view pair = take_until(rest, '&');
    if (pair.empty()) continue;
    TRY_ASSIGN(const std::string name, percent_decode(take_until(pair, '=')));
    TRY_ASSIGN(std::string value, percent_decode(pair));
    if (!parameters.emplace(name, std::move(value)).second)
      return invalid_request("The parameter " + name + " is given twice.");
  }
  return parameters;
}

}  // namespace moldau::http

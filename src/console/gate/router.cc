#include "console/gate/router.h"

#include <algorithm>

#include "http/http.h"

namespace moldau::console {
namespace {

// Removes the text up to and including `separator`, and returns it without the separator.
std::string_view take_until(std::string_view& text, char separator) {
  const std::string_view part = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(text.size(), part.size() + 1));
  return part;
}

bool path_matches(std::string_view pattern, std::string_view path) {
  if (!path.starts_with(kApiPrefix) || path.ends_with('/')) return false;
  path.remove_prefix(kApiPrefix.size());
  while (!pattern.empty() && !path.empty()) {
    const std::string_view expected = take_until(pattern, '/'), given = take_until(path, '/');
    if (expected.starts_with('{') ? given.empty() : given != expected) return false;
  }
  return pattern.empty() && path.empty();
}

}  // namespace

const Route* find_route(std::span<const Route> routes, std::string_view method, std::string_view path) {
  if (method == "HEAD") method = "GET";
  for (const Route& route : routes)
    if (route.method == method && path_matches(route.path, path)) return &route;
  return nullptr;
}

std::string allowed_methods(std::span<const Route> routes, std::string_view path) {
  std::string methods;
  for (const Route& route : routes)
    if (path_matches(route.path, path))
      methods.append(methods.empty() ? "" : ", ").append(route.method == "GET" ? "GET, HEAD" : route.method);
  return methods;
}

Result<std::map<std::string, std::string, std::less<>>> read_parameters(const Route& route,
                                                                        std::string_view path,
                                                                        std::string_view query) {
  std::map<std::string, std::string, std::less<>> parameters;
  path.remove_prefix(kApiPrefix.size());
  for (std::string_view pattern = route.path; !pattern.empty();) {
    const std::string_view expected = take_until(pattern, '/'), given = take_until(path, '/');
    if (!expected.starts_with('{')) continue;
    TRY_ASSIGN(std::string value, http::percent_decode(given));
    parameters.emplace(expected.substr(1, expected.size() - 2), std::move(value));
  }
  std::string with_spaces(query);
  std::ranges::replace(with_spaces, '+', ' ');
  for (std::string_view rest = with_spaces; !rest.empty();) {
    std::string_view pair = take_until(rest, '&');
    if (pair.empty()) continue;
    TRY_ASSIGN(const std::string name, http::percent_decode(take_until(pair, '=')));
    TRY_ASSIGN(std::string value, http::percent_decode(pair));
    if (!parameters.emplace(name, std::move(value)).second)
      return invalid_request("The parameter " + name + " is given twice.");
  }
  return parameters;
}

}  // namespace moldau::console

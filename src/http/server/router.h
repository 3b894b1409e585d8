// Router: finds the route for a method and a URL, and decodes its parameters.
#pragma once
#include <map>
#include <span>
#include <string>
#include <string_view>

#include "base/result.h"

namespace moldau::http {

using Parameters = std::map<std::string, std::string, std::less<>>;

// A segment such as {topic} in the pattern is a parameter.
bool path_matches(std::string_view pattern, std::string_view path);
// `path` matches the pattern. INVALID_REQUEST: an escape is malformed, or a name is given twice.
Result<Parameters> read_parameters(std::string_view pattern, std::string_view path, std::string_view query);

// A Route has a `method`, and a pattern `path` that follows the prefix. The API chooses its other members, and so the type of
// its handlers and their results.
template <class Route>
struct Router {
  std::string_view prefix;
  std::span<const Route> routes;

  // Null if there is none. HEAD counts as GET.
  const Route* find(std::string_view method, std::string_view path) const {
    if (method == "HEAD") method = "GET";
    for (const Route& route : routes)
      if (route.method == method && matches(route, path)) return &route;
    return nullptr;
  }
  // The value of the Allow header. Empty if no route has the path.
  std::string allowed_methods(std::string_view path) const {
    std::string methods;
    for (const Route& route : routes)
      if (matches(route, path))
        methods.append(methods.empty() ? "" : ", ")
            .append(route.method == "GET" ? "GET, HEAD" : route.method);
    return methods;
  }
  Result<Parameters> parameters(const Route& route, std::string_view path, std::string_view query) const {
    return read_parameters(route.path, path.substr(prefix.size()), query);
  }
  bool matches(const Route& route, std::string_view path) const {
    return path.starts_with(prefix) && path_matches(route.path, path.substr(prefix.size()));
  }
};

}  // namespace moldau::http

// Finds the operation of the JSON API for a method and a URL, and decodes its parameters.
#pragma once
#include <map>
#include <span>
#include <string>
#include <string_view>

#include "base/json/json.h"
#include "base/result.h"

namespace moldau::console {

struct Call;

inline constexpr std::string_view kApiPrefix = "/api/v1";

struct Route {
  std::string_view method;
  std::string_view path;  // after kApiPrefix; a segment such as {topic} is a parameter
  Result<json::Object> (*handler)(const Call&) = nullptr;  // null for /session, which Console serves itself
  bool restricted = false;                                 // it reads records or changes the cluster
};

// Null if there is none. HEAD counts as GET.
const Route* find_route(std::span<const Route> routes, std::string_view method, std::string_view path);
// The value of the Allow header. Empty if no route has the path.
std::string allowed_methods(std::span<const Route> routes, std::string_view path);
// `path` matches the route. INVALID_REQUEST: an escape is malformed, or a name is given twice.
Result<std::map<std::string, std::string, std::less<>>> read_parameters(const Route& route,
                                                                        std::string_view path,
                                                                        std::string_view query);

}  // namespace moldau::console

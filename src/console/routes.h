// The operations of the JSON API. A black-box case keeps them equal to console/openapi.yaml.
#pragma once
#include <span>

#include "base/json/json.h"

namespace moldau::console {

struct Call;

struct Route {
  std::string_view method, path;                           // see http::Router
  Result<json::Object> (*handler)(const Call&) = nullptr;  // null for /session, which Console serves itself
  bool restricted = false;                                 // it reads records or changes the cluster
};

std::span<const Route> api_routes();

}  // namespace moldau::console

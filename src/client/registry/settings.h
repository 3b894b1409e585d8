// Settings: where a schema registry is and how to log in to it. The keys are those of Confluent's Java client.
#pragma once
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "config/properties.h"
#include "http/url.h"
#include "security/tls/settings.h"

namespace moldau::registry {

struct Settings {
  std::vector<http::Url> urls;  // of one registry; empty: there is none. No path ends with a slash.
  std::string authorization;    // the header's value, a secret; empty: no login
  std::optional<tls::Settings> tls;
  // Set for the cluster's built-in registry, which is reached without HTTP. It says whether that registry is on.
  std::function<bool()> is_built_in_on = {};

  bool is_configured() const { return is_built_in_on ? is_built_in_on() : !urls.empty(); }
  std::string name_of(const http::Url& url) const {
    return is_built_in_on ? "the built-in schema registry" : "the schema registry " + url.text();
  }
};

inline Settings built_in_settings(std::function<bool()> is_on) {
  return {.urls = {http::Url()}, .is_built_in_on = std::move(is_on)};
}

// Errors are INVALID_CONFIG, and contain no secret. `source` names the key or the option.
Result<std::vector<http::Url>> parse_registry_urls(std::string_view source, std::string_view list);

// Reads moldau.schema.registry.*.
Result<Settings> read_node_settings(const config::Properties& properties);
// Reads schema.registry.*. A `url` replaces that of the properties. If they name another registry, their login is not used.
Result<Settings> read_client_settings(config::Properties properties, const std::string& url);

}  // namespace moldau::registry

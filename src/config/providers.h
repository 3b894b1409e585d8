// Kafka's config providers (KIP-297, KIP-421, KIP-887, KIP-993): ${name:key} and ${name:path:key} in a value are replaced
// by an environment variable, an entry of a properties file, or the content of a file in a directory.
//
//   config.providers=env
//   config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider
//   config.providers.env.param.allowlist.pattern=RACK|ZONE_.*
//   broker.rack=${env:RACK}
#pragma once
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "config/properties.h"

namespace moldau::config {

struct ProviderSources {
  std::span<const std::string_view> environment;  // NAME=value
  // The absolute path without symbolic links; nullopt if it does not exist.
  std::function<std::optional<std::string>(const std::string& path)> real_path;
  std::function<Result<std::string>(const std::string& path)> read_file;
};

struct ProvidedValue {
  std::string key, placeholder, value;
};

struct ResolvedProperties {
  Properties properties;
  std::vector<ProvidedValue> provided;
  std::vector<std::string> warnings;  // one per placeholder that stays unresolved, as it does in Kafka
};

// INVALID_CONFIG: an unknown provider class, an invalid parameter, or a file that cannot be read.
Result<ResolvedProperties> resolve_providers(const Properties& given, const ProviderSources& sources);

// Whether `name` is the class or a known parameter of a provider that config.providers lists.
bool is_provider_key(std::string_view name, const Properties& given);

// Replaces provided values in a warning or error by their placeholders, and parts of them by [hidden].
std::string hide_provided_values(std::string_view message, std::span<const ProvidedValue> provided);

}  // namespace moldau::config

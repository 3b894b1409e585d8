#include "config/providers.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <map>
#include <regex>

#include "base/ascii.h"
#include "base/text_decoder.h"
#include "config/resolution.h"
#include "config/value.h"

namespace moldau::config {
namespace {

constexpr std::string_view kProviderPackage = "org.apache.kafka.common.config.provider.";
constexpr std::string_view kClassSuffix = "class", kPatternSuffix = "param.allowlist.pattern",
                           kPathsSuffix = "param.allowed.paths";

struct Provider {
  enum class Kind : uint8_t { kEnvironment, kFile, kDirectory };
  Kind kind = Kind::kEnvironment;
  std::optional<std::regex> allowed_names;
  std::vector<std::string> allowed_paths;  // real paths; empty: all
};

struct Placeholder {
  size_t begin = 0, end = 0;  // in the value
  std::string provider, path, key;
};

// A value, or the reason why the provider has none.
using Lookup = std::expected<std::string, std::string>;

std::string provider_key(std::string_view provider, std::string_view suffix) {
  return fmt::format("config.providers.{}.{}", provider, suffix);
}

std::string_view given_text(const Properties& given, std::string_view key) {
  const auto at = given.find(key);
  return at == given.end() ? std::string_view() : trim(at->second);
}

std::optional<Placeholder> next_placeholder(std::string_view value, size_t from) {
  for (size_t begin = value.find("${", from); begin != value.npos;) {
    const size_t close = value.find('}', begin);
    if (close == value.npos) break;
    std::string_view inside = value.substr(begin + 2, close - begin - 2);
    if (const size_t colon = inside.find(':'); colon != inside.npos) {
      Placeholder found{begin, close + 1, std::string(inside.substr(0, colon)), {}, {}};
      inside.remove_prefix(colon + 1);
      if (const size_t second = inside.find(':'); second != inside.npos) {
        found.path = inside.substr(0, second);
        inside.remove_prefix(second + 1);
      }
      found.key = inside;
      return found;
    }
    begin = value.find("${", close);
  }
  return std::nullopt;
}

bool is_path_within(std::string_view path, std::string_view parent) {
  return path.starts_with(parent) &&
         (path.size() == parent.size() || parent.ends_with('/') || path[parent.size()] == '/');
}

class ProviderResolver {
 public:
  ProviderResolver(const Properties& given, const ProviderSources& sources)
      : given_(given), sources_(sources) {}

  Result<ResolvedProperties> resolve() {
    for (const std::string_view name : split_list(given_text(given_, "config.providers"))) {
      if (!given_.contains(provider_key(name, kClassSuffix))) continue;
      TRY_ASSIGN(providers_[std::string(name)], make_provider(name));
    }
    for (const auto& [key, value] : given_) {
      TRY_ASSIGN(resolved_.properties[key], replace_placeholders(key, value));
    }
    return std::move(resolved_);
  }

 private:
  Result<Provider> make_provider(std::string_view name) const {
    const std::string class_key = provider_key(name, kClassSuffix);
    const std::string_view class_name = given_text(given_, class_key);
    const std::string_view simple =
        class_name.starts_with(kProviderPackage) ? class_name.substr(kProviderPackage.size()) : "";
    if (simple == "EnvVarConfigProvider") return environment_provider(provider_key(name, kPatternSuffix));
    if (simple == "FileConfigProvider") return path_provider(Provider::Kind::kFile, name);
    if (simple == "DirectoryConfigProvider") return path_provider(Provider::Kind::kDirectory, name);
    return invalid_config(
        fmt::format("{}={}: Moldau cannot load Java classes. Use EnvVarConfigProvider, FileConfigProvider or "
                    "DirectoryConfigProvider, with the prefix {}",
                    class_key, class_name, kProviderPackage));
  }

  Result<Provider> environment_provider(const std::string& pattern_key) const {
    Provider provider;
    if (!given_.contains(pattern_key)) return provider;
    const std::string pattern(given_text(given_, pattern_key));
    try {
      provider.allowed_names.emplace(pattern);
    } catch (const std::regex_error&) {
      return invalid_config(
          fmt::format("{}={} is not a regular expression in ECMAScript syntax.", pattern_key, pattern));
    }
    return provider;
  }

  Result<Provider> path_provider(Provider::Kind kind, std::string_view name) const {
    Provider provider;
    provider.kind = kind;
    const std::string key = provider_key(name, kPathsSuffix);
    for (const std::string_view path : split_list(given_text(given_, key))) {
      if (!path.starts_with('/'))
        return invalid_config(fmt::format("{}: the path {} is not absolute.", key, path));
      auto real = sources_.real_path(std::string(path));
      if (!real) return invalid_config(fmt::format("{}: the path {} does not exist.", key, path));
      provider.allowed_paths.push_back(std::move(*real));
    }
    return provider;
  }

  Result<std::string> replace_placeholders(const std::string& key, std::string_view value) {
    std::string out;
    size_t done = 0;
    while (const auto placeholder = next_placeholder(value, done)) {
      const std::string text(value.substr(placeholder->begin, placeholder->end - placeholder->begin));
      const auto found = look_up(*placeholder);
      if (!found) return invalid_config(fmt::format("{} in {}: {}", text, key, found.error().message));
      out += value.substr(done, placeholder->begin - done);
      out += found->value_or(text);
      done = placeholder->end;
      if (*found) {
        resolved_.provided.push_back({key, text, **found});
      } else {
        // In a password, text that only looks like a placeholder is part of the secret.
        const Key* known = find_broker_key(key);
        const bool is_secret = known ? known->type == Type::kPassword : !key.starts_with("moldau.");
        resolved_.warnings.push_back(
            is_secret && !providers_.contains(placeholder->provider)
                ? fmt::format(
                      "a placeholder in {} is taken literally, as in Kafka: it names no config provider.",
                      key)
                : fmt::format("{} in {} is taken literally, as in Kafka: {}.", text, key, found->error()));
      }
    }
    out += value.substr(done);
    return out;
  }

  static Lookup missing(std::string reason) { return std::unexpected(std::move(reason)); }

  Result<Lookup> look_up(const Placeholder& placeholder) const {
    const auto at = providers_.find(placeholder.provider);
    if (at == providers_.end())
      return missing(fmt::format("config.providers must list {}, and {} must name its class",
                                 placeholder.provider, provider_key(placeholder.provider, kClassSuffix)));
    const Provider& provider = at->second;
    if (provider.kind == Provider::Kind::kEnvironment) return from_environment(provider, placeholder);
    if (placeholder.path.empty()) return missing("this provider needs the form ${provider:path:key}");
    const auto real = sources_.real_path(placeholder.path);
    const auto allows = [&](const std::string& parent) {
      return is_path_within(real.value_or(placeholder.path), parent);
    };
    if (!provider.allowed_paths.empty() && std::ranges::none_of(provider.allowed_paths, allows))
      return missing(provider_key(placeholder.provider, kPathsSuffix) + " does not allow the path");
    if (provider.kind == Provider::Kind::kDirectory) return from_directory(real, placeholder.key);
    if (!real) return invalid_config("the file does not exist.");
    return from_file(*real, placeholder.key);
  }

  Result<Lookup> from_environment(const Provider& provider, const Placeholder& placeholder) const {
    if (!placeholder.path.empty())
      return invalid_config(
          "EnvVarConfigProvider takes neither a path nor a default; write ${provider:NAME}.");
    const std::string prefix = placeholder.key + "=";
    const auto variable = std::ranges::find_if(
        sources_.environment, [&](std::string_view entry) { return entry.starts_with(prefix); });
    if (variable == sources_.environment.end()) return missing("the environment variable is not set");
    if (provider.allowed_names && !std::regex_match(placeholder.key, *provider.allowed_names))
      return missing(provider_key(placeholder.provider, kPatternSuffix) + " does not allow the variable");
    std::string_view value = variable->substr(prefix.size());
    if (value.ends_with('\r')) value.remove_suffix(1);
    return Lookup(decode_text_line(value));
  }

  Result<Lookup> from_file(const std::string& path, const std::string& key) const {
    TRY_ASSIGN(const std::string bytes, sources_.read_file(path));
    TRY_ASSIGN(const PropertiesFile file, read_properties_file(bytes));
    const auto at = file.properties.find(key);
    return at == file.properties.end() ? missing("the file does not have this key") : Lookup(at->second);
  }

  Result<Lookup> from_directory(const std::optional<std::string>& directory, const std::string& name) const {
    if (!directory) return missing("the directory does not exist");
    const std::string path = *directory + "/" + name;
    const bool is_file_name = !name.empty() && name != "." && name != ".." && name.find('/') == name.npos;
    if (!is_file_name || !sources_.real_path(path)) return missing("the directory has no file of this name");
    TRY_ASSIGN(const std::string bytes, sources_.read_file(path));
    TRY_ASSIGN(std::string text, decode_text(bytes));
    return Lookup(std::move(text));
  }

  const Properties& given_;
  const ProviderSources& sources_;
  std::map<std::string, Provider> providers_;
  ResolvedProperties resolved_;
};

// Whether the characters before and at `position` belong to one word, number or dotted name.
bool is_inside_word(std::string_view text, size_t position) {
  const auto is_word = [&](size_t at) {
    return at < text.size() && std::isalnum(static_cast<unsigned char>(text[at]));
  };
  if (position == 0 || position >= text.size()) return false;
  if (text[position] == '.') return is_word(position - 1) && is_word(position + 1);
  if (text[position - 1] == '.') return is_word(position - 2) && is_word(position);
  return is_word(position - 1) && is_word(position);
}

}  // namespace

Result<ResolvedProperties> resolve_providers(const Properties& given, const ProviderSources& sources) {
  return ProviderResolver(given, sources).resolve();
}

bool is_provider_key(std::string_view name, const Properties& given) {
  for (const std::string_view provider : split_list(given_text(given, "config.providers")))
    for (const std::string_view suffix : {kClassSuffix, kPatternSuffix, kPathsSuffix})
      if (name == provider_key(provider, suffix)) return true;
  return false;
}

std::string hide_provided_values(std::string_view message, std::span<const ProvidedValue> provided) {
  struct Secret {
    std::string_view text, replacement;
    bool whole_word;
  };
  constexpr size_t kMinDistinctive = 6;  // shorter values, such as 1, also occur in messages by chance
  std::vector<Secret> secrets;
  for (const ProvidedValue& one : provided) {
    const std::string_view value = trim(one.value);
    const bool names_key = message.find(one.key) != message.npos;
    if (!names_key && value.size() < kMinDistinctive) continue;
    secrets.push_back({value, one.placeholder, false});
    // Messages also quote parts: an element of a list, a host, a listener's name in upper case.
    for (size_t at = 0; names_key && at < value.size();) {
      const size_t end = std::min(value.find_first_of(",:/@[] \t\r\n", at), value.size());
      secrets.push_back({value.substr(at, end - at), "[hidden]", true});
      at = end + 1;
    }
  }
  std::erase_if(secrets, [](const Secret& secret) { return secret.text.empty(); });
  std::ranges::stable_sort(secrets, std::greater(), [](const Secret& secret) { return secret.text.size(); });
  std::string out;
  for (size_t at = 0; at < message.size();) {
    const auto secret = std::ranges::find_if(secrets, [&](const Secret& s) {
      const bool needs_bounds = s.whole_word || s.text.size() < kMinDistinctive;
      return equal_ignoring_case(message.substr(at, s.text.size()), s.text) &&
             !(needs_bounds && (is_inside_word(message, at) || is_inside_word(message, at + s.text.size())));
    });
    out += secret == secrets.end() ? message.substr(at, 1) : secret->replacement;
    at += secret == secrets.end() ? 1 : secret->text.size();
  }
  return out;
}

}  // namespace moldau::config

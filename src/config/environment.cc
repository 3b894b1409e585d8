#include "config/environment.h"

#include <algorithm>

#include "base/ascii.h"
#include "base/text_decoder.h"
#include "config/value.h"

namespace moldau::config {
namespace {

constexpr std::string_view kPrefix = "KAFKA_";
constexpr std::string_view kLongPrefix = "KAFKA_CFG_";
// Other names of CLUSTER_ID, from Bitnami's image.
constexpr std::string_view kClusterIdAliases[] = {"KAFKA_KRAFT_CLUSTER_ID", "KAFKA_CLUSTER_ID"};
constexpr std::string_view kRootLevel = "KAFKA_LOG4J_ROOT_LOGLEVEL";
constexpr std::string_view kLoggers = "KAFKA_LOG4J_LOGGERS";
// Of the JVM, and what the image's scripts turn into other variables.
constexpr std::string_view kNotKeys[] = {
    "KAFKA_VERSION",  "KAFKA_HEAP_OPTS", "KAFKA_LOG4J_OPTS",           "KAFKA_OPTS",
    "KAFKA_JMX_OPTS", "KAFKA_JMX_PORT",  "KAFKA_JVM_PERFORMANCE_OPTS", "KAFKA_GC_LOG_OPTS",
    kRootLevel,       kLoggers,          "KAFKA_TOOLS_LOG4J_LOGLEVEL", "KAFKA_JMX_HOSTNAME",
    "KAFKA_HOME"};

// X_Y__Z___A -> x.y_z-a; longer rows are cut from the left.
std::string key_of(std::string_view name) {
  std::string key;
  for (size_t at = 0; at < name.size();) {
    const size_t row = std::min(name.find_first_not_of('_', at), name.size()) - at;
    if (row == 0) {
      key += absl::ascii_tolower(name[at++]);
      continue;
    }
    const size_t take = std::min<size_t>(row, 3);
    key += take == 1 ? '.' : take == 2 ? '_' : '-';
    at += take;
  }
  return key;
}

// In a rule, a literal \\w would match a backslash and a w, which no principal's name has.
bool has_doubled_class(std::string_view rule) {
  if (rule.contains(R"(\\\\)")) return false;  // matches the escaped backslash of a distinguished name
  bool found = false;
  for (size_t at = rule.find('\\'); at != rule.npos; at = rule.find('\\', at + 2)) {
    if (!rule.substr(at).starts_with("\\\\")) return false;
    found = found || rule.substr(at + 2, 1).find_first_of("wWdDsSp") == 0;
  }
  return found;
}

bool needs_unescaping(std::string_view key, std::string_view value) {
  if (value.contains("\\\n") || value.contains("\\\r\n") || value.contains("-----BEGIN ")) return true;
  if (key.ends_with("sasl.jaas.config")) return value.find('\\') < value.find_first_of("\"'");
  if (key.ends_with("listeners")) return value.contains("\\://");
  return key.ends_with(".rules") && has_doubled_class(value);
}

// As the value of a properties file, except that a line break without a backslash does not end it.
std::optional<std::string> unescaped_variable(std::string_view value) {
  std::string line = "key=";
  bool is_escaped = false;
  for (const char c : value) {
    if (c == '\r') continue;
    line += c == '\n' && !is_escaped ? std::string_view("\\n") : std::string_view(&c, 1);
    is_escaped = c == '\\' && !is_escaped;
  }
  const auto file = read_properties_file(line);
  return file ? std::optional(file->properties.at("key")) : std::nullopt;
}

void decode_variable(const std::string& key, std::string& value, std::vector<std::string>& warnings) {
  const auto warn = [&](std::string_view finding) {
    warnings.push_back("the variable for " + key + std::string(finding));
  };
  // As from "$(cat FILE)". In a password or a path, the mark may have been in use.
  if (std::string unmarked = decode_text_line(value); unmarked != value) {
    if (key.ends_with("sasl.jaas.config") || value.contains("-----BEGIN "))
      value = std::move(unmarked);
    else
      warn(" begins with a byte-order mark. The mark is part of the value; remove it.");
  }
  if (!value.contains('\\')) return;
  auto unescaped = needs_unescaping(key, value) ? unescaped_variable(value) : std::nullopt;
  if (!unescaped)
    return warn(
        " has a backslash, which is taken literally. Kafka's image reads it as an escape, such as \\\\ for "
        "one backslash.");
  value = *std::move(unescaped);
}

void add_log_levels(std::string_view list, Environment& out) {
  for (std::string_view entry : split_list(list)) {
    const size_t equals = entry.find('=');
    if (equals != entry.npos)
      out.log_levels.emplace_back(trim(entry.substr(0, equals)), trim(entry.substr(equals + 1)));
  }
}

// PLAINTEXT://broker:9092 -> PLAINTEXT://0.0.0.0:9092
std::string on_all_addresses(std::string_view advertised) {
  std::string out;
  for (std::string_view entry : split_list(advertised)) {
    const size_t slashes = entry.find("://"), colon = entry.rfind(':');
    if (!out.empty()) out += ',';
    if (slashes == entry.npos || colon < slashes + 3)
      out += entry;
    else
      out += std::string(entry.substr(0, slashes + 3)) + "0.0.0.0" + std::string(entry.substr(colon));
  }
  return out;
}

// CLUSTER_ID counts before its aliases.
void take_cluster_id(std::string_view name, std::string_view value, Environment& out) {
  if (value.empty()) return;
  if (value.find_first_of("\"' #") != value.npos)
    out.warnings.push_back(
        std::string(name) +
        " contains quotes, blanks or a comment. They are part of the cluster id; remove them.");
  if (out.cluster_id && out.cluster_id != value)
    out.warnings.emplace_back(
        "the environment gives two different cluster ids. Set only CLUSTER_ID, which takes precedence.");
  if (!out.cluster_id || name == "CLUSTER_ID") out.cluster_id = value;
}

// Apache's and Confluent's images refuse advertised listeners on a controller. Bitnami's takes them.
Status finish_listeners(Environment& out, bool is_bitnami) {
  const auto text = [&](std::string_view key) {
    const auto at = out.properties.find(key);
    return at == out.properties.end() ? std::string() : at->second;
  };
  const std::string advertised = text("advertised.listeners");
  if (text("process.roles") == "controller") {
    if (!advertised.empty() && !is_bitnami)
      return fail(ErrorCode::kInvalidConfig,
                  "KAFKA_ADVERTISED_LISTENERS is not supported on a KRaft controller. Remove it from the "
                  "environment.");
    if (advertised.empty()) out.properties.erase("advertised.listeners");
  } else if (!advertised.empty() && text("listeners").empty()) {
    out.properties.insert_or_assign("listeners", on_all_addresses(advertised));
  }
  return {};
}

}  // namespace

Result<Environment> read_environment(std::span<const std::string_view> variables) {
  Environment out;
  Properties preferred;
  for (std::string_view bytes : variables) {
    const std::string line = decode_text_line(bytes);
    const std::string_view variable = line;
    const size_t equals = variable.find('=');
    if (equals == variable.npos) continue;
    const std::string_view name = trim(variable.substr(0, equals)), value = trim(variable.substr(equals + 1));
    if (name == "CLUSTER_ID" || contains(kClusterIdAliases, name)) {
      take_cluster_id(name, value, out);
      continue;
    }
    if (name == kRootLevel && !value.empty()) out.log_levels.emplace_back("root", value);
    if (name == kLoggers) add_log_levels(value, out);
    if (!name.starts_with(kPrefix) || std::ranges::find(kNotKeys, name) != std::end(kNotKeys)) continue;
    if (name.starts_with(kLongPrefix))
      preferred.insert_or_assign(key_of(name.substr(kLongPrefix.size())), std::string(value));
    else
      out.properties.insert_or_assign(key_of(name.substr(kPrefix.size())), std::string(value));
  }
  for (auto& [key, value] : preferred) out.properties.insert_or_assign(key, std::move(value));
  for (auto& [key, value] : out.properties) decode_variable(key, value, out.warnings);
  TRY(finish_listeners(out, preferred.contains("advertised.listeners")));
  return out;
}

}  // namespace moldau::config

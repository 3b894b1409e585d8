// Configuration from environment variables, by the rules of Apache Kafka's container image: KAFKA_LOG_RETENTION_MS
// is log.retention.ms; of several underscores, two stand for one, three for a dash. KAFKA_CFG_… means the same and
// counts before KAFKA_…. Names and values are decoded like the lines of a file, and trimmed.
// That image reads the escapes of a properties file in every value. Here they count only where the literal value cannot be
// meant, so that a password with a backslash stays as it is.
#pragma once
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"
#include "config/properties.h"

namespace moldau::config {

struct Environment {
  Properties properties;
  std::optional<std::string> cluster_id;  // CLUSTER_ID: of a cluster that doesn't exist yet
  std::vector<std::string> warnings;
  // KAFKA_LOG4J_ROOT_LOGLEVEL and KAFKA_LOG4J_LOGGERS: logger and level, as written; the root's name is "root".
  std::vector<std::pair<std::string, std::string>> log_levels;
};

// `variables`: NAME=value each. Those for the JVM and for the image's own scripts are left out. Where listeners
// aren't given, they are the advertised ones on all addresses. INVALID_CONFIG: a controller with
// KAFKA_ADVERTISED_LISTENERS.
Result<Environment> read_environment(std::span<const std::string_view> variables);

}  // namespace moldau::config

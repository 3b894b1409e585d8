// Auto-creation of topics that a client asks Metadata for (auto.create.topics.enable).
#pragma once
#include <string_view>
#include <vector>

#include "config/resolution.h"
#include "io/lane.h"
#include "io/logger.h"
#include "ports/controller.h"

namespace moldau::audit {
class AuditLog;
}

namespace moldau::api {

struct Services;

struct AutoCreateOptions {
  bool enabled = true;                 // auto.create.topics.enable
  int32_t num_partitions = -1;         // num.partitions; -1: the controller's default
  int16_t replication_factor = -1;     // default.replication.factor, if this broker sets it
  int32_t offsets_partitions = 1;      // offsets.topic.num.partitions
  int32_t request_timeout_ms = 30000;  // request.timeout.ms
};

// Asks the controller for the topics, of legal names, one at least, for a client or for this broker itself. `done` runs on
// the context's lane, once, when the controller has answered: what exists by then is in the lane's image, or will be shortly if the
// controller is on another node. That another request created one meanwhile is no error; what can't be created goes to the
// log, as in Kafka.
void create_missing_topics(Services& services, ports::RequestContext context,
                           const std::vector<std::string_view>& names, io::Task done);
void create_missing_topics(ports::ControllerPort& controller, io::Logger& logger,
                           const AutoCreateOptions& options, const config::BrokerValues& values,
                           ports::RequestContext context, const std::vector<std::string_view>& names,
                           io::Task done, audit::AuditLog* audit = nullptr);

}  // namespace moldau::api

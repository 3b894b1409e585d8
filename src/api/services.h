// Services: what handlers work with. One a node; put together by server/.
#pragma once
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "api/call.h"
#include "api/cluster/auto_create.h"
#include "api/cluster/lost_leaders.h"
#include "api/data/fetch_session.h"
#include "io/runtime.h"
#include "ports/configs.h"
#include "ports/controller.h"
#include "ports/forwarding.h"
#include "ports/groups.h"
#include "ports/images.h"
#include "ports/log_dirs.h"
#include "ports/metadata_log.h"
#include "ports/partitions.h"
#include "ports/producer_ids.h"
#include "ports/quorum.h"
#include "ports/reports.h"
#include "ports/share_coordinator.h"
#include "ports/storage.h"
#include "ports/traffic.h"
#include "ports/transactions.h"
#include "ports/voting.h"
#include "protocol/api_info.h"

namespace moldau::telemetry {
class Collector;
}

namespace moldau::ports {
class KeptLogsPort;
class MirrorsPort;
class RegistryPort;
class UnreadAgesPort;
}  // namespace moldau::ports

namespace moldau::api {

class Authorization;
class ShareDelivery;
class TopicUses;

struct NodeIdentity {
  BrokerId id;
  std::string cluster_id;  // as its directories have it; empty: the metadata log will say it (KIP-1262)
};

struct FetchLimits {
  int32_t max_bytes = 57671680;  // fetch.max.bytes
  bool by_rack = false;          // replica.selector.class: consumers are sent to a follower in their rack
  // Limits the segment files that responses keep open. Null: no limit.
  std::shared_ptr<ports::ResponseFiles> files = nullptr;
  Duration max_wait = Duration::max();  // moldau.fetch.max.wait.ms
};

// What only a broker has. The handlers that use it stand in the brokers' table; only a broker has such listeners.
struct BrokerPorts {
  ports::PartitionsPort& partitions;
  ports::ProducerIdsPort& producer_ids;
  ports::GroupsPort& groups;
  ports::LogDirsPort& log_dirs;
  ports::TransactionsPort& transactions;
  ports::ShareCoordinatorPort& share_coordinator;
  ports::UnreadAgesPort* unread_ages = nullptr;  // null: all ages are unknown
};

// Requests of a lane that came before the cluster's id was known.
struct EarlyCalls {
  std::vector<Call> calls;
  io::Timer timer;  // while there are some
};

// Metadata requests of a lane that wait until a lost leader is fenced.
struct HeldMetadata {
  LostLeaders lost;
  std::vector<io::Task> responses;
  io::Timer timer;  // while there are some
};

struct Services {
  NodeIdentity node;
  io::Runtime& runtime;
  ports::ImagesPort& images;
  ports::ControllerPort& controller;  // the active one, wherever it is
  ports::ConfigsPort& configs;
  ports::QuorumPort& quorum;
  ports::MetadataLogPort& metadata_log;
  ports::VotingPort& voting;
  std::optional<BrokerPorts> broker;
  ports::ControllerPort* own_controller = nullptr;  // null: this node has none, or `controller` is it
  ports::ForwardingPort* forwarding = nullptr;      // null: the active controller is here always
  Authorization* authorization = nullptr;           // null: there is no authorizer
  ports::ReportsPort* reports = nullptr;            // null: requests for reports are refused
  ports::StoragePort* storage = nullptr;            // likewise
  AutoCreateOptions auto_create;
  FetchLimits fetch_limits;
  std::vector<FetchSessions> fetch_sessions;           // by lane; each used on its lane only
  std::vector<metrics::FetchCounters> fetch_counters;  // likewise
  std::vector<std::set<std::string>>
      being_created;                        // likewise: topics of Metadata that wait for the controller
  std::vector<EarlyCalls> early_calls;      // likewise
  std::vector<HeldMetadata> held_metadata;  // likewise
  bool unstable_api_versions = false;       // unstable.api.versions.enable
  int32_t max_described_partitions = 2000;  // max.request.partition.size.limit
  int64_t transactional_id_expiration_ms = 0;
  quota::NodeQuotas* quotas = nullptr;
  std::shared_ptr<telemetry::Collector> telemetry;          // null: telemetry.enable is false
  std::shared_ptr<ShareDelivery> share_delivery = nullptr;  // null: this node is no broker
  const std::atomic<bool>* is_cut_off = nullptr;    // its metadata may name the wrong leaders; null: never
  audit::AuditLog* audit = nullptr;                 // null: moldau.audit.log is none
  ports::MirrorsPort* mirrors = nullptr;            // null: this node is no broker
  ports::RegistryPort* registry = nullptr;          // likewise
  std::shared_ptr<TopicUses> topic_uses = nullptr;  // null: reads and writes are not audited
  std::set<std::string> own_users = {};             // with whose passwords this node logs in to others
  std::string console_link = {};                    // empty: the console is off
  ports::KeptLogsPort* kept_logs = nullptr;         // null: this node is no broker

  // Brokers pass on what a controller has to do; a controller does it or isn't the active one.
  ports::ControllerPort& controller_for(protocol::ListenerKind kind) {
    return kind == protocol::ListenerKind::kController && own_controller ? *own_controller : controller;
  }
  const ClusterImage& image(const io::Lane& lane) const { return images.current(lane); }
  // Empty: nobody knows it yet.
  const std::string& cluster_id(const io::Lane& lane) const {
    const auto& in_log = image(lane).cluster_id();
    return node.cluster_id.empty() && in_log ? *in_log : node.cluster_id;
  }
};

// The lane's counters, which forget deleted topics whenever they have grown.
inline metrics::FetchCounters& pruned_fetch_counters(Services& services, io::Lane& lane) {
  auto& counters = services.fetch_counters[static_cast<size_t>(lane.index())];
  if (counters.has_grown())
    counters.keep_only([&](const Uuid& id) { return services.image(lane).topic(id) != nullptr; });
  return counters;
}

}  // namespace moldau::api

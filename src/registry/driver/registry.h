// Registry: a broker's part of the schema registry. While the registry is on, every broker can lead it and forward to it, whether
// or not the broker has the HTTP listener.
// Owner: the control lane. The router belongs to the last data lane, and the shard to the lane of its partition.
#pragma once
#include "coordinator/runtime/coordinator_runtime.h"
#include "ports/images.h"
#include "registry/driver/hosted_store.h"
#include "registry/driver/registry_router.h"
#include "registry/driver/standby_store.h"
#include "registry/validation/schema_cache.h"

namespace moldau::metrics {
class Registry;
}

namespace moldau::registry {

class Registry final : public ports::RegistryPort {
 public:
  struct Parts {
    io::Runtime& runtime;
    Partitions& partitions;
    ports::ImagesPort& images;
    ports::PeersPort& peers;
    ports::ControllerPort& controller;
    audit::AuditLog* audit;                                                      // may be null
    std::function<Permissions(io::Lane&, const ports::Client&)> permissions_of;  // on that lane
    BrokerId self;
    std::string inter_broker_listener;
    int16_t replication_factor;  // of a new _schemas; -1: not set
    bool may_turn_on;            // this broker has the listener
  };

  explicit Registry(Parts parts);

  io::Lane& lane() const { return lane_; }  // the router's
  // After the change was applied to the partitions.
  void apply(const ImageChange& change);
  void start();  // the broker is running
  void close();
  std::vector<std::string> problems() const;  // for the health check
  void add_metrics(metrics::Registry& registry) const;

  void execute(ports::RegistryCall call, Done done) override;

 private:
  void serve_here(ports::RegistryCall call, Done done);
  void clear_standbys();
  std::function<void(std::string)> setter_of(std::string& problem);

  const Parts p_;
  io::Lane& lane_;
  std::string of_shard_, of_takeover_;                // problems; empty: none
  std::array<std::atomic<uint64_t>, 3> responses_{};  // served, refused, failed
  std::atomic<int64_t> versions_ = -1;
  bool has_started_ = false;
  bool follows_topic_ = false;
  bool is_takeover_due_ = false;
  bool was_standby_ = false;
  std::vector<std::unique_ptr<StandbyStore>> standbys_;  // by lane
  CoordinatorRuntime<HostedStore> shards_;
  RegistryRouter router_;
  SchemaCache schemas_{lane_, p_.runtime.pool(), std::bind_front(&RegistryRouter::route, &router_)};
};

}  // namespace moldau::registry

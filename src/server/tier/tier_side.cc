#include "server/tier/tier_side.h"

#include <algorithm>

#include "config/cleanup_pause.h"
#include "config/value.h"
#include "metadata/defaults.h"
#include "metadata/topic_names.h"
#include "object_store/open/open_store.h"
#include "ports/configs.h"
#include "replication/partition/partitions.h"
#include "tiered/catalog/topic_catalog.h"
#include "tiered/read/remote_reader.h"
#include "tiered/upload/driver/led_partitions.h"

namespace moldau::server {

struct TierSide::OnTierLane {
  explicit OnTierLane(const Parts& parts)
      : options(config::read_tier_options(parts.given).value()),
        reader({parts.runtime, options, parts.directories, &parts.reserves}) {}

  void note_tiering_changes(const ClusterImage& image, const ClusterDelta& delta) {
    for (const ConfigResource& resource : delta.configs) {
      const auto is_set = [&](const ClusterImage& each, std::string_view key) {
        const std::string* value = each.config(resource.type, resource.name, key);
        return value && config::parse_boolean(*value) == true;
      };
      const auto is_tiered_in = [&](const ClusterImage& each) {
        return is_set(each, "remote.storage.enable");
      };
      const TopicImage* topic = image.topic(resource.name);
      if (!topic || is_tiered_in(image) == is_tiered_in(*delta.before)) continue;
      // A starting broker has not seen the change. Turning tiering off takes this key.
      const bool was_switched = delta.before->empty() ? is_set(image, "remote.log.delete.on.disable")
                                                      : delta.before->topic(topic->id) != nullptr;
      if (was_switched && image.topic(kRemoteLogMetadataTopic))
        reader.await_deletions(topic->id, static_cast<int32_t>(topic->partitions.size()),
                               catalog->late_write_window());
    }
  }

  const config::TierOptions options;
  std::unique_ptr<ports::ObjectStore> store;
  std::optional<tiered::TopicCatalog> catalog;
  tiered::RemoteReader reader;
  std::optional<tiered::LedPartitions> led;  // from start() to close()
};

TierSide::TierSide(Parts parts)
    : p_(std::move(parts)), lane_(p_.runtime.tier_lane()), tier_(std::make_unique<OnTierLane>(p_)) {
  for (size_t i = 0; i < p_.partitions.lanes(); ++i) {
    PartitionHost& host = *p_.partitions.lane(i).host();
    host.remote_logs = &tier_->reader;
    host.on_tier_event = [this](const TopicPartition& id) {
      lane_.post([this, id] {
        if (tier_->led) tier_->led->wake(id);
      });
    };
  }
}

TierSide::~TierSide() = default;

Status TierSide::start(const std::string& cluster_id) {
  const config::StoreOptions& options = tier_->options.store;
  io::BlockingPool& pool = options.root.empty() ? p_.runtime.tier_pool() : p_.runtime.store_pool();
  TRY_ASSIGN(auto store, object_store::open_store(options, p_.runtime, lane_, pool,
                                                  p_.directories.front() + "/.tier-root"));
  lane_.post([this, &tier = *tier_, store = std::move(store), id = cluster_id]() mutable {
    tier.store = std::move(store);
    tier.catalog.emplace(tiered::CatalogParts{p_.runtime, p_.peers, p_.controller, tier.options, p_.self,
                                              p_.listener, id, p_.directories.front(), stored_metadata_end_});
    tier.reader.start(*tier.store, *tier.catalog);
    tier.led.emplace(tiered::LedPartitions::Parts{p_.runtime, p_.partitions, *tier.store, *tier.catalog,
                                                  tier.options, p_.self, id});
    tier.catalog->start(*tier.store);
  });
  return {};
}

void TierSide::apply(std::shared_ptr<const ClusterImage> image, std::shared_ptr<const ClusterDelta> delta) {
  if (delta->before->empty() || std::ranges::any_of(delta->configs, bears_on_brokers)) set_limits(*image);
  lane_.post([&tier = *tier_, self = p_.self, image = std::move(image), delta = std::move(delta)] {
    if (!tier.led) return;
    tier.note_tiering_changes(*image, *delta);
    tier.reader.apply(image, self);
    tier.catalog->apply(image);
    tier.led->apply(image, *delta);
  });
}

void TierSide::set_limits(const ClusterImage& image) {
  const config::BrokerValues values = ports::broker_values(p_.given, image, p_.self);
  const config::TierLimits limits = config::read_tier_limits(values);
  for (size_t i = 0; i < p_.partitions.lanes(); ++i) {
    PartitionHost& host = *p_.partitions.lane(i).host();
    host.lane.run(
        [&host, limits] { host.start_at_pending_upload = limits.follower_starts_at_pending_upload; });
  }
  lane_.post([&tier = *tier_, limits, paused = config::is_cleanup_paused(values)] {
    if (!tier.led) return;
    tier.reader.set_limits(limits);
    tier.catalog->set_limits(limits);
    tier.led->set_limits(limits);
    tier.led->set_cleanup_paused(paused);
  });
}

void TierSide::describe(std::function<void(ports::TierStatus)> done) {
  lane_.post([&tier = *tier_, done = std::move(done)] {
    if (!tier.led) return done({});
    tier.led->describe([&tier, done](ports::TierStatus status) {
      tier.catalog->report(status);
      tier.reader.add_status(status);
      if (status.read_error.empty()) status.read_error = tier.store->stall();
      done(std::move(status));
    });
  });
}

void TierSide::close(io::Task done) {
  lane_.post([this, &tier = *tier_, done = std::move(done)]() mutable {
    tier.led.reset();
    tier.reader.close();
    if (tier.catalog) tier.catalog->close();
    tier.store.reset();
    p_.runtime.control_lane().post(std::move(done));
  });
}

}  // namespace moldau::server

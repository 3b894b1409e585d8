#include "registry/driver/registry.h"

#include <fmt/format.h>

#include <utility>

#include "metadata/schemas_topic.h"
#include "ports/metrics.h"
#include "replication/partition/partitions.h"

namespace moldau::registry {
namespace {

std::string why_not_served(BrokerId self, ErrorCode error) {
  switch (error) {
    case ErrorCode::kCoordinatorLoadInProgress:
      return fmt::format("Broker {} is still loading _schemas.", self.value);
    case ErrorCode::kNotEnoughReplicas:
    case ErrorCode::kCoordinatorNotAvailable: return "Too few replicas of _schemas are in sync.";
    default: return "The leader of _schemas is changing.";
  }
}

}  // namespace

Registry::Registry(Parts parts)
    : p_(std::move(parts)),
      lane_(*p_.runtime.lanes().back()),
      shards_({p_.runtime, p_.partitions, p_.self, std::string(kSchemasTopic), "", {}},
              [this](const ShardIdentity& identity) {
                return std::make_unique<HostedStore>(
                    HostedStore::Parts{p_.runtime, p_.audit, setter_of(of_shard_), versions_}, identity);
              }),
      router_({{{lane_, p_.peers, [this] { return &p_.images.current(lane_); }, p_.inter_broker_listener,
                 fmt::format("broker-{}-registry", p_.self.value)},
                p_.runtime.logger(),
                p_.controller,
                p_.replication_factor},
               p_.self,
               p_.may_turn_on,
               [this](ports::RegistryCall call, Done done) { serve_here(std::move(call), std::move(done)); },
               setter_of(of_takeover_)}) {
  for (size_t i = 0; i < p_.partitions.lanes(); ++i) {
    standbys_.push_back(std::make_unique<StandbyStore>(p_.runtime, p_.partitions.lane(i)));
    p_.partitions.lane(i).host()->check_schemas = [this](std::shared_ptr<const SchemaRules> rules) {
      return std::make_shared<BatchCheck>(schemas_, std::move(rules));
    };
  }
}

void Registry::clear_standbys() {
  for (size_t i = 0; i < standbys_.size(); ++i)
    p_.partitions.lane(i).lane().run([&standby = *standbys_[i]] { standby.clear(); });
}

std::function<void(std::string)> Registry::setter_of(std::string& problem) {
  return [&home = p_.runtime.control_lane(), &problem](std::string text) {
    home.run([&problem, text = std::move(text)] { problem = text; });
  };
}

// While the registry is off, _schemas is another registry's topic. The shard then sees an image without it, and is not loaded.
void Registry::apply(const ImageChange& change) {
  const bool is_on = is_registry_on(*change.image);
  if (is_on)
    shards_.apply(change);
  else if (follows_topic_)
    shards_.apply({std::make_shared<const ClusterImage>(), change.delta});
  if (!std::exchange(follows_topic_, is_on) && is_on) clear_standbys();
  const bool stands_by = is_standby(*change.image);
  if (std::exchange(was_standby_, stands_by) && !stands_by) clear_standbys();
  const bool is_due = p_.may_turn_on && !is_on && !stands_by && change.image->topic(kSchemasTopic) != nullptr;
  if (std::exchange(is_takeover_due_, is_due) != is_due && has_started_) start();
}

void Registry::start() {
  has_started_ = true;
  lane_.post([this, is_due = is_takeover_due_] { router_.set_takeover_due(is_due); });
}

void Registry::close() {
  has_started_ = false;
  lane_.run([this] {
    schemas_.close();
    router_.close();
  });
  shards_.close([] {});
  clear_standbys();
}

std::vector<std::string> Registry::problems() const {
  std::vector<std::string> messages{of_shard_, of_takeover_};
  std::erase(messages, "");
  return messages;
}

void Registry::add_metrics(metrics::Registry& registry) const {
  registry.add([this](const metrics::Scrape& /*scrape*/) -> metrics::Writer {
    return [this, problems = problems().size()](metrics::PrometheusText& out) {
      constexpr std::string_view kResults[] = {"served", "refused", "failed"};
      out.family("moldau_registry_requests_total", "counter",
                 "requests to the schema registry that this broker has received");
      for (size_t i = 0; i < responses_.size(); ++i)
        out.sample().label("result", kResults[i]).value(responses_[i].load());
      out.family("moldau_registry_problems", "gauge",
                 "problems of the schema registry that need an operator");
      out.sample().value(problems);
      out.family("moldau_registry_versions", "gauge", "versions of schemas, on the leader of _schemas");
      if (const int64_t versions = versions_; versions >= 0) out.sample().value(versions);
    };
  });
}

void Registry::execute(ports::RegistryCall call, Done done) {
  lane_.run([this, call = std::move(call), done = std::move(done)]() mutable {
    if (call.is_forwarded) return serve_here(std::move(call), std::move(done));
    router_.route(
        std::move(call), [this, done = std::move(done)](Result<ports::RegistryReply> reply) mutable {
          ++responses_[reply->status < 400 ? 0 : reply->status < 500 || reply->status == 501 ? 1 : 2];
          done(std::move(reply));
        });
  });
}

void Registry::serve_here(ports::RegistryCall call, Done done) {
  Permissions permissions = call.client ? p_.permissions_of(lane_, *call.client) : Permissions();
  const ClusterImage& image = p_.images.current(lane_);
  if (is_standby(image) ||
      (call.target == kTakeoverPath && !is_registry_on(image) && image.topic(kSchemasTopic))) {
    const TopicPartition schemas{image.topic(kSchemasTopic)->id, PartitionId(0)};
    const size_t lane = p_.partitions.lane_of(schemas);
    Done back = [&home = lane_, done = std::move(done)](Result<ports::RegistryReply> reply) mutable {
      home.run([done = std::move(done), reply = std::move(reply)]() mutable { done(std::move(reply)); });
    };
    return p_.partitions.lane(lane).lane().run([&standby = *standbys_[lane], schemas, call = std::move(call),
                                                permissions = std::move(permissions),
                                                back = std::move(back)]() mutable {
      standby.execute(schemas, std::move(call), std::move(permissions), std::move(back));
    });
  }
  shards_.start<ports::RegistryReply>(
      lane_, shards_.place_of(lane_, ""),
      [call = std::move(call), permissions = std::move(permissions)](
          HostedStore& shard, ShardOperation& operation, HostedStore::Reply reply) mutable {
        shard.execute(operation, std::move(call), std::move(permissions), std::move(reply));
      },
      [self = p_.self, done = std::move(done)](Result<ports::RegistryReply> reply) mutable {
        if (reply) return done(std::move(reply));
        done(fail(ErrorCode::kNotCoordinator, why_not_served(self, reply.error().code)));
      });
}

}  // namespace moldau::registry

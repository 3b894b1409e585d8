#include "registry/driver/standby_store.h"

#include "metadata/schemas_topic.h"
#include "mirror/topic_mark.h"
#include "registry/driver/replies.h"

namespace moldau::registry {
namespace {

// Only loading calls it.
class ReplayedSchemas final : public Shard {
 public:
  Status replay(Bytes key, std::optional<Bytes> value, Offset offset, ProducerId /*producer*/) override {
    store_.replay(as_text(key), value ? std::optional(as_text(*value)) : std::nullopt, offset);
    return {};
  }
  void replay_end_transaction(ProducerId /*producer*/, bool /*committed*/) override {}
  void on_loaded(ShardOperation& /*operation*/, const ImageChange& /*change*/) override {}
  void on_image(ShardOperation& /*operation*/, const ImageChange& /*change*/) override {}
  std::optional<Instant> next_deadline() const override { return std::nullopt; }
  void on_deadline(ShardOperation& /*operation*/) override {}
  void on_unloaded() override {}

  const Store& store() const { return store_; }

 private:
  Store store_;
};

}  // namespace

bool is_standby(const ClusterImage& image) {
  const auto mark = is_registry_on(image) ? std::nullopt : mirror::TopicMark::read(image, kSchemasTopic);
  return mark && mark->state != mirror::State::kStopped;
}

void StandbyStore::execute(const TopicPartition& schemas, ports::RegistryCall call, Permissions permissions,
                           Done done) {
  const auto partition = lane_.find(schemas);
  if (!partition || !partition->has_log() || !partition->leads())
    return done(fail(ErrorCode::kNotCoordinator, "The leader of _schemas is changing."));
  if (const Position now{schemas, partition->log().log_end()}; now != loaded_) {
    if (!is_loading_) load(partition, now);
    return done(fail(ErrorCode::kNotCoordinator, "The copy of _schemas is being loaded."));
  }
  runtime_.pool().call(
      lane_.lane(),
      [store = store_, permissions = std::move(permissions), call = std::move(call)] {
        return serve_api(store, permissions, {call.method, call.target, call.body});
      },
      [done = std::move(done)](Outcome outcome) mutable {
        if (outcome.records.empty())
          return done(ports::RegistryReply{outcome.status, std::move(outcome.body)});
        done(reply_of(
            {Code::kNotPermitted, "The schema registry is read-only while a mirror copies _schemas."}));
      });
}

void StandbyStore::load(const std::shared_ptr<Partition>& partition, const Position& position) {
  constexpr int32_t kLoadBufferBytes = 1 << 20;
  is_loading_ = true;
  load_ = std::make_shared<ShardLoad>(runtime_, lane_.lane(), partition, std::make_unique<ReplayedSchemas>(),
                                      kLoadBufferBytes,
                                      [this, position](const Result<std::unique_ptr<Shard>>& shard) {
                                        is_loading_ = false;
                                        if (!shard) return;
                                        store_ = dynamic_cast<const ReplayedSchemas&>(**shard).store();
                                        loaded_ = position;
                                      });
  load_->start();
}

void StandbyStore::clear() {
  if (load_) std::exchange(load_, nullptr)->cancel();
  is_loading_ = false;
  store_ = {};
  loaded_ = {};
}

}  // namespace moldau::registry

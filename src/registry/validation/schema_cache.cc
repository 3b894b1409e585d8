#include "registry/validation/schema_cache.h"

#include <utility>

#include "registry/api/refusal.h"
#include "registry/api/routes.h"

namespace moldau::registry {
namespace {

constexpr Duration kLookupPatience = std::chrono::seconds(2);
constexpr Duration kRefreshInterval = std::chrono::seconds(30);
constexpr size_t kMaxKnownBytes = 16 << 20;  // of the responses

}  // namespace

KnownSchemas SchemaCache::known() const {
  const std::lock_guard lock(mutex_);
  return known_;
}

// While the registry is away, the lookup goes on without the batch. So the producer's retry finds the schema.
void SchemaCache::load(std::shared_ptr<BatchCheck> check, io::Lane& lane, io::Task done) {
  lane_.post([this, load = Load{std::move(check), &lane, std::move(done)}]() mutable {
    load.first_lookup = lookups_ + 1;
    loads_.push_back(std::move(load));
    const bool is_closed = !lifetime_.watch().alive();
    if (!is_closed) ask_next();
    is_closed || is_away_ ? on_silence() : finish_loads();
  });
}

void SchemaCache::close() {
  lifetime_.end();
  patience_.cancel();
  refresh_timer_.cancel();
  on_silence();
}

void SchemaCache::ask_next() {
  const auto waiting =
      std::ranges::find_if(loads_, [](const Load& load) { return !load.check->wanted().empty(); });
  if (is_asking_ || (waiting == loads_.end() && to_refresh_.empty())) return;
  const SchemaName name = *(waiting == loads_.end() ? to_refresh_ : waiting->check->wanted()).begin();
  to_refresh_.erase(name);
  is_asking_ = true;
  ++lookups_;
  patience_ = lane_.after(kLookupPatience, [this] { on_silence(); });
  route_({.method = "GET", .target = std::string(kValidationPath) + name.text()},
         [this, name](Result<ports::RegistryReply> reply) {
           lane_.post(lifetime_.guard(
               [this, name, reply = *std::move(reply)]() mutable { on_reply(name, std::move(reply)); }));
         });
}

void SchemaCache::on_reply(SchemaName name, ports::RegistryReply reply) {
  const auto has_code = [&](Code code) {
    const json::Value refusal = json::parse(reply.body).value_or(nullptr);
    return json::as_integer<int32_t>(json::find(&refusal, "error_code")) == static_cast<int32_t>(code);
  };
  if (reply.status != 200 && has_code(Code::kNoSchema))
    return on_answer(name, invalid_request("the registry has no such schema"));
  if (reply.status != 200 && has_code(Code::kOff))
    return on_answer(name, invalid_request("the schema registry is off"));
  const auto* cached = known_.find(name);
  pool_.call(
      lane_,
      [body = std::move(reply.body), before = cached ? *cached : nullptr] {
        return before && before->hash == std::hash<std::string_view>()(body) ? before
                                                                             : KnownSchema::read(body);
      },
      lifetime_.guard([this, name](std::shared_ptr<const KnownSchema> schema) {
        if (schema) return on_answer(name, std::move(schema));
        is_asking_ = false;
        to_refresh_.clear();
        on_silence();
        patience_ = lane_.after(kLookupPatience, [this] { is_away_ = false; });
      }));
}

void SchemaCache::on_answer(SchemaName name, const BatchCheck::Answer& answer) {
  is_asking_ = is_away_ = false;
  patience_.cancel();
  store(name, answer.value_or(nullptr));
  for (const Load& load : loads_)
    if (load.first_lookup <= lookups_ && load.check->wanted().contains(name))
      load.check->answer(name, answer);
  finish_loads();
  ask_next();
}

void SchemaCache::on_silence() {
  is_away_ = true;
  for (const Load& load : loads_) load.check->give_up();
  finish_loads();
}

void SchemaCache::finish_loads() {
  for (Load& load : std::exchange(loads_, {})) {
    if (load.check->wanted().empty())
      load.lane->post(std::move(load.done));
    else
      loads_.push_back(std::move(load));
  }
}

// Without room, those that are not in use go first.
void SchemaCache::store(SchemaName name, std::shared_ptr<const KnownSchema> schema) {
  KnownSchemas next = known_;
  const auto drop = [&](const SchemaName& which) {
    const auto* found = next.find(which);
    if (!found) return;
    bytes_ -= (*found)->bytes;
    next.erase(which);
  };
  drop(name);
  for (const bool drops_used : {false, true})
    if (schema && bytes_ + schema->bytes > kMaxKnownBytes)
      known_.for_each([&](const SchemaName& other, const auto& kept) {
        if (drops_used ? bytes_ > kMaxKnownBytes / 2 : !kept->is_used) drop(other);
      });
  if (schema) {
    bytes_ += schema->bytes;
    next.set(name, std::move(schema));
    if (!std::exchange(refreshes_, true))
      refresh_timer_ = lane_.after(kRefreshInterval, [this] { refresh(); });
  }
  const std::lock_guard lock(mutex_);
  std::swap(known_, next);
}

// So a schema that was deleted permanently stops passing.
void SchemaCache::refresh() {
  known_.for_each([this](const SchemaName& name, const auto& schema) {
    if (schema->is_used.exchange(false)) to_refresh_.insert(name);
  });
  refresh_timer_ = lane_.after(kRefreshInterval, [this] { refresh(); });
  ask_next();
}

}  // namespace moldau::registry

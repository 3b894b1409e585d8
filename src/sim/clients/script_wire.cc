#include "sim/clients/script_wire.h"

#include <algorithm>
#include <set>
#include <utility>

namespace moldau::sim {
namespace {

constexpr size_t kScriptStackBytes = 1 << 20;
thread_local ScriptWire* starting_script = nullptr;  // makecontext() passes no pointers

std::unexpected<io::IoError> wire_failure(io::IoError::Kind kind, const io::Endpoint& at) {
  return std::unexpected(io::IoError{kind, at.host + " has not responded"});
}

}  // namespace

ScriptWire::ScriptWire(const ClientWorld& world, std::function<void()> script)
    : world_(world), script_(std::move(script)) {}

ScriptWire::~ScriptWire() {
  is_ending_ = true;
  resume();
  for (const auto& [host, connection] : connections_) connection->close();
}

client::ClusterOptions ScriptWire::cluster_options() const {
  return {.bootstrap = world_.brokers,
          .timeout = std::chrono::seconds(4),
          .software_version = "1",
          .on_wait = {}};
}

// ---- the two stacks

void ScriptWire::start() {
  stack_ = std::make_unique_for_overwrite<char[]>(kScriptStackBytes);
  getcontext(&own_);
  own_.uc_stack = {.ss_sp = stack_.get(), .ss_flags = 0, .ss_size = kScriptStackBytes};
  own_.uc_link = &caller_;
  makecontext(&own_, enter, 0);
  starting_script = this;
  swapcontext(&caller_, &own_);
}

void ScriptWire::enter() {
  starting_script->script_();
}

void ScriptWire::resume() {
  if (std::exchange(is_waiting_, false)) swapcontext(&caller_, &own_);
}

void ScriptWire::wait_for(const std::function<bool()>& condition, Instant until) {
  io::Timer timer;
  if (!is_ending_) timer = world_.lane.after(until - now(), [this] { resume(); });
  while (!condition() && now() < until) {
    if (is_ending_) {
      skipped_ += until - now();
    } else {
      is_waiting_ = true;
      swapcontext(&own_, &caller_);
    }
  }
}

void ScriptWire::pause(Duration how_long) {
  wait_for([] { return false; }, now() + how_long);
}

// ---- requests

void ScriptWire::connect(const std::vector<client::Outgoing>& batch, Instant until) {
  const auto opening = std::make_shared<std::set<std::string>>();
  for (const client::Outgoing& each : batch) {
    const auto known = connections_.find(each.to.host);
    if ((known != connections_.end() && known->second->open()) || !opening->insert(each.to.host).second)
      continue;
    KafkaConnection::open(world_.runtime, world_.lane, each.to,
                          [this, awaited = std::weak_ptr(opening),
                           host = each.to.host](const std::shared_ptr<KafkaConnection>& connection) {
                            const auto hosts = awaited.lock();
                            if (!hosts) return;
                            if (connection) connections_[host] = connection;
                            hosts->erase(host);
                            world_.lane.post(lifetime_.guard([this] { resume(); }));
                          });
  }
  // The others still get their requests.
  wait_for([&] { return opening->empty(); }, now() + ((until - now()) / 2));
}

std::vector<io::IoResult<Buffer>> ScriptWire::exchange(std::vector<client::Outgoing> batch, Duration limit) {
  using Kind = io::IoError::Kind;
  using Outcome = std::optional<io::IoResult<Buffer>>;
  const Instant until = now() + limit;
  if (!is_ending_) connect(batch, until);
  const auto outcomes = std::make_shared<std::vector<Outcome>>(batch.size());
  for (size_t i = 0; i < batch.size() && !is_ending_; ++i) {
    const auto connection = connections_.find(batch[i].to.host);
    if (connection == connections_.end() || !connection->second->open()) {
      (*outcomes)[i] = wire_failure(Kind::kUnreachable, batch[i].to);
      continue;
    }
    connection->second->send(batch[i].frame, [this, awaited = std::weak_ptr(outcomes), i,
                                              at = batch[i].to](std::optional<Buffer> frame) {
      const auto all = awaited.lock();
      if (!all) return;
      (*all)[i] = frame ? io::IoResult<Buffer>(*std::move(frame)) : wire_failure(Kind::kClosed, at);
      world_.lane.post(lifetime_.guard([this] { resume(); }));
    });
  }
  wait_for([&] { return std::ranges::all_of(*outcomes, &Outcome::has_value); }, until);
  std::vector<io::IoResult<Buffer>> results;
  results.reserve(batch.size());
  for (size_t i = 0; i < batch.size(); ++i)
    results.push_back((*outcomes)[i].value_or(wire_failure(Kind::kFailed, batch[i].to)));
  for (size_t i = 0; i < batch.size() && !is_ending_; ++i)
    if (auto silent =
            results[i] ? decltype(connections_)::node_type() : connections_.extract(batch[i].to.host))
      silent.mapped()->close();
  return results;
}

io::IoResult<http::Response> ScriptWire::get(const io::Endpoint& at, const std::string& /*target*/,
                                             Duration /*limit*/) {
  return wire_failure(io::IoError::Kind::kRefused, at);
}

}  // namespace moldau::sim

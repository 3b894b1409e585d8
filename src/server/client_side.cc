#include "server/client_side.h"

#include <fmt/format.h>

#include <algorithm>
#include <climits>
#include <utility>

#include "config/value.h"
#include "io/fan_out.h"
#include "net/login/listener_mechanisms.h"
#include "server/faults/fault_hook.h"

namespace moldau::server {

// One lane's connections. Sockets that come before their listener is opened wait here.
struct ClientSide::Lane {
  struct Waiting {
    size_t listener;
    std::unique_ptr<io::Socket> socket;
  };
  std::vector<Waiting> waiting;
  std::vector<Waiting> strangers;  // from no trusted network, until the nodes' addresses are known
  int64_t waiting_for_broker = 0, waiting_for_controller = 0;
  Table clients, controllers;  // null until they are opened
  bool closed = false;
  io::Timer close_timer;

  // A broker that misses a controller's response repeats its request, which then fails as already done. So the controller's
  // responses get until `deadline` to leave.
  void close(io::Lane& lane, Instant deadline, io::Task done) {
    if (controllers && controllers->has_unsent_responses() && lane.clock().now() < deadline) {
      close_timer =
          lane.after(std::chrono::milliseconds(1), [this, &lane, deadline, done = std::move(done)]() mutable {
            close(lane, deadline, std::move(done));
          });
      return;
    }
    close_timer.cancel();
    closed = true;
    waiting.clear();
    strangers.clear();
    if (controllers) controllers->close_all();
    if (clients) clients->close_all();
    done();
  }
};

namespace {

int connection_count(std::string_view text) {
  return static_cast<int>(
      std::clamp<int64_t>(config::parse_integer(config::trim(text)).value_or(INT_MAX), 0, INT_MAX));
}

// May wait for a name server.
net::AddressOverrides look_up_overrides(io::Transport& transport, std::string_view text) {
  std::vector<net::HostLimit> hosts;
  for (std::string_view entry : config::split_list(text)) {
    const size_t colon = entry.rfind(':');
    if (colon == entry.npos) continue;
    hosts.push_back(
        {std::string(config::trim(entry.substr(0, colon))), connection_count(entry.substr(colon + 1))});
  }
  return net::resolve_overrides(hosts, [&](const std::string& host) { return transport.addresses_of(host); });
}

std::vector<std::string> listener_names(const NodeOptions& options) {
  std::vector<std::string> names;
  for (const Listener& listener : options.listeners) names.push_back(listener.name);
  return names;
}

constexpr size_t kRequestMemory = 256 << 20;  // of all lanes, unless queued.max.request.bytes says otherwise
constexpr size_t kLeastOfLane = 16 << 20;
constexpr int64_t kMostWaiting = 1000;  // sockets of one lane
constexpr size_t kMostStrangers = 32;   // likewise

net::ConnectionOptions connection_options(const NodeOptions& options, size_t lanes) {
  net::ConnectionOptions connections;
  connections.max_frame_size = static_cast<size_t>(options.integer("socket.request.max.bytes"));
  const int64_t memory = options.integer("queued.max.request.bytes");
  connections.memory_limit = memory > 0
                                 ? std::max(static_cast<size_t>(memory) / lanes, net::MemoryBudget::kAlways)
                                 : std::max(kRequestMemory / lanes, kLeastOfLane);
  connections.max_idle = from_ms(options.integer("connections.max.idle.ms"));
  return connections;
}

}  // namespace

ClientSide::ClientSide(io::Runtime& runtime, const NodeOptions& options, NetworkGate& gate,
                       const net::DescriptorShares& descriptors)
    : runtime_(runtime),
      options_(options),
      gate_(gate),
      descriptors_(descriptors),
      quotas_(runtime, options.given, listener_names(options)),
      broker_limits_(std::make_shared<net::ConnectionLimits>(net::ConnectionLimits::Options{})),
      controller_limits_(std::make_shared<net::ConnectionLimits>(net::ConnectionLimits::Options{})),
      connection_options_(connection_options(options, runtime.lanes().size())) {
  for (size_t i = 0; i < runtime.all_lanes().size(); ++i) lanes_.push_back(std::make_unique<Lane>());
  for (const Listener& listener : options.listeners) needs_login_.push_back(needs_login(options, listener));
  connection_options_.on_excess = [this] { close_excess(); };
}

ClientSide::~ClientSide() = default;

Status ClientSide::listen(const NodeSecurity& security) {
  settings_ = settings_of({options_.given});
  quotas_.set_listener_rates({options_.given}, settings_.limits.protected_listener);
  use_overrides(settings_.overrides, look_up_overrides(runtime_.transport(), settings_.overrides));
  apply_limits();
  for (size_t i = 0; i < options_.listeners.size(); ++i) sasl_.push_back(security.sasl_of_listener(i));
  for (size_t i = 0; i < options_.listeners.size(); ++i) {
    const Listener& listener = options_.listeners[i];
    auto bound =
        security.of_listener(i).listen(listener.address, lanes_of(is_of_controllers(i)),
                                       [this, i](io::Lane& lane, std::unique_ptr<io::Socket> socket) {
                                         accepted(lane, i, std::move(socket));
                                       });
    if (!bound) {
      const bool taken = bound.error().kind == io::IoError::Kind::kBusy;
      return fail(ErrorCode::kInvalidConfig,
                  fmt::format("the listener {}: {}. {} in listeners.", listener.name, bound.error().message,
                              taken ? "Stop the process that uses the address, or set another address"
                                    : "Set an address of this machine"));
    }
    listeners_.push_back(std::move(*bound));
  }
  return {};
}

ClientSide::Settings ClientSide::settings_of(const config::BrokerValues& values) const {
  const auto text = [&](std::string_view key) {
    return config::broker_value(*config::find(config::broker_keys(), key), values).value_or("");
  };
  Settings settings;
  settings.limits.max_connections = connection_count(text("max.connections"));
  settings.limits.max_per_address = connection_count(text("max.connections.per.ip"));
  settings.overrides = text("max.connections.per.ip.overrides");
  const auto prefixed = config::other_broker_values(values);
  size_t broker_listeners = 0;
  for (size_t i = 0; i < options_.listeners.size(); ++i) {
    const std::string& name = options_.listeners[i].name;
    const std::string limit_key = ListenerSecurity{.name = name}.prefix() + "max.connections";
    if (const auto own = prefixed.find(limit_key); own != prefixed.end())
      settings.limits.per_listener[name] = connection_count(own->second);
    if (is_of_controllers(i) || name == options_.inter_broker_listener_name)
      settings.limits.node_listeners.insert(name);
    if (!is_of_controllers(i)) ++broker_listeners;
  }
  if (broker_listeners > 1) settings.limits.protected_listener = options_.inter_broker_listener_name;
  return settings;
}

void ClientSide::set_limits(const config::BrokerValues& values) {
  if (!open_.watch().alive()) return;
  settings_ = settings_of(values);
  quotas_.set_listener_rates(values, settings_.limits.protected_listener);
  if (!resolving_) resolve_overrides();
}

void ClientSide::when_limits_apply(io::Task done) {
  if (!resolving_) return done();
  on_limits_applied_ = std::move(done);
}

void ClientSide::close_controller_connections() {
  const Table& table = lanes_[static_cast<size_t>(runtime_.control_lane().index())]->controllers;
  if (table) table->close_all();
}

// The limits change together: max.connections.per.ip=0 without its overrides would refuse every client.
void ClientSide::resolve_overrides() {
  resolving_ = settings_.overrides != resolved_text_;
  if (!resolving_) {
    apply_limits();
    close_excess();
    if (on_limits_applied_) std::exchange(on_limits_applied_, nullptr)();
    return;
  }
  runtime_.pool().call(
      runtime_.control_lane(),
      [&transport = runtime_.transport(), text = settings_.overrides] {
        return look_up_overrides(transport, text);
      },
      open_.guard([this, text = settings_.overrides](net::AddressOverrides resolved) {
        use_overrides(text, std::move(resolved));
        resolve_overrides();  // the value may have changed again
      }));
}

void ClientSide::use_overrides(std::string text, net::AddressOverrides resolved) {
  for (const std::string& host : resolved.unknown_hosts) {
    runtime_.logger().limited(
        io::Level::kWarn, "net",
        fmt::format("ignoring {} in max.connections.per.ip.overrides: the name cannot be resolved", host));
  }
  resolved_text_ = std::move(text);
  per_address_ = std::move(resolved.per_address);
}

void ClientSide::apply_limits() {
  net::ConnectionLimits::Options limits = settings_.limits;
  limits.per_address = per_address_;
  limits.sockets = descriptors_.broker;
  broker_limits_->set_options(limits);
  limits.sockets = descriptors_.controller;
  controller_limits_->set_options(std::move(limits));
}

// On any lane.
void ClientSide::close_excess() {
  if (broker_limits_->has_excess() || controller_limits_->has_excess())
    for_each_table(&net::ConnectionTable::close_excess);
}

std::vector<io::Endpoint> ClientSide::bound() const {
  std::vector<io::Endpoint> out;
  for (const auto& listener : listeners_) out.push_back(listener->local());
  return out;
}

bool ClientSide::is_of_controllers(size_t listener) const {
  const auto& controllers = options_.controller_listener_names;
  return std::ranges::find(controllers, options_.listeners[listener].name) != controllers.end();
}

std::vector<io::Lane*> ClientSide::lanes_of(bool controllers) const {
  if (controllers) return {&runtime_.control_lane()};
  return {runtime_.lanes().begin(), runtime_.lanes().end()};
}

void ClientSide::accepted(io::Lane& at, size_t listener, std::unique_ptr<io::Socket> socket) {
  Lane& lane = *lanes_[static_cast<size_t>(at.index())];
  if (lane.closed) return;
  const Table& table = is_of_controllers(listener) ? lane.controllers : lane.clients;
  if (table && !is_trusted(listener, *socket)) return hold_stranger(at, listener, std::move(socket));
  if (table) return table->add(std::move(socket), options_.listeners[listener].name, sasl_[listener]);
  // These use the descriptors that the listener's connections will use.
  const bool of_controllers = is_of_controllers(listener);
  const net::SocketShare& share = of_controllers ? descriptors_.controller : descriptors_.broker;
  const int64_t of_lane =
      (share.descriptors + share.reserve) / static_cast<int64_t>(lanes_of(of_controllers).size());
  int64_t& waiting = of_controllers ? lane.waiting_for_controller : lane.waiting_for_broker;
  if (waiting >= std::min(of_lane, kMostWaiting)) return;  // closes it: the client comes again
  ++waiting;
  lane.waiting.push_back({listener, std::move(socket)});
}

bool ClientSide::is_trusted(size_t listener, const io::Socket& socket) const {
  if (needs_login_[listener]) return true;
  const std::string peer = socket.peer().host;
  return gate_.admits(peer) || peer == socket.local().host;
}

void ClientSide::hold_stranger(io::Lane& at, size_t listener, std::unique_ptr<io::Socket> socket) {
  auto& strangers = lanes_[static_cast<size_t>(at.index())]->strangers;
  if (strangers.size() >= kMostStrangers) return;  // closes it: a node comes again
  strangers.push_back({listener, std::move(socket)});
  if (strangers.size() > 1) return;
  runtime_.control_lane().post(
      [this, &at] { gate_.look_up_nodes([this, &at] { at.post([this, &at] { judge_strangers(at); }); }); });
}

void ClientSide::judge_strangers(io::Lane& at) {
  for (auto& [listener, socket] : std::exchange(lanes_[static_cast<size_t>(at.index())]->strangers, {})) {
    if (is_trusted(listener, *socket)) {
      accepted(at, listener, std::move(socket));
      continue;
    }
    const std::string peer = socket->peer().host;
    runtime_.logger().limited(io::Level::kWarn, "net",
                              fmt::format("refused a connection from {} on listener {}: {}", peer,
                                          options_.listeners[listener].name, gate_.refusal(peer)));
  }
}

void ClientSide::close_untrusted() {
  gate_.look_up_nodes([this] {
    for_each_table([this](net::ConnectionTable& table) {
      table.close_where([this](const net::Connection& connection) {
        const auto listener =
            std::ranges::find(options_.listeners, connection.client().listener, &Listener::name);
        return is_trusted(static_cast<size_t>(listener - options_.listeners.begin()), connection.socket())
                   ? std::string()
                   : gate_.refusal(connection.client().address.host);
      });
    });
  });
}

void ClientSide::close_revoked() {
  if (open_.watch().alive()) for_each_table(&net::ConnectionTable::close_revoked);
}

void ClientSide::for_each_table(const std::function<void(net::ConnectionTable&)>& visit) {
  for (io::Lane* at : runtime_.all_lanes()) {
    at->post([&lane = *lanes_[static_cast<size_t>(at->index())], visit] {
      if (lane.clients) visit(*lane.clients);
      if (lane.controllers) visit(*lane.controllers);
    });
  }
}

void ClientSide::open_controllers(api::Services& services) {
  connection_options_.audit = services.audit;
  services.quotas = &quotas_.quotas();
  for (sasl::ListenerMechanisms* mechanisms : sasl_)
    if (mechanisms) mechanisms->serve(services.images);
  broker_handlers_ = std::make_unique<api::Dispatcher>(services, protocol::ListenerKind::kBroker);
  controller_handlers_ = std::make_unique<api::Dispatcher>(services, protocol::ListenerKind::kController);
  if (options_.faults)
    fault_hook_ = std::make_unique<FaultHook>(open_.watch(), *options_.faults, *broker_handlers_,
                                              services.images, lanes_.size());
  open(&Lane::controllers, *controller_handlers_);
}

void ClientSide::open_brokers() {
  open(&Lane::clients, fault_hook_ ? *fault_hook_ : *broker_handlers_);
}

void ClientSide::open(Table Lane::*table, api::RequestHandler& handlers) {
  const bool controllers = table == &Lane::controllers;
  for (io::Lane* at : lanes_of(controllers)) {
    at->run([this, at, table, controllers, &handlers] {
      Lane& lane = *lanes_[static_cast<size_t>(at->index())];
      net::ConnectionOptions options = connection_options_;
      options.rates = &quotas_.connection_rates(controllers);
      if (controllers) {
        options.kind = protocol::ListenerKind::kController;
        options.on_closed = on_controller_close_;
        options.memory_limit *= runtime_.lanes().size();  // one table has the share of all lanes
      }
      lane.waiting_for_broker = lane.waiting_for_controller = 0;
      lane.*table = std::make_unique<net::ConnectionTable>(
          *at, runtime_, std::move(options), controllers ? controller_limits_ : broker_limits_, handlers);
      for (auto& [listener, socket] : std::exchange(lane.waiting, {}))
        accepted(*at, listener, std::move(socket));
    });
  }
}

metrics::ConnectionSample ClientSide::sample(size_t lane) const {
  metrics::ConnectionSample into;
  for (const auto* table : {lanes_[lane]->clients.get(), lanes_[lane]->controllers.get()}) {
    if (!table) continue;
    for (const auto& [listener, count] : table->by_listener()) into.connections[listener] += count;
    into.authentications.insert(table->authentications().begin(), table->authentications().end());
    into.request_memory += table->budget().used();
    // Each role has a budget of queued.max.request.bytes. The sum of both limits would hide that one is used up.
    if (!options_.is_broker || table == lanes_[lane]->clients.get())
      into.request_memory_limit += table->budget().limit();
    table->metrics().for_each(
        [&](int16_t key, const metrics::ApiCounters& api) { into.apis[key].merge(api); });
  }
  return into;
}

std::vector<ports::ClientSample> ClientSide::sample_clients(size_t lane) const {
  const Table& table = lanes_[lane]->clients;
  return table ? table->sample_clients() : std::vector<ports::ClientSample>();
}

void ClientSide::close(io::Task done) {
  static constexpr Duration kMaxSendAtClose = std::chrono::milliseconds(100);
  listeners_.clear();
  open_.end();
  gate_.close();
  quotas_.stop();
  const std::vector<io::Lane*> lanes = runtime_.all_lanes();
  const auto close_lane = [this, lanes](size_t index, io::Task closed) {
    // Behind the responses that are on their way to the lane.
    io::Lane* at = lanes[index];
    at->post([at, &lane = *lanes_[index], closed = std::move(closed)]() mutable {
      at->post([at, &lane, closed = std::move(closed)]() mutable {
        lane.close(*at, at->clock().now() + kMaxSendAtClose, std::move(closed));
      });
    });
  };
  io::fan_out(runtime_.control_lane(), lanes, close_lane, std::move(done));
}

}  // namespace moldau::server

#include "net/connection_table.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "net/login_audit.h"
#include "net/node_client_id.h"
#include "security/quota/driver/node_quotas.h"

namespace moldau::net {

ConnectionTable::ConnectionTable(io::Lane& lane, io::Runtime& runtime, ConnectionOptions options,
                                 std::shared_ptr<ConnectionLimits> limits, api::RequestHandler& handler)
    : lane_(lane),
      runtime_(runtime),
      logger_(runtime.logger()),
      options_(std::move(options)),
      limits_(std::move(limits)),
      handler_(handler),
      budget_(options_.memory_limit),
      responses_(lane, std::max(options_.memory_limit / 2, Connection::kMaxUnsent)),
      sasl_{lane, {lane, runtime.pool()}, handler, options_.memory_limit / 8, 0, {}, options_.audit} {}

ConnectionTable::~ConnectionTable() {
  close_all();
}

// Controllers send only the metadata log. A broker's file is LOG_DIRECTORY/TOPIC-PARTITION/SEGMENT.
io::BlockingPool& ConnectionTable::pool_for(const io::File& file) {
  if (options_.kind == protocol::ListenerKind::kController) return runtime_.metadata_pool();
  const auto parent = [](std::string_view path) { return path.substr(0, path.rfind('/')); };
  return runtime_.directory_pool(parent(parent(file.path())));
}

void ConnectionTable::add(std::unique_ptr<io::Socket> socket, const std::string& listener,
                          SaslListener* sasl) {
  auto client = std::make_shared<api::ConnectedClient>();
  client->address = socket->peer();
  client->listener = listener;
  const quota::Admission admission =
      options_.rates ? options_.rates->admit(listener, client->address.host, lane_.clock().now())
                     : quota::Admission{};
  if (!admission.refusal.empty()) return close_later(std::move(socket), admission.delay, admission.refusal);
  ConnectionLimits::Entry entry{client->address.host, listener};
  auto refusal = limits_->admit(entry);
  if (refusal && refusal->crowded && !provisional_.empty()) {
    // A node sends its first request at once, so the oldest of these is the least likely to be one.
    provisional_.front().connection->end(refusal->reason);
    refusal = limits_->admit(entry);
  }
  if (refusal) {
    logger_.limited(
        io::Level::kWarn, "net",
        fmt::format("closed a new connection from {}: {}", client->address.text(), refusal->reason));
    return;
  }
  auto connection = std::make_shared<Connection>(*this, std::move(socket), std::move(client));
  connection->entry = std::move(entry);
  if (sasl) connection->require_sasl(*sasl, sasl_);
  if (connection->entry.kind == ConnectionLimits::Kind::kProvisional) {
    provisional_.push_back({connection.get(), lane_.after(admission.delay + kIdentifyLimit,
                                                          [this, weak = std::weak_ptr(connection)] {
                                                            if (const auto silent = weak.lock())
                                                              identify(*silent, false);
                                                          })});
  }
  connections_.push_back(connection);
  ++by_listener_[listener];
  connection->place = std::prev(connections_.end());
  if (admission.delay > Duration::zero()) connection->mute(admission.delay);
  connection->start();
  if (!sweep_timer_) schedule_sweep();
  if (connection->entry.kind == ConnectionLimits::Kind::kClient) make_room();
}

// The delay slows down a client that reconnects at once (KIP-612).
void ConnectionTable::close_later(std::unique_ptr<io::Socket> socket, Duration delay,
                                  std::string_view rate_key) {
  logger_.limited(
      io::Level::kWarn, "net",
      fmt::format("closed a new connection from {}: it exceeds {}", socket->peer().text(), rate_key));
  if (delay == Duration::zero() || closing_.size() >= kMaxClosing) return;
  const auto place = closing_.emplace(closing_.end(), std::move(socket), io::Timer());
  place->second = lane_.after(delay, [this, place] { closing_.erase(place); });
}

std::vector<ports::ClientSample> ConnectionTable::sample_clients() {
  const Instant now = lane_.clock().now();
  const auto shortened = [](const std::string& text) {
    return text.substr(0, ports::ClientSample::kMaxTextBytes);
  };
  std::vector<ports::ClientSample> samples;
  samples.reserve(connections_.size());
  for (const auto& connection : connections_) {
    const api::ConnectedClient& client = connection->client();
    samples.push_back({{connection->client_id, shortened(client.principal.name), client.address.host,
                        client.listener, shortened(client.client_software), shortened(client.client_version)},
                       connection->meter.rates(now),
                       now - connection->meter.opened()});
  }
  return samples;
}

void ConnectionTable::first_request(Connection& connection, Bytes frame) {
  connection.client_id = header_client_id(frame).substr(0, ports::ClientSample::kMaxTextBytes);
  if (!connection.uses_sasl() && connection.client().principal != ports::Principal())
    audit_login(options_.audit, connection.client(), connection.client_id, "TLS");
  identify(connection, is_from_node(frame, options_.kind));
}

void ConnectionTable::identify(Connection& connection, bool is_node) {
  const bool provisional = connection.entry.kind == ConnectionLimits::Kind::kProvisional;
  if (const auto refusal = limits_->identify(connection.entry, is_node))
    return connection.end(refusal->reason);
  if (!provisional) return;
  forget_provisional(connection);
  make_room();
}

void ConnectionTable::forget_provisional(const Connection& connection) {
  provisional_.remove_if([&](const Provisional& one) { return one.connection == &connection; });
}

void ConnectionTable::make_room() {
  if (!limits_->has_excess()) return;
  close_excess();
  if (options_.on_excess && limits_->has_excess()) options_.on_excess();
}

void ConnectionTable::close_excess() {
  std::vector<std::shared_ptr<Connection>> excess;  // ending one may end others
  for (const auto& connection : connections_) {
    if (!limits_->has_excess()) break;
    if (limits_->leave_if_excess(connection->entry)) excess.push_back(connection);
  }
  for (const auto& connection : excess)
    connection->end(
        "it was the least recently used, and the node has more connections than max.connections allows");
}

void ConnectionTable::close_where(const std::function<std::string(const Connection&)>& reason) {
  for (const auto& connection :
       std::vector(connections_.begin(), connections_.end()))  // ending one may end others
    if (connection->is_open())
      if (const std::string why = reason(*connection); !why.empty()) connection->end(why);
}

void ConnectionTable::close_revoked() {
  for (const auto& connection : std::vector(connections_.begin(), connections_.end()))
    connection->check_login();
}

bool ConnectionTable::has_unsent_responses() const {
  return std::ranges::any_of(connections_,
                             [](const auto& connection) { return connection->unsent_bytes() > 0; });
}

void ConnectionTable::close_all() {
  while (!connections_.empty()) connections_.front()->end({});
  responses_.drop_waiters();
  closing_.clear();
  sweep_timer_.cancel();
}

void ConnectionTable::wait_for_responses(int16_t api_key, io::Task resume) {
  responses_.wait(api_key, std::move(resume));
  if (sweep_at_ > lane_.clock().now() + std::chrono::seconds(1)) schedule_sweep();
}

void ConnectionTable::touched(Connection& connection) {
  connections_.splice(connections_.end(), connections_, connection.place);
}

void ConnectionTable::ended(Connection& connection, std::string_view reason) {
  if (reason.starts_with("the TLS handshake failed"))
    audit_login(options_.audit, connection.client(), {}, "TLS", reason);
  if (!reason.empty()) {
    logger_.limited(io::Level::kWarn, "net",
                    fmt::format("closed the connection of {} on listener {}: {}",
                                connection.client().address.text(), connection.client().listener, reason));
  }
  if (options_.on_closed) options_.on_closed(connection.client().address);
  forget_provisional(connection);
  limits_->leave(connection.entry);
  --by_listener_[connection.client().listener];
  connections_.erase(connection.place);
}

// Wakes only when something may be due: an idle node with idle clients sleeps.
void ConnectionTable::schedule_sweep() {
  if (connections_.empty()) return sweep_timer_.cancel();
  const bool short_of_memory = budget_.anyone_waits() || responses_.anyone_waits();
  Duration wait = short_of_memory ? Duration(std::chrono::seconds(1)) : Duration(std::chrono::seconds(10));
  if (options_.max_idle >= Duration::zero() && !short_of_memory) {
    const Duration age = lane_.clock().now() - connections_.front()->last_activity();
    wait = std::max(Duration(std::chrono::seconds(1)), options_.max_idle - age);
  }
  sweep_at_ = lane_.clock().now() + std::min<Duration>(wait, std::chrono::seconds(10));
  sweep_timer_ = lane_.at(sweep_at_, [this] { sweep(); });
}

void ConnectionTable::sweep() {
  const Instant now = lane_.clock().now();
  if (options_.max_idle >= Duration::zero()) {
    std::vector<std::shared_ptr<Connection>> idle;  // ending one may end others
    for (const auto& connection : connections_) {
      if (now - connection->last_activity() < options_.max_idle) break;
      if (!connection->busy()) idle.push_back(connection);
    }
    for (const auto& connection : idle) connection->end({});
  }
  while (budget_.anyone_waits() && budget_.exhausted() && give_up_stalled()) continue;
  end_long_turn();
  if (responses_.anyone_waits()) close_unread();
  schedule_sweep();
}

void ConnectionTable::close_unread() {
  const Instant now = lane_.clock().now();
  std::vector<std::shared_ptr<Connection>> stalled;
  for (const auto& connection : connections_) {
    if (now - connection->last_activity() < kUnreadLimit) break;
    if (connection->unsent_bytes() >= ResponseBudget::kLarge) stalled.push_back(connection);
  }
  for (const auto& connection : stalled) {
    connection->end(
        fmt::format("it left {} bytes of responses unread for {} ms while other requests wait for memory "
                    "(queued.max.request.bytes)",
                    connection->unsent_bytes(), to_ms(now - connection->last_activity())));
  }
}

bool ConnectionTable::give_up_stalled() {
  const Instant now = lane_.clock().now();
  std::shared_ptr<Connection> biggest;
  for (const auto& connection : connections_) {
    if (now - connection->last_activity() < kStallLimit) break;
    if (connection->held_by_client() > (biggest ? biggest->held_by_client() : 0)) biggest = connection;
  }
  if (!biggest) return false;
  biggest->end(fmt::format(
      "its unfinished request and unread responses hold {} bytes and made no progress for {} s while other "
      "requests wait for memory",
      biggest->held_by_client(), std::chrono::duration_cast<std::chrono::seconds>(kStallLimit).count()));
  return true;
}

void ConnectionTable::end_long_turn() {
  const Instant now = lane_.clock().now();
  if (std::exchange(ahead_, budget_.ahead()) != budget_.ahead()) ahead_since_ = now;
  if (!ahead_ || now - ahead_since_ < kTurn || !budget_.anyone_waits()) return;
  const auto slow =
      std::ranges::find(connections_, ahead_, [](const auto& c) -> const void* { return c.get(); });
  if (slow == connections_.end()) return;
  const auto connection = *slow;
  connection->end(fmt::format("its request did not arrive within {} s while other requests wait for memory",
                              std::chrono::duration_cast<std::chrono::seconds>(kTurn).count()));
}

}  // namespace moldau::net

#include "server/registry_side.h"

#include <fmt/format.h>

#include <algorithm>

#include "net/login/listener_mechanisms.h"
#include "registry/driver/registry.h"
#include "registry/listener/registry_listener.h"

namespace moldau::server {
namespace {

registry::Registry::Parts registry_parts(const RegistrySide::Parts& parts) {
  const auto permissions_of = [authorization = parts.authorization](io::Lane& lane,
                                                                    const ports::Client& client) {
    if (!authorization) return registry::Permissions();
    const authorizer::Sender sender{client.principal.type, client.principal.name, client.address.host};
    return registry::Permissions(authorization->decisions(lane).snapshot(), sender.requester());
  };
  constexpr std::string_view kFactorKey = "offsets.topic.replication.factor";
  const NodeOptions& options = parts.options;
  return {parts.runtime,
          parts.partitions,
          parts.images,
          parts.peers,
          parts.controller,
          parts.audit,
          permissions_of,
          options.node_id,
          options.inter_broker_listener_name,
          static_cast<int16_t>(options.is_set(kFactorKey) ? options.integer(kFactorKey) : -1),
          options.registry_listener.has_value()};
}

}  // namespace

RegistrySide::RegistrySide(const Parts& parts, std::function<void(const Error&)> on_failed)
    : registry_(std::make_unique<registry::Registry>(registry_parts(parts))) {
  const std::optional<Listener>& wanted = parts.options.registry_listener;
  if (!wanted) return;
  const std::vector<Listener>& listeners = parts.options.listeners;
  const auto index =
      static_cast<size_t>(std::ranges::find(listeners, wanted->name, &Listener::name) - listeners.begin());
  listener_ = std::make_unique<registry::RegistryListener>(registry::RegistryListener::Parts{
      parts.runtime, registry_->lane(), *registry_, parts.images, parts.audit, wanted->name,
      parts.security.of_listener(index), parts.security.sasl_of_listener(index), parts.max_connections});
  if (!needs_login(parts.options, *wanted))
    listener_->refuse_where([&gate = parts.gate, &logger = parts.runtime.logger()](std::string_view peer) {
      if (gate.admits(peer)) return std::string();
      const std::string why = gate.refusal(peer);
      logger.limited(io::Level::kWarn, "net",
                     fmt::format("refused a request from {} to the schema registry: {}", peer, why));
      return why;
    });
  listener_->listen(
      wanted->address, [this, on_failed = std::move(on_failed)](const io::IoResult<io::Endpoint>& bound) {
        if (bound)
          bound_ = *bound;
        else
          on_failed({ErrorCode::kInvalidConfig,
                     fmt::format("{}: {}. Stop the process that uses the address, or set another address.",
                                 kRegistryListenerKey, bound.error().message)});
      });
}

RegistrySide::~RegistrySide() = default;

void RegistrySide::apply(const ImageChange& change) {
  registry_->apply(change);
}

void RegistrySide::open() {
  if (listener_) listener_->open();
}

void RegistrySide::start() {
  registry_->start();
}

void RegistrySide::close() {
  if (listener_) listener_->stop();
  registry_->close();
}

ports::RegistryPort& RegistrySide::port() {
  return *registry_;
}

void RegistrySide::add_metrics(metrics::Registry& registry) const {
  registry_->add_metrics(registry);
}

std::vector<std::string> RegistrySide::problems() const {
  return registry_->problems();
}

}  // namespace moldau::server

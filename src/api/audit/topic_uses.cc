#include "api/audit/topic_uses.h"

#include <absl/hash/hash.h>

#include "api/audit/audited_call.h"
#include "security/audit/driver/audit_log.h"

namespace moldau::api {

void TopicUses::note(audit::Kind kind, const Call& call, const Uuid& topic, const io::Lane& lane,
                     const ClusterImage& image) {
  const ConnectedClient& client = call.client();
  OfLane& own = of_lanes_[static_cast<size_t>(lane.index())];
  LastUse& last = own.last[std::hash<const void*>()(&client) % own.last.size()];
  if (last.client == &client && last.topic == topic && last.kind == kind && call.received() < last.until &&
      !last.alive.expired())
    return;
  last = {call.shared_client(), &client, topic, kind, own.uses.end_of_interval(call.received())};
  const size_t key =
      absl::HashOf(kind, topic, client.principal.type, client.principal.name, client.address.host);
  if (!own.uses.is_first(key, call.received())) return;
  if (const std::lock_guard lock(mutex_); !of_node_.is_first(key, call.received())) return;
  const TopicImage* known = image.topic(topic);  // null: it was deleted just now
  log_.write({.kind = kind,
              .actor = actor_of(client, call.client_id()),
              .action = std::string(call.api().name),
              .resource = "topic:" + (known ? known->name : topic.text()),
              .result = std::string(audit::kOk)});
}

}  // namespace moldau::api

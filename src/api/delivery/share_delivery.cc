#include "api/delivery/share_delivery.h"

#include <utility>

namespace moldau::api {

Result<ShareSessions::View> ShareDelivery::open_session(Call& call, const ports::ShareMember& member,
                                                        ShareSessions::Partitions partitions) {
  const ShareSessions::Connection connection = call.client().gone.get();
  call.client().on_closed = [weak = weak_from_this(), &lane = call.lane(), connection] {
    const auto self = weak.lock();
    if (!self) return;
    for (auto& owner : self->sessions_.close_all_of(connection))
      self->shares_.release(lane, std::move(owner));
  };
  return sessions_.open(member, connection, std::move(partitions));
}

void ShareDelivery::refuse_after(Duration delay, Call call, ErrorCode error) {
  io::Lane& lane = call.lane();
  auto& timers = delayed_[static_cast<size_t>(lane.index())];
  const auto timer = timers.emplace(timers.end());
  *timer = lane.after(delay, [&timers, timer, call = std::move(call), error]() mutable {
    call.refuse_whole({error});
    timers.erase(timer);
  });
}

void ShareDelivery::add_metrics(metrics::Registry& registry) const {
  registry.add([this](const metrics::Scrape&) -> metrics::Writer {
    return [count = sessions_.size()](metrics::PrometheusText& out) {
      out.gauge("kafka_server_sharesessioncache_sharesessionscount", "Open share sessions.", count);
    };
  });
}

}  // namespace moldau::api

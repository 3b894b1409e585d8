#include "admin/scraper.h"

#include "base/assert.h"
#include "io/stall_watch.h"

namespace moldau::admin {

void Scraper::scrape(Done done) {
  ASSERT(runtime_.control_lane().inside());
  metrics::Scrape node = describe_node_();
  const io::StallWatch* watch = runtime_.stall_watch();
  for (size_t lane = 0; watch && lane < watch->lanes(); ++lane)
    node.has_stalled_lane |= watch->is_stalled(lane);
  if (node.has_stalled_lane) {  // a collection that is under way waits for that lane
    return collect(std::move(node), [this, done = std::move(done)](Render render) mutable {
      runtime_.pool().call(runtime_.control_lane(), std::move(render), std::move(done));
    });
  }
  waiting_.push_back(std::move(done));
  if (std::exchange(collecting_, true)) return;
  collect(std::move(node), [this, end_watches = watch_for_stalls()](Render render) mutable {
    for (io::Task& end : end_watches) end();
    if (waiting_.empty()) return finish({});  // a stall has outdated it
    runtime_.pool().call(runtime_.control_lane(), std::move(render),
                         [this](std::string text) { finish(std::move(text)); });
  });
}

void Scraper::collect(metrics::Scrape node, std::move_only_function<void(Render)> done) {
  const auto shared = std::make_shared<const metrics::Scrape>(std::move(node));
  io::Lane& home = runtime_.control_lane();
  io::gather<metrics::Writer>(
      home, std::vector(registry_.sources().size(), &home),
      [this, shared](size_t i, const metrics::Reply& reply) { registry_.sources()[i](*shared, reply); },
      [shared, done = std::move(done)](std::vector<metrics::Writer> writers) mutable {
        done([shared, writers = std::move(writers)]() mutable {
          const size_t partitions = shared->image ? static_cast<size_t>(shared->image->partition_count()) : 0;
          metrics::PrometheusText out((64 << 10) + partitions * 1200);
          for (metrics::Writer& write : std::exchange(writers, {}))
            if (write) write(out);
          return out.take();
        });
      });
}

// A lane may be blocked but not reported yet. Once it is, the scrapes that wait for it are answered without the lanes.
std::vector<io::Task> Scraper::watch_for_stalls() {
  std::vector<io::Task> end_watches;
  io::StallWatch* watch = runtime_.stall_watch();
  for (size_t lane = 0; watch && lane < watch->lanes(); ++lane) {
    end_watches.push_back(watch->or_when_stalled(lane, [this, watch, lane] {
      if (!watch->is_stalled(lane)) return;
      for (Done& waiting : std::exchange(waiting_, {})) scrape(std::move(waiting));
    }));
  }
  return end_watches;
}

void Scraper::finish(std::string text) {
  collecting_ = false;
  auto waiting = std::exchange(waiting_, {});
  for (size_t i = 0; i + 1 < waiting.size(); ++i) waiting[i](text);
  if (!waiting.empty()) waiting.back()(std::move(text));
}

}  // namespace moldau::admin

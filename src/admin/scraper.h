// Scraper: makes the text of /metrics from the registered sources. Requests that arrive during a scrape share its result.
// No request waits for a stalled lane. Owner: the control lane.
#pragma once
#include "ports/metrics.h"

namespace moldau::admin {

class Scraper {
 public:
  using Done = std::move_only_function<void(std::string)>;

  Scraper(const metrics::Registry& registry, std::function<metrics::Scrape()> describe_node)
      : registry_(registry), runtime_(registry.runtime()), describe_node_(std::move(describe_node)) {}

  void scrape(Done done);

 private:
  using Render = std::move_only_function<std::string()>;  // for the pool
  void collect(metrics::Scrape node, std::move_only_function<void(Render)> done);
  std::vector<io::Task> watch_for_stalls();
  void finish(std::string text);

  const metrics::Registry& registry_;
  io::Runtime& runtime_;
  const std::function<metrics::Scrape()> describe_node_;
  std::vector<Done> waiting_;
  bool collecting_ = false;
};

}  // namespace moldau::admin

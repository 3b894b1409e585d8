// SharedSyncs: the DirectorySyncs of each of the broker's log directories. Owner: the control lane; of() may be called on any lane.
#pragma once
#include <map>
#include <memory>
#include <string>

#include "ports/metrics.h"

namespace moldau {

class DirectorySyncs;

class SharedSyncs {
 public:
  // Before the first partition is added. `journal_bytes`: moldau.journal.bytes.
  void add(io::Runtime& runtime, const std::string& root, int64_t journal_bytes);
  std::shared_ptr<DirectorySyncs> of(std::string_view root) const;  // null: it is no log directory
  // Journals are used only while no Kafka broker is registered. Until then, a broker may well go back to Kafka.
  void apply(const ClusterImage& image) const;
  void stop_journal(std::string_view root) const;
  void add_metrics(metrics::Registry& registry) const;

 private:
  void write_journals(metrics::PrometheusText& out) const;
  void write_times(metrics::PrometheusText& out) const;

  std::map<std::string, std::shared_ptr<DirectorySyncs>, std::less<>> by_root_;
};

}  // namespace moldau

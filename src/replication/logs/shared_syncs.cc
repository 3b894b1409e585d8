#include "replication/logs/shared_syncs.h"

#include "io/stall_watch.h"
#include "log/sync/directory_syncs.h"
#include "metadata/peers.h"

namespace moldau {

void SharedSyncs::add(io::Runtime& runtime, const std::string& root, int64_t journal_bytes) {
  io::StallWatch* stalls = runtime.stall_watch();
  by_root_[root] = std::make_shared<DirectorySyncs>(
      DirectorySyncs::Parts{runtime.files(), runtime.sync_pool(root), runtime.directory_pool(root),
                            runtime.logger(), runtime.lanes().size(), root, journal_bytes,
                            runtime.random().next(), stalls ? &stalls->lost_time() : nullptr});
}

std::shared_ptr<DirectorySyncs> SharedSyncs::of(std::string_view root) const {
  const auto at = by_root_.find(root);
  return at == by_root_.end() ? nullptr : at->second;
}

void SharedSyncs::apply(const ClusterImage& image) const {
  const bool allowed = all_brokers_run_moldau(image);
  for (const auto& [root, syncs] : by_root_) syncs->journal().set_allowed(allowed);
}

void SharedSyncs::stop_journal(std::string_view root) const {
  if (const auto syncs = of(root)) syncs->journal().stop();
}

void SharedSyncs::add_metrics(metrics::Registry& registry) const {
  registry.add([this](const metrics::Scrape&) -> metrics::Writer {
    return [this](metrics::PrometheusText& out) {
      write_journals(out);
      write_times(out);
    };
  });
}

void SharedSyncs::write_journals(metrics::PrometheusText& out) const {
  const auto counter = [&](std::string_view name, std::string_view help, auto count) {
    out.family(name, "counter", help);
    for (const auto& [root, syncs] : by_root_)
      out.sample().label("directory", root).value((syncs->journal().counts().*count).load());
  };
  counter("moldau_journal_commits_total", "Syncs of the journal.", &Journal::Counts::commits);
  counter("moldau_journal_entries_total", "Syncs of partitions that the journal has taken over.",
          &Journal::Counts::entries);
  counter("moldau_journal_written_bytes_total", "Bytes of the journal's commits.", &Journal::Counts::bytes);
  counter("moldau_journal_fallbacks_total", "Syncs of small writes that the journal could not take over.",
          &Journal::Counts::fallbacks);
  const auto gauge = [&](std::string_view name, std::string_view help, int64_t Journal::Usage::*bytes) {
    out.family(name, "gauge", help);
    for (const auto& [root, syncs] : by_root_)
      out.sample().label("directory", root).value(syncs->journal().usage().*bytes);
  };
  gauge("moldau_journal_size_bytes", "Size of the journal; 0 while there is none.",
        &Journal::Usage::file_bytes);
  gauge("moldau_journal_used_bytes", "Bytes of the journal that cannot be written again yet.",
        &Journal::Usage::needed_bytes);
}

void SharedSyncs::write_times(metrics::PrometheusText& out) const {
  out.family("moldau_sync_duration_seconds", "histogram",
             "Time of a commit of the journal, of a sync of segments that a write waits for, or of a "
             "background flush.");
  for (const auto& [root, syncs] : by_root_) {
    out.durations(syncs->journal().usage().commit_times, {{"directory", root}, {"kind", "journal"}});
    out.durations(syncs->direct().times(), {{"directory", root}, {"kind", "segment"}});
    out.durations(syncs->background().times(), {{"directory", root}, {"kind", "background"}});
  }
  out.family("moldau_sync_wait_seconds", "histogram",
             "Time from an append until it is durable on this broker.");
  for (const auto& [root, syncs] : by_root_) out.durations(syncs->waits(), {{"directory", root}});
}

}  // namespace moldau

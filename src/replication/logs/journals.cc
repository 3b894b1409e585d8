#include "replication/logs/journals.h"

#include "log/journal/driver/journal.h"
#include "metadata/safety_version.h"

namespace moldau {

void Journals::add(io::Runtime& runtime, const std::string& root, int64_t file_bytes) {
  if (file_bytes == 0) return;
  by_root_[root] = std::make_shared<Journal>(
      Journal::Parts{runtime.files(), runtime.directory_pool(root + "/" + std::string(kJournalFile)),
                     runtime.logger(), runtime.lanes().size(), root, file_bytes, runtime.random().next()});
}

std::shared_ptr<Journal> Journals::of(std::string_view root) const {
  const auto at = by_root_.find(root);
  return at == by_root_.end() ? nullptr : at->second;
}

void Journals::apply(const ClusterImage& image) const {
  const bool allowed = all_brokers_have(image, kMoldauVersionWithJournal);
  for (const auto& [root, journal] : by_root_) journal->set_allowed(allowed);
}

void Journals::stop(std::string_view root) const {
  if (const auto journal = of(root)) journal->stop();
}

void Journals::add_metrics(metrics::Registry& registry) const {
  registry.add([this](const metrics::Scrape&) -> metrics::Writer {
    return [this](metrics::PrometheusText& out) {
      const auto counter = [&](std::string_view name, std::string_view help, auto count) {
        out.family(name, "counter", help);
        for (const auto& [root, journal] : by_root_)
          out.sample().label("directory", root).value((journal->counts().*count).load());
      };
      counter("moldau_journal_commits_total", "Syncs of the journal.", &Journal::Counts::commits);
      counter("moldau_journal_entries_total", "Syncs of partitions that the journal has taken over.",
              &Journal::Counts::entries);
      counter("moldau_journal_written_bytes_total", "Bytes of the journal's commits.",
              &Journal::Counts::bytes);
      counter("moldau_journal_fallbacks_total",
              "Syncs for flush.messages that flushed the partition's own files.",
              &Journal::Counts::fallbacks);
    };
  });
}

}  // namespace moldau

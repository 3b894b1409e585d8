#include "replication/logs/kept_logs.h"

#include <fmt/format.h>

#include <set>
#include <utility>

#include "base/metrics/size_text.h"
#include "log/close_logs.h"
#include "metadata/backup/cleanup_pause.h"
#include "metadata/deleted_topics.h"

namespace moldau {

KeptLogs::KeptLogs(Parts parts) : p_(std::move(parts)), roots_(p_.directories.roots()) {
  for (size_t root = 0; root < roots_.size(); ++root)
    for (const FoundLog& log : p_.directories.root(root).found())
      if (log.is_kept()) add({*log.topic_id, log.parsed.partition}, {root, log.name});
}

// ---- keeping

void KeptLogs::keep(const TopicPartition& id, const Place& place, std::unique_ptr<Log> log, bool was_closed,
                    DataDirectories::Done done) {
  // An older copy has the name.
  if (const std::string older = std::exchange(entries_[{id, place.root}], {}).name; !older.empty())
    drop({place.root, older});
  Closing closing{id, place, std::move(done)};
  if (!log) return rename(std::move(closing), was_closed);
  Root& root = roots_[place.root];
  root.waiting.push_back(std::move(closing));
  root.logs.push_back(std::move(log));
  close_waiting(place.root);
}

// The logs that arrive meanwhile share their syncs.
void KeptLogs::close_waiting(size_t root) {
  Root& state = roots_[root];
  if (state.is_closing || state.waiting.empty()) return;
  state.is_closing = true;
  for (const Closing& each : state.waiting) p_.directories.witness().forget(each.place.name);
  p_.directories.pool(root).call(
      p_.lane,
      [&directory = p_.directories.root(root), logs = std::exchange(state.logs, {}),
       has_failed = p_.directories.failed(root)]() mutable {
        if (has_failed) logs.clear();
        return close_logs(directory.files(), directory.root(), std::move(logs), [](size_t /*count*/) {});
      },
      lifetime_.guard([this, root, group = std::exchange(state.waiting, {})](const Status& closed) mutable {
        roots_[root].is_closing = false;
        for (Closing& each : group) rename(std::move(each), closed.has_value());
        close_waiting(root);
      }));
}

void KeptLogs::rename(Closing closing, bool was_closed) {
  const Place place = closing.place;
  const Uuid topic_id = closing.id.topic_id;
  p_.directories.keep(place, topic_id, was_closed,
                      [this, closing = std::move(closing)](const Result<std::string>& name) mutable {
                        const size_t root = closing.place.root;
                        entries_.erase({closing.id, root});
                        if (!name) return closing.done(std::unexpected(name.error()));
                        if (!name->ends_with("-stray"))
                          add(closing.id, {root, *name});
                        else if (p_.on_stray)
                          p_.on_stray({root, *name}, "was put back after its deletion");
                        closing.done({});
                      });
}

// On a full disk, the renaming may have removed the directory.
void KeptLogs::add(const TopicPartition& id, const Place& place) {
  const Key key{id, place.root};
  entries_[key] = {place.name};
  const LogDirectory& directory = p_.directories.root(place.root);
  p_.directories.pool(place.root)
      .call(
          p_.lane,
          [&files = directory.files(), path = directory.path_of(place.name)]() -> std::optional<int64_t> {
            if (!files.exists(path).value_or(true)) return std::nullopt;
            return bytes_of_log_directory(files, path);
          },
          lifetime_.guard([this, key](std::optional<int64_t> bytes) {
            const auto entry = entries_.find(key);
            if (entry == entries_.end() || entry->second.name.empty()) return;
            if (bytes)
              entry->second.bytes = *bytes;
            else
              entries_.erase(entry);
          }));
}

// ---- moving back

bool KeptLogs::has(const TopicPartition& id) const {
  for (auto at = entries_.lower_bound({id, 0}); at != entries_.end() && at->first.first == id; ++at)
    if (!at->second.name.empty() && !p_.directories.failed(at->first.second)) return true;
  return false;
}

KeptLogs::Place KeptLogs::take(const TopicPartition& id, std::optional<size_t> preferred_root) {
  auto chosen = entries_.end();
  for (auto at = entries_.lower_bound({id, 0}); at != entries_.end() && at->first.first == id; ++at)
    if (!at->second.name.empty() && !p_.directories.failed(at->first.second) &&
        (chosen == entries_.end() || at->first.second == preferred_root))
      chosen = at;
  auto taken = entries_.extract(chosen);
  return {taken.key().second, std::move(taken.mapped().name)};
}

// ---- dropping

void KeptLogs::review(const ClusterImage& image,
                      const std::function<bool(const TopicPartition&)>& is_awaited) {
  deletions_.clear();
  std::set<Uuid> kept;
  for (DeletionNote& note : kept_topics(image)) {
    kept.insert(note.id);
    deletions_.push_back({note.id, std::move(note.name)});
  }
  // After a recovery of the metadata, the next one may bring a topic back.
  if (pauses_cleanup(image)) return;
  std::erase_if(entries_, [&](const auto& entry) {
    const auto& [id, root] = entry.first;
    if (entry.second.name.empty() || kept.contains(id.topic_id) || is_awaited(id)) return false;
    drop({root, entry.second.name});
    return true;
  });
}

void KeptLogs::free_space(size_t root, int64_t bytes) {
  for (const Deletion& deletion : deletions_) {
    if (bytes <= 0 || stopped_) return;
    int64_t logs = 0, freed = 0;
    for (auto at = entries_.lower_bound({{deletion.id, PartitionId(0)}, 0});
         at != entries_.end() && at->first.first.topic_id == deletion.id;) {
      if (at->first.second != root || at->second.name.empty()) {
        ++at;
        continue;
      }
      ++logs;
      freed += std::max<int64_t>(at->second.bytes, 0);
      drop({root, at->second.name});
      at = entries_.erase(at);
    }
    if (logs == 0) continue;
    bytes -= freed;
    p_.logger.warn(
        "log",
        fmt::format("dropping {} kept logs of the deleted topic {}, with {}: the disk of {} needs the space",
                    logs, deletion.name, size_text(freed), p_.directories.root(root).root()));
  }
}

void KeptLogs::drop(const Place& place) {
  if (stopped_ || p_.directories.failed(place.root)) return;
  p_.directories.drop_kept(place, [this, place](const Status& dropped) {
    if (dropped) return;
    if (!p_.directories.may_heal(place.root)) return p_.fail_root(place.root, dropped.error());
    p_.logger.limited(io::Level::kWarn, "log", dropped.error().message + "; will try again");
    retries_.add([this, place] { drop(place); }, kRetryAfterShortageMs);
  });
}

// ---- for operators

int64_t KeptLogs::bytes(size_t root) const {
  int64_t sum = 0;
  for (const auto& [key, entry] : entries_)
    if (key.second == root) sum += std::max<int64_t>(entry.bytes, 0);
  return sum;
}

void KeptLogs::describe(io::Lane& from, std::move_only_function<void(Sizes)> done) {
  p_.lane.post(lifetime_.guard([this, &from, done = std::move(done)]() mutable {
    Sizes sizes;
    for (const auto& [key, entry] : entries_)
      if (!p_.directories.failed(key.second)) sizes[key.first] = entry.bytes;
    from.post([done = std::move(done), sizes = std::move(sizes)]() mutable { done(std::move(sizes)); });
  }));
}

}  // namespace moldau

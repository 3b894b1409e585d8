#include "replication/logs/log_remover.h"

#include <fmt/format.h>

#include <utility>

#include "log/state/segment_names.h"
#include "metadata/deleted_topics.h"

namespace moldau {
namespace {

// Without a failure for that long, a directory is no longer full: new logs are tried every 10 s.
constexpr Duration kFullExpiry = std::chrono::seconds(15);
constexpr Duration kRemovedBatchesCheck = std::chrono::seconds(4);  // while a directory is full

// The logs below `root` that another replica is known to have: that replica leads, or is in the ISR of this leader.
std::vector<std::string> replicated_logs(PartitionLane& lane, const std::string& root) {
  std::vector<std::string> directories;
  lane.for_each([&](const std::shared_ptr<Partition>& partition) {
    if (!partition->has_log() || parent_directory(partition->log().directory()) != root) return;
    if (partition->leads() ? partition->leader()->isr().size() > 1
                           : partition->role().known_leader().id != kNoBroker)
      directories.push_back(partition->log().directory());
  });
  return directories;
}

void delete_removed_batches(io::FileSystem& files, io::Logger& logger, const std::string& directory) {
  for (const io::DirectoryEntry& entry : files.list(directory).value_or(std::vector<io::DirectoryEntry>()))
    if (entry.name.ends_with(kRemovedBatchesSuffix) && files.remove(directory + "/" + entry.name))
      logger.warn("log",
                  fmt::format("deleted {}/{} early: the disk is full, and the partition has another replica",
                              directory, entry.name));
}

// A replica fetches again what recovery has removed, so those batches take their space twice.
void free_removed_batches(const LogRemover::Parts& p, size_t root) {
  const LogDirectory& directory = p.directories.root(root);
  for (size_t i = 0; i < p.partitions.lanes(); ++i) {
    PartitionLane& lane = p.partitions.lane(i);
    lane.lane().post([&lane, &pool = p.directories.pool(root), &files = directory.files(), &logger = p.logger,
                      path = directory.root()] {
      pool.run(
          lane.lane(),
          [&files, &logger, logs = replicated_logs(lane, path)] {
            for (const std::string& log : logs) delete_removed_batches(files, logger, log);
          },
          [] {});
    });
  }
}

}  // namespace

LogRemover::LogRemover(Parts parts) : p_(std::move(parts)), full_(p_.directories.roots()) {
  for (size_t root = 0; root < p_.directories.roots(); ++root)
    for (const FoundLog& log : p_.directories.root(root).found())
      if (log.parsed.kind == LogDirectoryKind::kDelete && !log.is_kept())
        remove({root, log.name}, p_.unassigned.delete_delay_ms);
}

void LogRemover::rename_and_remove(const Place& place, int64_t delay_ms, std::unique_ptr<Log> log,
                                   io::Task renamed) {
  p_.directories.rename(
      place, LogDirectoryKind::kDelete, p_.random.uuid(), std::move(log),
      [this, place, delay_ms, renamed = std::move(renamed)](const Result<std::string>& name) mutable {
        if (!name && p_.directories.may_heal(place.root) && !stopped_) {
          p_.logger.limited(io::Level::kWarn, "log", name.error().message + "; will try again");
          return retries_.add(
              [this, place, delay_ms, renamed = std::move(renamed)]() mutable {
                rename_and_remove(place, delay_ms, nullptr, std::move(renamed));
              },
              kRetryAfterShortageMs);
        }
        if (name)
          remove({place.root, *name}, delay_ms);
        else
          p_.fail_root(place.root, name.error());
        renamed();
      });
}

void LogRemover::rename_and_keep(const TopicPartition& id, const Place& place, std::unique_ptr<Log> log,
                                 io::Task renamed) {
  kept_.keep(id, place, std::move(log), false,
             [this, id, place, renamed = std::move(renamed)](const Status& kept) mutable {
               if (!kept && p_.directories.may_heal(place.root) && !stopped_) {
                 p_.logger.limited(io::Level::kWarn, "log", kept.error().message + "; will try again");
                 return retries_.add(
                     [this, id, place, renamed = std::move(renamed)]() mutable {
                       rename_and_keep(id, place, nullptr, std::move(renamed));
                     },
                     kRetryAfterShortageMs);
               }
               if (!kept) p_.fail_root(place.root, kept.error());
               renamed();
             });
}

void LogRemover::remove(const Place& deleted, int64_t delay_ms) {
  if (delay_ms > 0 && !is_full(deleted.root))
    return removals_.add([this, deleted] { remove(deleted, 0); }, delay_ms);
  p_.directories.remove(deleted, [this, deleted](const Status& done) {
    if (done) return;
    if (!p_.directories.may_heal(deleted.root)) return p_.fail_root(deleted.root, done.error());
    p_.logger.limited(io::Level::kWarn, "log", done.error().message + "; will try again");
    if (!stopped_) retries_.add([this, deleted] { remove(deleted, 0); }, kRetryAfterShortageMs);
  });
}

bool LogRemover::was_removed(const ClusterImage& image, const FoundLog& log) const {
  const auto& proof = p_.unassigned.was_removed;
  if (log.topic_id && find_kept_topic(image, *log.topic_id)) return true;
  return log.topic_id && proof && proof(image, {*log.topic_id, log.parsed.partition});
}

void LogRemover::dispose(const ClusterImage& image, size_t root, const FoundLog& log, std::string_view why,
                         Renamed done) {
  if (log.parsed.kind == LogDirectoryKind::kLog && log.topic_id && find_kept_topic(image, *log.topic_id))
    return kept_.keep({*log.topic_id, log.parsed.partition}, {root, log.name}, nullptr,
                      p_.directories.root(root).clean_shutdown(),
                      [this, root, done = std::move(done)](const Status& kept) mutable {
                        if (!kept) not_renamed(root, kept.error());
                        done(kept.has_value());
                      });
  if (!was_removed(image, log)) return rename_to_stray({root, log.name}, why, nullptr, std::move(done));
  auto on_renamed = [this, root, path = p_.directories.root(root).path_of(log.name),
                     moved = image.topic(*log.topic_id) != nullptr,
                     done = std::move(done)](const Result<std::string>& renamed) mutable {
    if (!renamed) {
      not_renamed(root, renamed.error());
    } else if (renamed->ends_with("-stray")) {
      const std::string cause = "was put back after its deletion";
      p_.logger.warn("log", fmt::format("{} {}; renaming it to -stray", path, cause));
      if (p_.unassigned.on_stray) p_.unassigned.on_stray({root, *renamed}, cause);
    } else {
      p_.logger.info("log", fmt::format("deleting {}: {} while this broker was down", path,
                                        moved ? "the replica was moved" : "its topic was deleted"));
      remove({root, *renamed}, p_.unassigned.delete_delay_ms);
    }
    done(renamed.has_value());
  };
  p_.directories.rename({root, log.name}, LogDirectoryKind::kDelete, p_.random.uuid(), nullptr,
                        std::move(on_renamed));
}

void LogRemover::rename_to_stray(const Place& place, std::string_view why, std::unique_ptr<Log> log,
                                 Renamed done) {
  p_.logger.warn("log", fmt::format("{} {}; renaming it to -stray",
                                    p_.directories.root(place.root).path_of(place.name), why));
  p_.directories.rename(place, LogDirectoryKind::kStray, p_.random.uuid(), std::move(log),
                        [this, root = place.root, why = std::string(why),
                         done = std::move(done)](const Result<std::string>& renamed) mutable {
                          if (!renamed) not_renamed(root, renamed.error());
                          if (renamed && p_.unassigned.on_stray)
                            p_.unassigned.on_stray({root, *renamed}, why);
                          done(renamed.has_value());
                        });
}

void LogRemover::not_renamed(size_t root, const Error& error) {
  if (!p_.directories.may_heal(root)) return p_.fail_root(root, error);
  p_.logger.warn("log", error.message + "; will try again when the name is needed, or at the next start");
}

bool LogRemover::is_full(size_t root) const {
  return full_[root] && p_.lane.clock().now() - full_[root]->last <= kFullExpiry;
}

void LogRemover::on_full(size_t root) {
  const Instant now = p_.lane.clock().now();
  const auto check_at = [&](Instant at) { return (at - full_[root]->since) / kRemovedBatchesCheck; };
  if (!is_full(root) || check_at(now) > check_at(full_[root]->last)) free_removed_batches(p_, root);
  if (!is_full(root)) {
    full_[root] = Full{.since = now};
    // The next retention check may be minutes away.
    for (size_t i = 0; i < p_.partitions.lanes(); ++i) {
      PartitionLane& lane = p_.partitions.lane(i);
      lane.lane().post([&lane] {
        lane.for_each(
            [](const std::shared_ptr<Partition>& partition) { partition->maintenance().retain([] {}); });
      });
    }
  }
  full_[root]->last = now;
  kept_.free_space(root, INT64_MAX);
  hurry();
}

void LogRemover::hurry() {
  if (stopped_) return;
  removals_.hurry();
  for (size_t i = 0; i < p_.partitions.lanes(); ++i) {
    PartitionLane& lane = p_.partitions.lane(i);
    lane.lane().run([&lane] { lane.host()->removals.hurry(); });
  }
}

void LogRemover::stop() {
  stopped_ = true;
  kept_.stop();
  retries_.hurry();
}

}  // namespace moldau

#include "replication/driver/log_dir_reader.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <tuple>
#include <utility>

#include "metadata/degraded_deadline.h"

namespace moldau {
namespace {

// Retention deletes the active segment for its offsets only on a full disk.
int64_t bytes_freed_by_trim(const Partition& partition, const ports::PlannedTrims& trims) {
  const auto trim = trims.find({partition.identity().topic, partition.identity().id.partition});
  if (trim == trims.end()) return -1;
  const Log& log = partition.log();
  if (trim->second >= log.log_end() && partition.lacks_disk_space()) return log.size();
  const auto segments = log.segments();
  int64_t bytes = 0;
  for (size_t i = 1; i < segments.size() && segments[i].base <= trim->second; ++i)
    bytes += segments[i - 1].size;
  return bytes;
}

// The partitions of a topic come in runs, so few names are compared.
void sort_by_name(std::vector<ports::LogDirPartition>& partitions) {
  std::map<std::string, std::vector<ports::LogDirPartition>> topics;
  auto topic = topics.end();
  for (ports::LogDirPartition& partition : partitions) {
    if (topic == topics.end() || topic->first != partition.topic)
      topic = topics.try_emplace(partition.topic).first;
    topic->second.push_back(std::move(partition));
  }
  partitions.clear();
  for (auto& [name, own] : topics) {
    std::ranges::sort(own, {}, &ports::LogDirPartition::partition);
    std::ranges::move(own, std::back_inserter(partitions));
  }
}

}  // namespace

struct LogDirReader::Reading {
  io::Lane& from;
  const ports::PlannedTrims trims;
  std::function<void(std::vector<ports::LogDir>)> done;
  std::vector<ports::LogDir> dirs;
  size_t left = 0;
  std::map<TopicPartition, ReplicaMoves::Future> futures{};
  bool has_all_lanes = false;
  io::Timer deadline{};

  // A stalled disk leaves its space unknown. A stalled lane may have partitions in any directory.
  void finish() {
    deadline.cancel();
    if (!done) return;
    std::vector<ports::LogDir> result = dirs;
    for (ports::LogDir& dir : result) {
      if (has_all_lanes || dir.error != ErrorCode::kNone) continue;
      dir.error = ErrorCode::kRequestTimedOut;
      dir.partitions.clear();
    }
    from.run([respond = std::exchange(done, {}), result = std::move(result)]() mutable {
      respond(std::move(result));
    });
  }
};

void LogDirReader::describe(io::Lane& from, ports::PlannedTrims trims,
                            std::function<void(std::vector<ports::LogDir>)> done) {
  auto reading = std::make_shared<Reading>(from, std::move(trims), std::move(done));
  p_.lane.run([this, reading] { gather(reading); });
}

void LogDirReader::gather(const std::shared_ptr<Reading>& reading) {
  for (const auto& [path, root] : p_.dirs) {
    ports::LogDir& dir = reading->dirs.emplace_back();
    dir.path = path;
    if (!root || p_.directories.failed(*root)) dir.error = ErrorCode::kKafkaStorageError;
    if (!root) continue;
    dir.directory_id = p_.directories.id(*root).value_or(Uuid());
  }
  for (const auto& future : p_.assignment.moves().futures()) reading->futures[future.id] = future;
  reading->deadline = p_.lane.after(degraded_deadline(), [&waiting = *reading] { waiting.finish(); });
  reading->left = p_.partitions.lanes();
  for (size_t i = 0; i < p_.partitions.lanes(); ++i) {
    PartitionLane& lane = p_.partitions.lane(i);
    lane.lane().run([this, reading, &lane] {
      std::vector<std::tuple<TopicPartition, Offset, ports::LogDirPartition>> some;
      lane.for_each([&](const std::shared_ptr<Partition>& partition) {
        if (!partition->has_log()) return;  // it is being cut
        const auto& [id, topic] = partition->identity();
        const int64_t lag = partition->high_watermark() - partition->log().log_end();
        some.emplace_back(
            id, partition->log().log_end(),
            ports::LogDirPartition{topic, id.partition, partition->log().size(), std::max<int64_t>(lag, 0),
                                   false, static_cast<int64_t>(partition->traffic().bytes),
                                   bytes_freed_by_trim(*partition, reading->trims)});
      });
      p_.lane.run([this, reading, some = std::move(some)]() mutable {
        for (auto& [id, log_end, partition] : some) {
          const auto place = p_.assignment.place_of(id);
          if (!place) continue;
          reading->dirs[position_of(place->root)].partitions.push_back(partition);
          const auto at = reading->futures.find(id);
          if (at == reading->futures.end() || at->second.root == place->root) continue;
          partition.size = at->second.size;
          partition.offset_lag = std::max<int64_t>(log_end - at->second.end, 0);
          partition.is_future = true;
          reading->dirs[position_of(at->second.root)].partitions.push_back(std::move(partition));
        }
        if (--reading->left == 0) measure(reading);
      });
    });
  }
}

void LogDirReader::alter(io::Lane& from, std::vector<ports::ReplicaLogDir> replicas,
                         std::function<void(std::vector<ErrorCode>)> done) {
  struct State {
    std::vector<ErrorCode> errors;
    size_t left;
    std::function<void(std::vector<ErrorCode>)> done;
  };
  auto state =
      std::make_shared<State>(std::vector<ErrorCode>(replicas.size()), replicas.size() + 1, std::move(done));
  p_.lane.run([this, &from, state, replicas = std::move(replicas)] {
    const auto finish_one = [&from, state] {
      if (--state->left == 0) from.run([state] { std::exchange(state->done, {})(std::move(state->errors)); });
    };
    for (size_t i = 0; i < replicas.size(); ++i)
      move(replicas[i], [state, i, finish_one](ErrorCode error) {
        state->errors[i] = error;
        finish_one();
      });
    finish_one();
  });
}

void LogDirReader::move(const ports::ReplicaLogDir& replica, ReplicaMoves::Done done) {
  constexpr size_t kMaxFileName = 255;
  if (partition_directory_name(replica.topic, replica.partition, LogDirectoryKind::kFuture, {}).size() >
      kMaxFileName)
    return done(ErrorCode::kInvalidTopicException);
  const auto dir = std::ranges::find(p_.dirs, replica.path, &Dir::path);
  if (dir == p_.dirs.end()) return done(ErrorCode::kLogDirNotFound);
  if (!dir->root) return done(ErrorCode::kKafkaStorageError);
  p_.assignment.move_replica(replica.topic, replica.partition, *dir->root, std::move(done));
}

size_t LogDirReader::position_of(size_t root) const {
  return static_cast<size_t>(std::ranges::find(p_.dirs, std::optional(root), &Dir::root) - p_.dirs.begin());
}

void LogDirReader::measure(const std::shared_ptr<Reading>& reading) {
  for (ports::LogDir& dir : reading->dirs) sort_by_name(dir.partitions);
  const auto finish_one = [reading] {
    if (--reading->left == 0) reading->finish();
  };
  reading->has_all_lanes = true;
  reading->left = 1;
  for (size_t i = 0; i < p_.dirs.size(); ++i) {
    ports::LogDir& dir = reading->dirs[i];
    if (dir.error != ErrorCode::kNone) continue;
    ++reading->left;
    const size_t root = *p_.dirs[i].root;
    p_.directories.pool(root).call(
        p_.lane, [&files = p_.directories.root(root).files(), path = dir.path] { return files.space(path); },
        [&dir, finish_one](const io::IoResult<io::DiskSpace>& space) {
          if (space)
            dir.total_bytes = space->total_bytes, dir.usable_bytes = space->usable_bytes;
          else
            dir.error = ErrorCode::kKafkaStorageError;
          finish_one();
        });
  }
  finish_one();
}

}  // namespace moldau

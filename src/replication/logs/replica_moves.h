// ReplicaMoves: moves replicas between the log directories of this broker (KIP-113, KIP-858). Owner: the control lane.
//
//   create the -future directory -> copy until caught up -> write the target's checkpoint files -> report the directory to the
//   controller, and wait for it in the metadata -> swap (replica_swap.h)
//
// Copying goes on until the swap. The moves take turns, `threads` at a time, and share one rate limit.
//
// Invariants
//   M1  a move has at most one operation under way; requests for its partition wait for that
//   M2  before the directory is reported, the target's checkpoint files have the partition, and they are kept up to date
//   M3  the future directory of a partition that goes offline is kept: it may be the only complete copy
#pragma once
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "io/random.h"
#include "replication/logs/data_directories.h"
#include "replication/logs/replica_swap.h"
#include "replication/partition/partitions.h"

namespace moldau {

struct ReplicaMoveOptions {
  int threads = 1;                       // num.replica.alter.log.dirs.threads
  int64_t bytes_per_second = INT64_MAX;  // replica.alter.log.dirs.io.max.bytes.per.second
};

class ReplicaMoves {
 public:
  using Place = DataDirectories::Place;
  // What the moves need from the owner of the logs.
  class Host {
   public:
    // nullopt: the partition is not online here.
    virtual std::optional<Place> place_of(const TopicPartition& id) const = 0;
    // Writes all checkpoint files; `done` says whether those of `root` are up to date.
    virtual void checkpoint_root(size_t root, std::move_only_function<void(bool)> done) = 0;
    // announced_root() has changed, or the move has ended.
    virtual void on_directory_changed(const TopicPartition& id) = 0;
    // Whether the metadata has the replica in that directory, or has no directories at all.
    virtual bool is_assigned(const TopicPartition& id, size_t root) const = 0;
    virtual void on_moved(const TopicPartition& id, const Place& to, const Place& deleted) = 0;
    virtual void discard(const Place& place, io::Task renamed) = 0;
    virtual void fail_root(size_t root, const Error& error) = 0;
    virtual void lose(const TopicPartition& id) = 0;

   protected:
    ~Host() = default;
  };
  struct Parts {
    io::Lane& lane;
    io::Logger& logger;
    io::Random& random;
    DataDirectories& directories;
    Partitions& partitions;
    Host& host;
  };
  struct Future {
    TopicPartition id;
    size_t root = 0;
    int64_t size = 0;
    Offset end{0};
  };
  using Done = std::move_only_function<void(ErrorCode)>;

  explicit ReplicaMoves(const Parts& parts) : p_(parts) {}
  void set_options(const ReplicaMoveOptions& options);

  // Starts a move, replaces one to another directory, or cancels it if `root` is where the log is. `done` runs once the future
  // directory exists. Errors: REPLICA_NOT_AVAILABLE, KAFKA_STORAGE_ERROR.
  void move(const TopicPartition& id, size_t root, Done done);
  // Starts again the move that left `future` behind in an earlier run.
  void restart(const TopicPartition& id, const Place& future);
  void on_removed(const TopicPartition& id) { abandon(id, Fate::kDiscard); }
  void on_offline(const TopicPartition& id) { abandon(id, Fate::kKeep); }
  void on_root_failed(size_t root);
  // Leaves the future directories to the next start.
  void stop();

  bool is_moving(const TopicPartition& id) const { return moves_.contains(id); }
  // The target, once its checkpoint files must have the partition (M2).
  std::optional<size_t> checkpointed_root(const TopicPartition& id) const;
  // The target, once the controller is to know it.
  std::optional<size_t> announced_root(const TopicPartition& id) const;
  std::vector<Future> futures() const;
  std::map<TopicPartition, size_t> targets() const;  // also of moves that are ending

 private:
  enum class Stage : uint8_t { kCreating, kCopying, kCheckpointing, kAnnounced };
  enum class Fate : uint8_t { kGoOn, kKeep, kDiscard };  // of a move's future directory
  struct Move {
    TopicPartition id;
    Place source, deleted, future;
    std::shared_ptr<ReplicaCopy> copy;
    Stage stage = Stage::kCreating;
    Fate fate = Fate::kGoOn;
    bool busy = false;              // M1
    std::vector<io::Task> waiting;  // M1
    int failed_checkpoints = 0;
    ReplicaCopy::Progress progress;
    io::Timer timer;
  };

  void create(const TopicPartition& id, const Place& source, size_t root, Done done);
  bool go_on(Move& move);
  void abandon(const TopicPartition& id, Fate fate);
  void end(Move& move, io::Task done);
  void enqueue(Move& move, Duration delay);
  void schedule();
  void charge(int64_t bytes);
  void copy(Move& move, int64_t bytes);
  void on_copied(Move& move, std::optional<CopyResult<ReplicaCopy::Progress>> progress);
  void announce(Move& move);
  void swap(Move& move);
  void on_swapped(Move& move, const ReplicaSwap::Outcome& outcome);
  void on_error(Move& move, const CopyError& error);
  const std::string& path_of(size_t root) const { return p_.directories.root(root).root(); }
  PartitionLane& lane_of(const Move& move) { return p_.partitions.lane(p_.partitions.lane_of(move.id)); }

  Parts p_;
  ReplicaMoveOptions options_;
  std::map<TopicPartition, Move> moves_;  // a busy move is not erased, so operations refer to it
  std::deque<TopicPartition> ready_;      // for a turn
  int copying_ = 0;
  double debt_bytes_ = 0;  // copied beyond the rate
  Instant charged_at_{};
  io::Timer throttle_timer_;
  bool stopped_ = false;
};

}  // namespace moldau

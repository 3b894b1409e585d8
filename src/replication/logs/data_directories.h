// DataDirectories: the broker's log.dirs. Everything here ends up in the directory's own pool; per directory one change at a
// time, and beside it at most `recovery_threads` logs loading (num.recovery.threads.per.data.dir) and two groups of logs being created.
// Owner: the control lane. `done` runs there.
#pragma once
#include <deque>
#include <functional>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <vector>

#include <utility>
#include "io/runtime.h"
#include "log/log_directory.h"
#include "replication/logs/crash_witness.h"
#include "replication/logs/shared_syncs.h"

namespace moldau {

class DataDirectories {
 public:
  struct Place {       // a partition's directory
    size_t root = 0;   // index into the roots
    std::string name;  // below it
  };
  // At most so many new logs share their syncs. A larger group could take longer than kStalledAfter.
  static constexpr size_t kCreatedTogether = 512;
  using LogDone = std::move_only_function<void(Result<std::unique_ptr<Log>>)>;
  using Done = std::move_only_function<void(Status)>;

  // `missing`: how many more of log.dirs there are, which couldn't be opened.
  DataDirectories(io::Runtime& runtime, std::vector<std::unique_ptr<LogDirectory>> roots,
                  int recovery_threads, size_t missing = 0, CrashWitness witness = {});

  CrashWitness& witness() { return witness_; }
  SharedSyncs& syncs() { return syncs_; }
  const SharedSyncs& syncs() const { return syncs_; }

  // How many logs of one root are loaded at a time, from the next load on.
  void set_recovery_threads(int threads);

  size_t roots() const { return roots_.size(); }
  const LogDirectory& root(size_t index) const { return *roots_[index].directory; }
  io::BlockingPool& pool(size_t index) const { return *roots_[index].pool; }
  Place place_of(const Log& log) const;
  // From meta.properties. Set it for a directory that was formatted after it was opened.
  const std::optional<Uuid>& id(size_t index) const { return roots_[index].id; }
  void set_id(size_t index, const Uuid& id) { roots_[index].id = id; }
  // The root that a directory id names; nullopt: none of ours.
  std::optional<size_t> root_of(const Uuid& directory_id) const;
  // With the fewest partitions, of those that work, have space and are not cordoned. `planned`: by root, so many more will come.
  size_t emptiest_root(std::span<const size_t> planned) const;
  // The root can't be used any more: what is asked of it from now on fails without touching it. False: it was known.
  bool fail_root(size_t index);
  bool failed(size_t index) const { return roots_[index].failed; }
  bool set_full(size_t index, bool full);  // true: that is a change
  bool is_cordoned(size_t index) const { return roots_[index].cordoned; }
  bool set_cordoned(size_t index, bool cordoned) {
    return std::exchange(roots_[index].cordoned, cordoned) != cordoned;
  }
  size_t missing() const { return missing_; }
  size_t offline() const;  // of log.dirs: those that failed, and the missing ones
  // Asked in `done` of a call that has failed: whether it may succeed later, as when the disk is full.
  Shortage shortage(size_t root) const { return roots_[root].shortage; }
  bool may_heal(size_t root) const { return shortage(root) != Shortage::kNone; }

  void load(size_t root, const FoundLog& which, LogOpen how, LogDone done);
  // After the changes that were asked for before. `done` is called for each log, with its index.
  void create(size_t root, std::vector<NewLog> logs,
              std::move_only_function<void(size_t, Result<std::unique_ptr<Log>>)> done);
  // Makes <topic>-<partition>.<suffix>-future.
  void create_future(size_t root, std::string topic, const TopicPartition& id, Uuid suffix, Done done);
  enum class Copied : uint8_t { kWhole, kPartly };
  // Gives a future directory the partition's name, once the renaming of its source is durable.
  void promote(Place future, Copied copied, Done done);
  void on_moved_away(size_t root) { --roots_[root].partitions; }
  // To <name>.<id>-delete or -stray; `log`, if there is one, is closed by that.
  void rename(Place place, LogDirectoryKind to, Uuid random_id, std::unique_ptr<Log> log,
              std::move_only_function<void(Result<std::string>)> done);
  void remove(Place place, Done done);
  // As in LogDirectory. The log has been destroyed.
  void keep(Place place, Uuid topic_id, bool was_closed,
            std::move_only_function<void(Result<std::string>)> done);
  void move_back(Place kept, std::string name, Done done);
  void drop_kept(Place kept, Done done);
  void write_checkpoint(size_t root, CheckpointKind kind, OffsetCheckpoint offsets, Done done);
  // The last act: closes the logs, writes the checkpoints, then the clean-shutdown marker if it may.
  struct Closing {
    size_t root = 0;
    std::vector<std::unique_ptr<Log>> logs;
    OffsetCheckpoint recovery_points, high_watermarks, log_starts, cleaned;
    bool clean = true;  // nothing is left that the next start would have to recover
    int64_t broker_epoch = -1;
    std::function<void()> on_log_closed;
  };
  void close(Closing closing, Done done);

 private:
  struct Change {
    io::Task work;  // in the pool
    io::Task done;  // on the lane
  };
  struct Line {
    size_t limit = 1;  // so many beside each other
    std::deque<Change> waiting;
    size_t running = 0;
  };
  struct Root {
    std::unique_ptr<LogDirectory> directory;
    io::BlockingPool* pool = nullptr;
    std::optional<Uuid> id;
    Line changes, loads, creations;
    size_t partitions = 0;  // directories of logs: found, or created since
    Shortage shortage = Shortage::kNone;
    std::set<std::string>
        unfinished;  // names whose creation a shortage has stopped: something may be left of it
    bool failed = false;
    bool full = false;
    bool cordoned = false;
  };

  template <class T>
  void change(size_t root, std::move_only_function<T(LogDirectory&)> work,
              std::move_only_function<void(T)> done);
  void write_last_files(Closing closing, Done done);
  std::unexpected<Error> refused(size_t root) const;
  void queue(size_t root, Line Root::*line, Change change);
  void run_next(size_t root, Line Root::*line);

  io::Lane& lane_;
  std::vector<Root> roots_;
  const size_t missing_;
  CrashWitness witness_;
  SharedSyncs syncs_;
};

}  // namespace moldau

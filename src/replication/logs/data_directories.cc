#include "replication/logs/data_directories.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "base/assert.h"
#include "log/close_logs.h"
#include "log/half_copy.h"

namespace moldau {
namespace {

struct Opened {
  Result<std::unique_ptr<Log>> log;
  Shortage shortage = Shortage::kNone;
};

struct Created : Opened {
  std::string name;
  bool is_retry = false;  // the last attempt may have left files
};

void create_in(LogDirectory& directory, std::vector<NewLog> logs, std::vector<Created>& outcomes) {
  std::vector<NewLog> wanted;
  for (size_t i = 0; i < logs.size(); ++i) {
    Created& outcome = outcomes[i];
    if (Status removed =
            outcome.is_retry ? directory.remove_unfinished(outcome.name, outcome.shortage) : Status())
      wanted.push_back(std::move(logs[i]));
    else
      outcome.log = std::unexpected(std::move(removed).error());
  }
  auto created = directory.create(std::move(wanted));
  auto next = created.begin();
  for (Created& outcome : outcomes)
    if (outcome.log) outcome.log = std::move(*next++);
}

}  // namespace

DataDirectories::DataDirectories(io::Runtime& runtime, std::vector<std::unique_ptr<LogDirectory>> roots,
                                 int recovery_threads, size_t missing, CrashWitness witness)
    : lane_(runtime.control_lane()), missing_(missing), witness_(std::move(witness)) {
  for (auto& directory : roots) {
    const auto logs = std::ranges::count_if(directory->found(), [](const FoundLog& log) {
      return log.parsed.kind == LogDirectoryKind::kLog || log.parsed.kind == LogDirectoryKind::kFuture;
    });
    const auto id = directory->meta_properties().and_then([](const auto& p) { return p.directory_id; });
    io::BlockingPool* pool = &runtime.directory_pool(directory->root());
    roots_.push_back(Root{.directory = std::move(directory),
                          .pool = pool,
                          .id = id,
                          .loads = {.limit = static_cast<size_t>(recovery_threads)},
                          .creations = {.limit = 2},  // a leader's logs do not wait for those of followers
                          .partitions = static_cast<size_t>(logs)});
  }
}

void DataDirectories::set_recovery_threads(int threads) {
  for (Root& root : roots_) root.loads.limit = static_cast<size_t>(threads);
}

DataDirectories::Place DataDirectories::place_of(const Log& log) const {
  std::string name = log.directory().substr(log.directory().rfind('/') + 1);
  const auto root = std::ranges::find_if(
      roots_, [&](const Root& each) { return each.directory->path_of(name) == log.directory(); });
  ASSERT(root != roots_.end(), "every log is in one of log.dirs");
  return {static_cast<size_t>(root - roots_.begin()), std::move(name)};
}

std::optional<size_t> DataDirectories::root_of(const Uuid& directory_id) const {
  for (size_t i = 0; i < roots_.size(); ++i)
    if (roots_[i].id == directory_id) return i;
  return std::nullopt;
}

size_t DataDirectories::emptiest_root(std::span<const size_t> planned) const {
  size_t best = 0;
  const auto load = [&](size_t i) {
    return std::tuple(roots_[i].failed, roots_[i].full, roots_[i].cordoned,
                      roots_[i].partitions + planned[i]);
  };
  for (size_t i = 1; i < roots_.size(); ++i)
    if (load(i) < load(best)) best = i;
  return best;
}

bool DataDirectories::fail_root(size_t index) {
  syncs_.stop_journal(root(index).root());  // its logs are dropped without a flush
  witness_.spoil(root(index).root() + " is offline");
  return !std::exchange(roots_[index].failed, true);
}

bool DataDirectories::set_full(size_t index, bool full) {
  return std::exchange(roots_[index].full, full) != full;
}

size_t DataDirectories::offline() const {
  return missing_ + static_cast<size_t>(std::ranges::count_if(roots_, &Root::failed));
}

std::unexpected<Error> DataDirectories::refused(size_t root) const {
  return fail(ErrorCode::kKafkaStorageError, roots_[root].directory->root() + " is offline");
}

// ---- order

template <class T>
void DataDirectories::change(size_t root, std::move_only_function<T(LogDirectory&)> work,
                             std::move_only_function<void(T)> done) {
  if (roots_[root].failed) {
    roots_[root].shortage = Shortage::kNone;
    return done(refused(root));
  }
  auto outcome = std::make_shared<std::optional<T>>();
  LogDirectory& directory = *roots_[root].directory;
  queue(root, &Root::changes,
        {[&directory, outcome, work = std::move(work)]() mutable { outcome->emplace(work(directory)); },
         [this, root, outcome, done = std::move(done)]() mutable {
           roots_[root].shortage = roots_[root].directory->shortage();
           done(std::move(**outcome));
         }});
}

void DataDirectories::queue(size_t root, Line Root::*line, Change change) {
  ASSERT(lane_.inside(), "log directories belong to the control lane");
  (roots_[root].*line).waiting.push_back(std::move(change));
  run_next(root, line);
}

void DataDirectories::run_next(size_t index, Line Root::*which) {
  Line& line = roots_[index].*which;
  while (line.running < line.limit && !line.waiting.empty()) {
    ++line.running;
    // While thousands of logs wait to be loaded, a thread takes several. Otherwise it would idle after each until the lane has a turn.
    constexpr size_t kMaxTaken = 32, kWaitingForEach = 100;
    const size_t count =
        which == &Root::loads ? std::min(1 + (line.waiting.size() / kWaitingForEach), kMaxTaken) : 1;
    std::vector<io::Task> works, dones;
    for (size_t i = 0; i < count; ++i, line.waiting.pop_front()) {
      works.push_back(std::move(line.waiting.front().work));
      dones.push_back(std::move(line.waiting.front().done));
    }
    pool(index).run(
        lane_,
        [works = std::move(works)]() mutable {
          for (io::Task& work : works) work();
        },
        [this, index, which, dones = std::move(dones)]() mutable {
          --(roots_[index].*which).running;
          if (dones.size() > 1) run_next(index, which);
          for (io::Task& done : dones) done();
          run_next(index, which);
        });
  }
}

// ---- what can be asked for

void DataDirectories::load(size_t root, const FoundLog& which, LogOpen how, LogDone done) {
  if (roots_[root].failed) {
    roots_[root].shortage = Shortage::kNone;
    return done(refused(root));
  }
  auto outcome = std::make_shared<Opened>();
  LogDirectory& directory = *roots_[root].directory;
  how.shortage = &outcome->shortage;
  const TopicPartition id{which.topic_id.value_or(Uuid()), which.parsed.partition};
  how.witness = witness_.slot_for(which.name, id);
  how.witnessed = witness_.extent_before_crash(id);
  queue(root, &Root::loads,
        {[&directory, outcome, which, how = std::move(how)]() mutable {
           if (how.progress && !how.progress({}))  // not begun any more
             outcome->log = fail(ErrorCode::kKafkaStorageError, which.name);
           else
             outcome->log = directory.load(which, std::move(how));
         },
         [this, root, outcome, done = std::move(done)]() mutable {
           roots_[root].shortage = outcome->shortage;
           done(std::move(outcome->log));
         }});
}

void DataDirectories::create(size_t root, std::vector<NewLog> logs,
                             std::move_only_function<void(size_t, Result<std::unique_ptr<Log>>)> done) {
  if (roots_[root].failed) {
    roots_[root].shortage = Shortage::kNone;
    for (size_t i = 0; i < logs.size(); ++i) done(i, refused(root));
    return;
  }
  roots_[root].partitions += logs.size();
  const auto outcomes = std::make_shared<std::vector<Created>>(logs.size());
  for (size_t i = 0; i < logs.size(); ++i) {
    Created& outcome = (*outcomes)[i];
    outcome.name = logs[i].name();
    outcome.is_retry = roots_[root].unfinished.erase(outcome.name) > 0;
    logs[i].how.shortage = &outcome.shortage;
    logs[i].how.witness = witness_.slot_for(outcome.name, {logs[i].topic_id, logs[i].partition});
  }
  Change creation{[&directory = *roots_[root].directory, outcomes, logs = std::move(logs)]() mutable {
                    create_in(directory, std::move(logs), *outcomes);
                  },
                  [this, root, outcomes, done = std::move(done)]() mutable {
                    for (size_t i = 0; i < outcomes->size(); ++i) {
                      Created& outcome = (*outcomes)[i];
                      if (!outcome.log) --roots_[root].partitions;
                      if (outcome.shortage != Shortage::kNone) roots_[root].unfinished.insert(outcome.name);
                      roots_[root].shortage = outcome.shortage;
                      done(i, std::move(outcome.log));
                    }
                  }};
  // Not before the changes that were asked for first: one of them may make room for its name.
  if (roots_[root].changes.running == 0) return queue(root, &Root::creations, std::move(creation));
  queue(root, &Root::changes,
        {[] {},
         [this, root, creation = std::move(creation)]() mutable {
           queue(root, &Root::creations, std::move(creation));
         }});
}

void DataDirectories::create_future(size_t root, std::string topic, const TopicPartition& id, Uuid suffix,
                                    Done done) {
  if (roots_[root].failed) {
    roots_[root].shortage = Shortage::kNone;
    return done(refused(root));
  }
  auto outcome = std::make_shared<Opened>();
  queue(root, &Root::creations,
        {[&directory = *roots_[root].directory, outcome, topic = std::move(topic), id, suffix] {
           LogOpen how;
           how.shortage = &outcome->shortage;
           outcome->log = directory.create(topic, id.partition, id.topic_id, std::move(how),
                                           LogDirectoryKind::kFuture, suffix);
           if (outcome->log) outcome->log->reset();
         },
         [this, root, outcome, done = std::move(done)]() mutable {
           roots_[root].shortage = outcome->shortage;
           if (!outcome->log) return done(std::unexpected(outcome->log.error()));
           ++roots_[root].partitions;
           done({});
         }});
}

void DataDirectories::promote(Place future, Copied copied, Done done) {
  std::vector<std::string> paths;
  for (const Root& root : roots_)
    if (!root.failed) paths.push_back(root.directory->root());
  change<Status>(
      future.root,
      [name = std::move(future.name), paths = std::move(paths), copied](LogDirectory& directory) -> Status {
        // The process may have been killed before it synced the source's directory.
        for (const std::string& path : paths) (void)directory.files().sync_dir(path);
        // Until now, only the name says so. After an error, the load tries again.
        if (copied == Copied::kPartly) (void)mark_as_half_copied(directory.files(), directory.path_of(name));
        TRY(directory.rename(name, LogDirectoryKind::kLog, {}));
        return {};
      },
      std::move(done));
}

void DataDirectories::rename(Place place, LogDirectoryKind to, Uuid random_id, std::unique_ptr<Log> log,
                             std::move_only_function<void(Result<std::string>)> done) {
  if (log) witness_.forget(place.name);
  change<Result<std::string>>(
      place.root,
      [name = std::move(place.name), to, random_id, log = std::move(log)](LogDirectory& directory) mutable {
        log.reset();
        return directory.rename(name, to, random_id);
      },
      [this, root = place.root, done = std::move(done)](Result<std::string> renamed) mutable {
        if (renamed) --roots_[root].partitions;
        done(std::move(renamed));
      });
}

void DataDirectories::remove(Place place, Done done) {
  change<Status>(
      place.root, [name = std::move(place.name)](LogDirectory& directory) { return directory.remove(name); },
      std::move(done));
}

void DataDirectories::keep(Place place, Uuid topic_id, bool was_closed,
                           std::move_only_function<void(Result<std::string>)> done) {
  change<Result<std::string>>(
      place.root,
      [name = std::move(place.name), topic_id, was_closed](LogDirectory& directory) {
        return directory.keep(name, topic_id, was_closed);
      },
      [this, root = place.root, done = std::move(done)](Result<std::string> renamed) mutable {
        if (renamed) --roots_[root].partitions;
        done(std::move(renamed));
      });
}

void DataDirectories::move_back(Place kept, std::string name, Done done) {
  change<Status>(
      kept.root,
      [from = std::move(kept.name), name = std::move(name)](LogDirectory& directory) {
        return directory.move_back(from, name);
      },
      [this, root = kept.root, done = std::move(done)](Status moved) mutable {
        if (moved) ++roots_[root].partitions;
        done(std::move(moved));
      });
}

void DataDirectories::drop_kept(Place kept, Done done) {
  change<Status>(
      kept.root, [name = std::move(kept.name)](LogDirectory& directory) { return directory.drop_kept(name); },
      std::move(done));
}

void DataDirectories::write_checkpoint(size_t root, CheckpointKind kind, OffsetCheckpoint offsets,
                                       Done done) {
  change<Status>(
      root,
      [kind, offsets = std::move(offsets)](LogDirectory& directory) {
        return directory.write_checkpoint(kind, offsets);
      },
      std::move(done));
}

void DataDirectories::close(Closing closing, Done done) {
  const size_t index = closing.root;
  syncs_.stop_journal(root(index).root());
  auto logs = std::exchange(closing.logs, {});
  if (logs.empty() || roots_[index].failed) return write_last_files(std::move(closing), std::move(done));
  const auto report = [&lane = lane_, on_log_closed = closing.on_log_closed](size_t count) {
    lane.post([on_log_closed, count] {
      for (size_t i = 0; i < count; ++i) on_log_closed();
    });
  };
  pool(index).call(
      lane_,
      [&directory = root(index), logs = std::move(logs), report]() mutable {
        return close_logs(directory.files(), directory.root(), std::move(logs), report);
      },
      [this, closing = std::move(closing), done = std::move(done)](Status closed) mutable {
        if (!closed) return done(std::move(closed));
        write_last_files(std::move(closing), std::move(done));
      });
}

void DataDirectories::write_last_files(Closing closing, Done done) {
  const size_t root = closing.root;
  change<Status>(
      root,
      [closing = std::move(closing)](LogDirectory& directory) mutable -> Status {
        TRY(directory.write_checkpoint(CheckpointKind::kRecoveryPoint, closing.recovery_points));
        TRY(directory.write_checkpoint(CheckpointKind::kHighWatermark, closing.high_watermarks));
        TRY(directory.write_checkpoint(CheckpointKind::kLogStart, closing.log_starts));
        TRY(directory.write_checkpoint(CheckpointKind::kCleaner, closing.cleaned));
        return closing.clean ? directory.write_clean_shutdown(closing.broker_epoch) : Status();
      },
      std::move(done));
}

}  // namespace moldau

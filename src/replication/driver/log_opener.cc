#include "replication/driver/log_opener.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/simulation_hooks.h"
#include "metadata/conflicts/advice.h"
#include "metadata/peers.h"

namespace moldau {
namespace {

constexpr size_t kMaxPreferredDirectories = 100'000;  // clients may name partitions that never come
constexpr std::string_view kNotAssigned = "is not assigned to this broker in the metadata";

void apply_verdict(const ReplicaVerdict& verdict, Log& log) {
  log.damage().lower_status(verdict.status,
                            verdict.committed > log.log_end() ? verdict.committed : Offset(0));
}

std::string_view why_set_aside(const FoundLog& log, const Uuid& topic_id) {
  if (!log.topic_id) return "has no topic id in partition.metadata";
  return log.topic_id == topic_id ? "is a stale copy: the metadata has this replica in another log directory"
                                  : "belongs to a topic that is no longer in the metadata";
}

// No other replica exists, or only this one is sure to have the committed records.
bool has_only_copy(const PartitionRegistration& partition, BrokerId self) {
  return std::ranges::none_of(partition.replicas.raw(), [&](int32_t id) {
    return id >= 0 && id != self.value &&
           (partition.is_member(BrokerId(id)) || !partition.is_clean_member(self));
  });
}

}  // namespace

LogOpener::LogOpener(const Parts& parts) : parts_(parts), background_(p_.directories.roots()) {
  for (size_t root = 0; root < p_.directories.roots(); ++root)
    for (const FoundLog& log : p_.directories.root(root).found())
      if (log.parsed.kind == LogDirectoryKind::kDelete)
        deleted_names_.emplace(log.parsed.topic, log.parsed.partition);
}

// ---- deciding

void LogOpener::place(Step& step, const std::vector<TopicPartition>& ids) {
  Batch batch;
  batch.creations.resize(p_.directories.roots());
  for (const TopicPartition& id : ids) place_one(step, id, batch);
  for (size_t root = 0; root < batch.creations.size(); ++root)
    create_all(step, root, std::move(batch.creations[root]));
  move_back(step, batch.to_move_back);
  if (!batch.to_clear.empty()) clear_names(step, batch.to_clear);
}

// Only partition.metadata says that a directory is the replica's log. One without it belongs to nobody: nothing was ever
// appended there, or the file is lost.
PlacementFacts LogOpener::facts_of(const TopicPartition& id, const Batch& batch) {
  const PartitionRegistration* partition = replicas_.assigned(id);
  if (!partition) return {};
  using LedBy = PlacementFacts::LedBy;
  const LogName name = name_of(id);
  PlacementFacts facts{.assigned = true,
                       .leader = partition->leader == p_.self ? LedBy::kSelf
                                 : partition->has_leader()    ? LedBy::kOther
                                                              : LedBy::kNone,
                       .starting = starting_,
                       .name_busy = replicas_.is_name_in_use(name),
                       .own_log = own_log(id, name) != nullptr,
                       .future = (starting_ || replicas_.table().state(id) == LogState::kMissing) &&
                                 found_.has_future(name, id.topic_id),
                       .unopened_directory = p_.directories.missing() > 0,
                       .lacks_store = replicas_.options_of(name.first).log.tiered() &&
                                      !replicas_.lane_of(id).host()->remote_logs,
                       .kept_log = parts_.remover.kept().has(id)};
  facts.other_logs = found_.current.count(name) > (facts.own_log ? 1U : 0U);
  // No other replica could complete the target of an unfinished move. A swap renames the source to -delete first.
  const auto [futures, futures_end] = found_.futures.equal_range(name);
  const bool was_assigned = std::any_of(futures, futures_end, [&](const auto& each) {
    return each.second.log.topic_id == id.topic_id && each.second.root == assigned_root(id);
  });
  const bool may_be_missing =
      !facts.future || (partition->replicas.size() == 1 && !was_assigned && !deleted_names_.contains(name));
  if (starting_ && !facts.own_log && !facts.kept_log && may_be_missing && !facts.unopened_directory &&
      !verdicts_.contains(id)) {
    const auto [first, end] = found_.current.equal_range(name);
    const bool was_deleted = deleted_names_.contains(name) || std::any_of(first, end, [&](const auto& other) {
                               return parts_.remover.was_removed(replicas_.image(), other.second.log);
                             });
    verdicts_[id] = parts_.verdicts.judge(id, new_log(id, batch), {.name_reused = was_deleted});
  }
  const auto verdict = verdicts_.find(id);
  // A node of Kafka that registers later must not end the wait.
  const bool may_wait = replicas_.table().state(id) == LogState::kMissing ||
                        keeps_missing_logs_offline(replicas_.image(), *partition);
  facts.missing = verdict != verdicts_.end() && verdict->second.missing && may_wait;
  return facts;
}

void LogOpener::place_one(Step& step, const TopicPartition& id, Batch& batch) {
  const LogState state = replicas_.table().state(id);
  if (state == LogState::kHosted || (starting_ && refuses_duplicates(id))) return;
  const LogAction action = next_action(state, facts_of(id, batch));
  if (action == LogAction::kNone) return;
  if (action == LogAction::kAwaitOpening) return static_cast<void>(awaiting_.emplace(id, step.hold()));
  if (state == LogState::kQueued) background_[replicas_.table().log(id).place.root].queue.erase(id);
  if (state == LogState::kMissing && action != LogAction::kKeepMissing) parts_.roles.log_ends().forget(id);
  switch (action) {
    case LogAction::kForget: replicas_.set(id, LogState::kAbsent); return end_opening(id);
    case LogAction::kSetAside: return batch.to_clear.push_back(id);
    case LogAction::kLoad: return load(step, id, *own_log(id, name_of(id)), false);
    case LogAction::kPromote: return promote(step, id);
    case LogAction::kMoveBack: replicas_.set(id, LogState::kOpening); return batch.to_move_back.push_back(id);
    case LogAction::kKeepMissing: return keep_missing(id, new_log(id, batch));
    case LogAction::kLose: return parts_.host.lose(id);
    case LogAction::kKeepOffline:
      if (!replicas_.is_name_in_use(name_of(id)) && state != LogState::kOffline)
        p_.logger.limited(io::Level::kError, "tiered",
                          partition_directory_name(name_of(id).first, id.partition) +
                              " is offline: its topic is tiered, but this broker has no remote store. Set "
                              "remote.log.storage.system.enable=true and restart, or move the replica");
      replicas_.await_name(name_of(id));
      return replicas_.set(id, LogState::kOffline);
    default: break;
  }
  HostedLog where = new_log(id, batch);
  const size_t root = where.place.root;
  if (p_.directories.failed(root)) return parts_.host.lose(id);
  const bool late = state != LogState::kAbsent;
  replicas_.set(id, action == LogAction::kQueue ? LogState::kQueued : LogState::kOpening, std::move(where));
  if (action == LogAction::kQueue)
    background_[root].queue.emplace(id, late);
  else
    batch.creations[root].push_back({id, late});
}

// The copy that the metadata names is the current one only if it was made from a leader's log. Otherwise it may have been created
// empty while the other one's disk was missing.
bool LogOpener::refuses_duplicates(const TopicPartition& id) {
  const PartitionRegistration* partition = replicas_.assigned(id);
  if (!partition || found_.current.count(name_of(id)) < 2) return false;
  if (own_log(id, name_of(id)) && partition->replicas.size() > 1 &&
      has_moldau_rules(replicas_.image(), *partition))
    return false;
  std::vector<size_t> roots;
  std::vector<std::string> paths;
  for (auto [at, end] = found_.current.equal_range(name_of(id)); at != end; ++at) {
    if (at->second.log.topic_id != id.topic_id) continue;
    roots.push_back(at->second.root);
    paths.push_back(p_.directories.root(roots.back()).path_of(at->second.log.name));
  }
  if (roots.size() < 2) return false;
  parts_.host.lose(id);
  const Error error{
      ErrorCode::kKafkaStorageError,
      fmt::format("Duplicate log directories for {}: {}. Each may have acknowledged records. Move the one "
                  "that you do not want out of log.dirs",
                  partition_directory_name(name_of(id).first, id.partition), fmt::join(paths, " and "))};
  for (const size_t root : roots) parts_.host.fail_root(root, error);
  return true;
}

HostedLog LogOpener::new_log(const TopicPartition& id, const Batch& batch) const {
  const LogName name = name_of(id);
  std::vector<size_t> planned;
  planned.reserve(background_.size());
  for (size_t root = 0; root < background_.size(); ++root)
    planned.push_back(batch.creations[root].size() + background_[root].queue.size());
  DirectoryChoices choices{.assigned = assigned_root(id), .emptiest = p_.directories.emptiest_root(planned)};
  if (const auto wanted = preferred_.find(name);
      wanted != preferred_.end() && !p_.directories.failed(wanted->second))
    choices.requested = wanted->second;
  return {{choose_directory(choices), partition_directory_name(name.first, id.partition)},
          name.first,
          p_.partitions.lane_of(id)};
}

const FoundLogs::Entry* LogOpener::own_log(const TopicPartition& id, const LogName& name) const {
  return found_.own(name, id.topic_id, assigned_root(id));
}

std::optional<size_t> LogOpener::assigned_root(const TopicPartition& id) const {
  const PartitionRegistration* partition = replicas_.assigned(id);
  return partition ? p_.directories.root_of(partition->directory_of(p_.self)) : std::nullopt;
}

LogName LogOpener::name_of(const TopicPartition& id) const {
  return {replicas_.image().topic(id.topic_id)->name, id.partition};
}

LogOpen LogOpener::how_to_open(const std::string& topic) {
  LogOpen how;
  how.options = replicas_.options_of(topic).log;
  how.now_ms = p_.lane.clock().wall_ms();
  how.jitter_seed = p_.random.next();
  return how;
}

void LogOpener::keep_missing(const TopicPartition& id, HostedLog where) {
  reached<"a missing log is not created again">();
  if (replicas_.table().state(id) != LogState::kMissing)
    p_.logger.limited(
        io::Level::kError, "log",
        describe_missing_log(replicas_.image(), where.topic, id.partition, p_.self, *replicas_.assigned(id)));
  replicas_.set(id, LogState::kMissing, std::move(where));
  parts_.roles.log_ends().set(id, {.leader_epoch = replicas_.assigned(id)->leader_epoch.value,
                                   .committed = verdicts_.at(id).committed.value,
                                   .missing = true});
}

void LogOpener::prefer(const LogName& name, size_t root) {
  if (preferred_.size() >= kMaxPreferredDirectories) preferred_.erase(preferred_.begin());
  preferred_[name] = root;
}

// ---- directories that are in the way

void LogOpener::place_cleared(Step& step, const std::vector<TopicPartition>& ids,
                              const std::set<TopicPartition>& failed) {
  std::vector<TopicPartition> cleared;
  for (const TopicPartition& id : ids) {
    replicas_.set(id, LogState::kOffline);
    if (!failed.contains(id) || !replicas_.assigned(id)) cleared.push_back(id);
  }
  if (!replicas_.is_closing()) place(step, cleared);
  for (const TopicPartition& id : ids)
    if (replicas_.table().state(id) != LogState::kOpening) awaiting_.erase(id);
  if (step.is_over()) start_background();
  parts_.host.retry_offline(Retry::kLater);
}

// The replicas are placed again together, because their creations share the writes of the checkpoint files.
void LogOpener::clear_names(Step& step, const std::vector<TopicPartition>& ids) {
  const auto failed = std::make_shared<std::set<TopicPartition>>();
  const StepHold clearing = replicas_.begin_step([this, hold = step.hold(), ids, failed](Step&) mutable {
    place_cleared(*hold, ids, *failed);
    hold.release();
  });
  for (const TopicPartition& id : ids) {
    const LogName name = name_of(id);
    replicas_.set(id, LogState::kOpening);
    std::vector<FoundLogs::Entry> others;
    for (auto [at, end] = found_.current.equal_range(name); at != end; ++at)
      if (&at->second != own_log(id, name)) others.push_back(at->second);
    for (const FoundLogs::Entry& other : others) {
      const std::string_view why = why_set_aside(other.log, id.topic_id);
      set_aside(name, other, why, [id, failed, hold = clearing->hold()](bool is_free) mutable {
        if (!is_free) failed->insert(id);
        hold.release();
      });
    }
  }
}

// A directory that has failed is left alone, and no longer counts.
void LogOpener::set_aside(const LogName& name, const FoundLogs::Entry& entry, std::string_view why,
                          LogRemover::Renamed done) {
  replicas_.use_name(name);
  parts_.remover.dispose(replicas_.image(), entry.root, entry.log, why,
                         [this, name, root = entry.root, done = std::move(done)](bool renamed) mutable {
                           const bool is_free = renamed || p_.directories.failed(root);
                           if (is_free) found_.erase(name, root);
                           replicas_.release_name(name);
                           done(is_free);
                         });
}

bool LogOpener::end_start() {
  starting_ = false;
  deleted_names_.clear();
  for (const auto& [name, entry] : std::multimap(found_.current)) {
    const TopicImage* topic = replicas_.image().topic(name.first);
    if (!topic || replicas_.table().state({topic->id, name.second}) == LogState::kAbsent)
      set_aside(name, entry, kNotAssigned, [](bool) {});
  }
  return holds_appends_;
}

std::vector<std::pair<TopicPartition, DataDirectories::Place>> LogOpener::take_interrupted_moves() {
  std::vector<std::pair<TopicPartition, DataDirectories::Place>> moves;
  for (const auto& [name, found] : std::exchange(found_.futures, {})) {
    const auto& [root, log] = found;
    if (p_.directories.failed(root)) continue;
    const TopicPartition id{log.topic_id.value_or(Uuid()), name.second};
    if (replicas_.table().hosted(id))
      moves.emplace_back(id, DataDirectories::Place{root, log.name});
    else if (replicas_.table().state(id) == LogState::kMissing)
      found_.futures.emplace(name, found);
    else if (!log.topic_id && log.topic_id_problem.empty())  // its creation was interrupted
      parts_.remover.rename_and_remove({root, log.name}, 0, nullptr, [] {});
    else if (!replicas_.assigned(id))
      parts_.remover.dispose(replicas_.image(), root, log, kNotAssigned, [](bool) {});
  }
  return moves;
}

// ---- loading

// A future directory without a log beside it: the stop came between the two renames of a swap, or the source's disk was replaced.
void LogOpener::promote(Step& step, const TopicPartition& id) {
  const LogName name = name_of(id);
  FoundLogs::Entry entry = *found_.take_future(name, id.topic_id, assigned_root(id));
  const DataDirectories::Place future{
      entry.root, std::exchange(entry.log.name, partition_directory_name(name.first, id.partition))};
  p_.logger.info("log", fmt::format("{}: completing the interrupted move to {}", entry.log.name,
                                    p_.directories.root(entry.root).root()));
  // A swap begins only after the assignment.
  const bool partial_copy =
      assigned_root(id) != entry.root && replicas_.image().metadata_version().directory_assignment;
  replicas_.set(id, LogState::kOpening);
  using Copied = DataDirectories::Copied;
  p_.directories.promote(future, partial_copy ? Copied::kPartly : Copied::kWhole,
                         [this, hold = step.hold(), id, name, entry, partial_copy](Status renamed) mutable {
                           if (renamed) {
                             found_.current.emplace(name, entry);
                             load(*hold, id, entry, partial_copy);
                           } else if (!replicas_.is_closing()) {
                             parts_.host.lose(id);
                             parts_.host.fail_root(entry.root, renamed.error());
                           }
                           hold.release();
                         });
}

// The checkpoint files may have the offsets of another topic with that name, so they forget it first.
void LogOpener::move_back(Step& step, const std::vector<TopicPartition>& ids) {
  struct Move {
    TopicPartition id;
    LogName name;
    DataDirectories::Place kept;
  };
  std::map<size_t, std::vector<Move>> by_root;
  for (const TopicPartition& id : ids) {
    DataDirectories::Place kept = parts_.remover.kept().take(id, assigned_root(id));
    replicas_.use_name(name_of(id));
    by_root[kept.root].push_back({id, name_of(id), std::move(kept)});
  }
  for (auto& [root, moves] : by_root) {
    std::vector<LogName> names;
    for (const Move& move : moves) names.push_back(move.name);
    auto on_forgotten = [this, hold = step.hold(),
                         moves = std::move(moves)](const Status& forgotten) mutable {
      for (const Move& move : moves) {
        auto done = [this, own_hold = hold->hold(), move](const Status& moved) mutable {
          on_moved_back(*own_hold, move.id, move.name, move.kept, moved);
          replicas_.release_name(move.name);
          own_hold.release();
        };
        if (forgotten)
          p_.directories.move_back(move.kept, partition_directory_name(move.name.first, move.id.partition),
                                   std::move(done));
        else
          done(forgotten);
      }
      hold.release();
    };
    parts_.checkpoints.forget(root, names, std::move(on_forgotten));
  }
}

void LogOpener::on_moved_back(Step& step, const TopicPartition& id, const LogName& name,
                              const DataDirectories::Place& kept, const Status& moved) {
  if (moved) {
    const FoundLogs::Entry entry{kept.root,
                                 {.name = partition_directory_name(name.first, id.partition),
                                  .parsed = {name.first, id.partition},
                                  .topic_id = id.topic_id,
                                  .was_kept = true}};
    found_.current.emplace(name, entry);
    return load(step, id, entry, false);
  }
  parts_.remover.kept().put_back(id, kept);  // it is forgotten if its directory is gone
  if (!replicas_.is_closing() && replicas_.assigned(id)) {
    p_.logger.limited(io::Level::kWarn, "log", moved.error().message + "; will try again");
    replicas_.set(id, LogState::kOffline);
    parts_.host.retry_offline(Retry::kSoon);
  }
  end_opening(id);
}

void LogOpener::load(Step& step, const TopicPartition& id, FoundLogs::Entry entry, bool partial_copy) {
  const LogName name(entry.log.parsed.topic, id.partition);
  replicas_.set(id, LogState::kOpening,
                HostedLog{{entry.root, entry.log.name}, name.first, p_.partitions.lane_of(id)});
  LogOpen how = how_to_open(name.first);
  how.only_copy = replicas_.assigned(id) && has_only_copy(*replicas_.assigned(id), p_.self);
  how.is_replicated = replicas_.assigned(id) && replicas_.assigned(id)->replicas.size() > 1;
  if (how.is_replicated) how.max_epoch = replicas_.assigned(id)->leader_epoch;
  how.progress = [cancelled = loads_cancelled_,
                  tell = loading_.begin(entry.log.name)](const RecoveryProgress& p) mutable {
    tell(p);
    return !cancelled->load();
  };
  auto on_loaded = [this, hold = step.hold(), id, name, entry,
                    partial_copy](Result<std::unique_ptr<Log>> log) mutable {
    loading_.end();
    if (log) {
      found_.erase(name, entry.root);
      if (entry.log.was_kept) {
        verdicts_[id] = {};  // unverified: no claim about the last stop covers it
      } else if (replicas_.assigned(id)) {
        if (const auto given_up = verdicts_.find(id);
            !starting_ && given_up != verdicts_.end() && given_up->second.missing)
          given_up->second.missing = false;
        else
          verdicts_[id] = parts_.verdicts.judge(id, replicas_.table().log(id), {log->get(), partial_copy});
      }
      return store_loss(std::move(hold), id, std::move(*log));
    }
    if (!replicas_.is_closing() && p_.directories.may_heal(entry.root)) {
      p_.logger.limited(io::Level::kWarn, "log", log.error().message + "; will try again");
      return load_retries_.add(
          [this, hold = std::move(hold), id, entry, partial_copy]() mutable {
            load(*hold, id, entry, partial_copy);
            hold.release();
          },
          kRetryAfterShortageMs);
    }
    if (!replicas_.is_closing()) {
      parts_.host.lose(id);
      parts_.host.fail_root(entry.root, log.error());
    }
    end_opening(id);
    hold.release();
  };
  p_.directories.load(entry.root, entry.log, std::move(how), std::move(on_loaded));
}

// A checkpoint may be the only evidence of a loss, and is overwritten once the log is hosted. So the status must be durable first.
// If the write fails, the log's next flush repeats it or fails the directory.
void LogOpener::store_loss(StepHold hold, const TopicPartition& id, std::unique_ptr<Log> log) {
  const auto verdict = verdicts_.find(id);
  const bool is_lost = verdict != verdicts_.end() && verdict->second.status >= LogStatus::kShort;
  if (verdict != verdicts_.end()) apply_verdict(verdict->second, *log);
  const ManifestUpdate update = is_lost ? log->parts().manifest_update() : ManifestUpdate();
  io::Task go_on = lifetime_.guard([this, hold = std::move(hold), id, log = std::move(log)]() mutable {
    host(*hold, id, std::move(log));
    end_opening(id);
    hold.release();
  });
  if (!is_lost) return go_on();
  p_.directories.pool(replicas_.table().log(id).place.root)
      .run(
          p_.lane, [update] { (void)update.write(); }, std::move(go_on));
}

// ---- creating

void LogOpener::start_background() {
  for (size_t root = 0; root < background_.size(); ++root) {
    Background& of_root = background_[root];
    if (of_root.running || of_root.queue.empty()) continue;
    std::vector<Creation> creations;
    while (creations.size() < DataDirectories::kCreatedTogether && !of_root.queue.empty()) {
      const auto next = of_root.queue.extract(of_root.queue.begin());
      replicas_.set(next.key(), LogState::kOpening);
      creations.push_back({next.key(), next.mapped()});
    }
    of_root.running = true;
    const StepHold step = replicas_.begin_step([this, root](Step& ended) {
      parts_.roles.start_following(ended);
      background_[root].running = false;
      start_background();
    });
    create_all(*step, root, std::move(creations));
  }
}

void LogOpener::create_all(Step& step, size_t root, std::vector<Creation> creations) {
  if (creations.empty()) return;
  std::vector<LogName> names;
  for (const Creation& creation : creations)
    replicas_.use_name(names.emplace_back(replicas_.table().log(creation.id).topic, creation.id.partition));
  auto on_forgotten = [this, hold = step.hold(), root, names,
                       creations = std::move(creations)](Status forgotten) mutable {
    if (forgotten) {
      for (std::span<const Creation> rest = creations; !rest.empty();) {
        const size_t count = std::min(rest.size(), DataDirectories::kCreatedTogether);
        create(*hold, root, rest.first(count));
        rest = rest.subspan(count);
      }
    } else {
      for (size_t i = 0; i < creations.size(); ++i) {
        not_created(root, creations[i].id, forgotten.error());
        end_opening(creations[i].id);
        replicas_.release_name(names[i]);
      }
    }
    hold.release();
  };
  parts_.checkpoints.forget(root, names, std::move(on_forgotten));
}

void LogOpener::create(Step& step, size_t root, std::span<const Creation> creations) {
  std::vector<NewLog> logs;
  std::vector<StepHold> holds;
  for (const Creation& creation : creations) {
    const std::string& topic = replicas_.table().log(creation.id).topic;
    logs.push_back({topic, creation.id.partition, creation.id.topic_id, how_to_open(topic)});
    const auto verdict = verdicts_.find(creation.id);
    if (verdict != verdicts_.end()) logs.back().how.status = verdict->second.status;
    holds.push_back(step.hold());
  }
  p_.directories.create(
      root, std::move(logs),
      [this, root, holds = std::move(holds), all = std::vector(creations.begin(), creations.end())](
          size_t index, Result<std::unique_ptr<Log>> log) mutable {
        on_created(*holds[index], root, all[index], std::move(log));
        holds[index].release();
      });
}

void LogOpener::on_created(Step& step, size_t root, const Creation& creation,
                           Result<std::unique_ptr<Log>> log) {
  const TopicPartition& id = creation.id;
  const LogName name(replicas_.table().log(id).topic, id.partition);
  if (!log) {
    not_created(root, id, log.error());
  } else if (p_.directories.failed(root)) {
    create_elsewhere(id);
  } else {
    const bool late = creation.late || step.is_over();
    host(step, id, std::move(*log));
    if (late && p_.on_directory_changed) p_.on_directory_changed(replicas_.image(), id);
  }
  end_opening(id);
  replicas_.release_name(name);
}

void LogOpener::not_created(size_t root, const TopicPartition& id, const Error& error) {
  if (!p_.directories.may_heal(root)) {
    parts_.host.fail_root(root, error);
    return create_elsewhere(id);
  }
  const bool full = p_.directories.shortage(root) == Shortage::kDiskSpace;
  p_.logger.limited(
      io::Level::kError, "log",
      fmt::format("the partition is offline until {}: {}",
                  full ? "disk space is freed" : "file descriptors are available", error.message));
  replicas_.set(id, LogState::kOffline);
  if (full) parts_.remover.on_full(root);
  parts_.host.retry_offline(full ? Retry::kLater : Retry::kSoon);
}

// Its directory has failed before anything was written: another one will do, unless the metadata log names this one.
void LogOpener::create_elsewhere(const TopicPartition& id) {
  if (assigned_root(id)) return parts_.host.lose(id);
  replicas_.set(id, LogState::kOffline);
  parts_.host.retry_offline(Retry::kAtOnce);
}

void LogOpener::on_root_failed(size_t root) {
  for (const auto& [id, late] : std::exchange(background_[root].queue, {})) create_elsewhere(id);
}

// ---- the end of an opening

void LogOpener::host(Step& step, const TopicPartition& id, std::unique_ptr<Log> log) {
  const size_t root = replicas_.table().log(id).place.root;
  const LogName name(replicas_.table().log(id).topic, id.partition);
  if (p_.directories.failed(root)) return parts_.host.lose(id);
  if (!replicas_.assigned(id)) {
    const auto removal = awaiting_.find(id);  // its step must wait until the name is free
    return parts_.host.discard_log(removal == awaiting_.end() ? step : *removal->second, id.topic_id, name,
                                   std::move(log));
  }
  preferred_.erase(name);
  ReplicaRoles::Opened opened{.high_watermark = log->log_start()};
  if (const auto verdict = verdicts_.extract(id)) {
    apply_verdict(verdict.mapped(), *log);
    opened.at_start = true;
    opened.high_watermark = std::max(opened.high_watermark, verdict.mapped().committed);
  }
  // The files name offsets that the log doesn't have: it has lost them, or a crash came between a truncation and its checkpoint.
  opened.holds_appends = parts_.verdicts.unreported().contains(id) ||
                         std::ranges::any_of(Checkpoints::kKinds, [&](CheckpointKind kind) {
                           return parts_.checkpoints.find(root, kind, name) > log->log_end();
                         });
  holds_appends_ = holds_appends_ || opened.holds_appends;
  opened.log = std::move(log);
  replicas_.set(id, LogState::kHosted);
  parts_.roles.add(step, id, std::move(opened));
}

void LogOpener::end_opening(const TopicPartition& id) {
  if (!replicas_.assigned(id)) {
    replicas_.set(id, LogState::kAbsent);
    verdicts_.erase(id);
  }
  while (const auto waiting = awaiting_.extract(id)) waiting.mapped().release();
}

void LogOpener::stop() {
  *loads_cancelled_ = true;
  for (Background& of_root : background_) of_root.queue.clear();
  load_retries_.hurry();
}

}  // namespace moldau

// LogOpener: performs next_action() for replicas that have no open log: it clears their names, and loads or creates their logs.
// Owner: the control lane.
//
// Logs of new partitions that another broker leads are created in the background, one group at a time for each directory. No client
// asks for them here, and a broker that joins may get thousands, for which no change of a leader is to wait.
#pragma once
#include <atomic>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <vector>

#include "replication/driver/replica_roles.h"
#include "replication/driver/start_verdicts.h"
#include "replication/logs/loading_lines.h"

namespace moldau {

class LogOpener {
 public:
  enum class Retry : uint8_t { kLater, kSoon, kAtOnce };
  class Host {
   public:
    virtual void lose(const TopicPartition& id) = 0;
    virtual void fail_root(size_t root, const Error& error) = 0;
    virtual void retry_offline(Retry when) = 0;
    // The replica was removed while its log was being opened.
    virtual void discard_log(Step& step, const Uuid& topic_id, const LogName& name,
                             std::unique_ptr<Log> log) = 0;

   protected:
    ~Host() = default;
  };
  struct Parts {
    LocalReplicas& replicas;
    ReplicaRoles& roles;
    StartVerdicts& verdicts;
    Checkpoints& checkpoints;
    LogRemover& remover;
    Host& host;
  };

  explicit LogOpener(const Parts& parts);

  // For any replicas; those that are hosted are left alone.
  void place(Step& step, const std::vector<TopicPartition>& ids);
  void start_background();
  bool is_starting() const { return starting_; }
  // After the first step has placed all replicas: sets aside the logs that none needs. True if appends wait for a checkpoint.
  bool end_start();
  // Future directories of hosted replicas, which the start has found.
  std::vector<std::pair<TopicPartition, DataDirectories::Place>> take_interrupted_moves();
  const FoundLogs& found() const { return found_; }

  // A replica that isn't here yet will be created in `root`.
  void prefer(const LogName& name, size_t root);
  void on_root_failed(size_t root);
  // Logs that are not loaded yet are left as they are.
  void stop();

 private:
  struct Creation {
    TopicPartition id;
    bool late = false;  // no change of the metadata names its log, so nothing else would report its directory
  };
  struct Background {
    std::map<TopicPartition, bool> queue;  // Creation::late
    bool running = false;
  };
  struct Batch {
    std::vector<std::vector<Creation>> creations;  // by root
    std::vector<TopicPartition> to_clear, to_move_back;
  };

  PlacementFacts facts_of(const TopicPartition& id, const Batch& batch);
  void place_one(Step& step, const TopicPartition& id, Batch& batch);
  bool refuses_duplicates(const TopicPartition& id);
  HostedLog new_log(const TopicPartition& id, const Batch& batch) const;
  const FoundLogs::Entry* own_log(const TopicPartition& id, const LogName& name) const;
  std::optional<size_t> assigned_root(const TopicPartition& id) const;
  LogName name_of(const TopicPartition& id) const;
  LogOpen how_to_open(const std::string& topic);
  void keep_missing(const TopicPartition& id, HostedLog where);
  void place_cleared(Step& step, const std::vector<TopicPartition>& ids,
                     const std::set<TopicPartition>& failed);
  void clear_names(Step& step, const std::vector<TopicPartition>& ids);
  void set_aside(const LogName& name, const FoundLogs::Entry& entry, std::string_view why,
                 LogRemover::Renamed done);
  void promote(Step& step, const TopicPartition& id);
  void move_back(Step& step, const std::vector<TopicPartition>& ids);
  void on_moved_back(Step& step, const TopicPartition& id, const LogName& name,
                     const DataDirectories::Place& kept, const Status& moved);
  void load(Step& step, const TopicPartition& id, FoundLogs::Entry entry, bool partial_copy);
  void store_loss(StepHold hold, const TopicPartition& id, std::unique_ptr<Log> log);
  void create_all(Step& step, size_t root, std::vector<Creation> creations);
  void create(Step& step, size_t root, std::span<const Creation> creations);
  void on_created(Step& step, size_t root, const Creation& creation, Result<std::unique_ptr<Log>> log);
  void not_created(size_t root, const TopicPartition& id, const Error& error);
  void create_elsewhere(const TopicPartition& id);
  void host(Step& step, const TopicPartition& id, std::unique_ptr<Log> log);
  void end_opening(const TopicPartition& id);

  Parts parts_;
  LocalReplicas& replicas_ = parts_.replicas;
  const AssignmentParts& p_ = replicas_.parts();
  FoundLogs found_{p_.directories};
  std::set<LogName> deleted_names_;                    // of the -delete directories that the start has found
  std::map<TopicPartition, ReplicaVerdict> verdicts_;  // until the replica is hosted
  std::map<LogName, size_t> preferred_;
  std::vector<Background> background_;  // by root
  std::multimap<TopicPartition, StepHold> awaiting_;
  LoadingLines loading_{p_.lane, p_.logger, "loaded"};
  DelayedRemovals load_retries_{p_.lane};  // after a shortage
  std::shared_ptr<std::atomic<bool>> loads_cancelled_ = std::make_shared<std::atomic<bool>>(false);
  bool starting_ = true;
  bool holds_appends_ = false;
  io::Lifetime lifetime_;
};

}  // namespace moldau

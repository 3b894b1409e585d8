// For tests: ports that note what they are asked, and answer what they are told or wait until they are.
#pragma once
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "api/test_asked.h"
#include "io/file_system.h"
#include "ports/configs.h"
#include "ports/controller.h"
#include "ports/images.h"
#include "ports/log_dirs.h"
#include "ports/metadata_log.h"
#include "ports/partitions.h"
#include "ports/producer_ids.h"
#include "ports/quorum.h"
#include "ports/voting.h"
#include "protocol/messages/add_raft_voter.h"
#include "protocol/messages/allocate_producer_ids.h"
#include "protocol/messages/alter_client_quotas.h"
#include "protocol/messages/alter_configs.h"
#include "protocol/messages/alter_partition.h"
#include "protocol/messages/alter_partition_reassignments.h"
#include "protocol/messages/assign_replicas_to_dirs.h"
#include "protocol/messages/broker_heartbeat.h"
#include "protocol/messages/broker_registration.h"
#include "protocol/messages/controller_registration.h"
#include "protocol/messages/create_partitions.h"
#include "protocol/messages/create_topics.h"
#include "protocol/messages/delete_topics.h"
#include "protocol/messages/elect_leaders.h"
#include "protocol/messages/incremental_alter_configs.h"
#include "protocol/messages/remove_raft_voter.h"
#include "protocol/messages/unregister_broker.h"
#include "protocol/messages/unregister_controller.h"
#include "protocol/messages/update_features.h"

namespace moldau::api::testing {

class TestImages final : public ports::ImagesPort {
 public:
  const ClusterImage& current(const io::Lane&) const override { return *image; }
  std::shared_ptr<const ClusterImage> image = std::make_shared<ClusterImage>();
};

class MemoryFile final : public io::File {
 public:
  explicit MemoryFile(std::string bytes) : bytes_(std::move(bytes)) {}
  const std::string& path() const override { return path_; }
  io::IoResult<int64_t> size() const override { return static_cast<int64_t>(bytes_.size()); }
  io::IoResult<size_t> read_at(int64_t position, MutableBytes into) const override {
    const size_t n = std::min(into.size(), bytes_.size() - static_cast<size_t>(position));
    std::memcpy(into.data(), bytes_.data() + position, n);
    return n;
  }
  io::IoStatus write_at(int64_t, std::span<const Bytes>) override { return {}; }
  io::IoStatus truncate(int64_t) override { return {}; }
  io::IoStatus sync() override { return {}; }
  bool cached(int64_t, int64_t) const override { return true; }
  int descriptor() const override { return -1; }

 private:
  std::string path_ = "memory";
  std::string bytes_;
};

inline io::FileRange range_of(std::string bytes) {
  const auto length = static_cast<int64_t>(bytes.size());
  return {std::make_shared<MemoryFile>(std::move(bytes)), 0, length};
}

class TestPartitions final : public ports::PartitionsPort {
 public:
  struct Append {
    ports::AppendRequest request;
    ports::AppendDone done;
  };
  struct Fetch {
    std::shared_ptr<const ports::FetchRequest> request;
    ports::FetchDone done;
    io::Lane* lane;
  };

  void append(io::Lane&, ports::AppendRequest request, ports::AppendDone done) override {
    appends.push_back({std::move(request), std::move(done)});
  }
  // Each fetch reads all of its partitions.
  class Subscription final : public ports::FetchSubscription {
   public:
    Subscription(TestPartitions& owner, io::Lane& lane) : owner_(owner), lane_(lane) {}
    void put(ports::FetchCursor& cursor) override {
      ++owner_.puts, cursors_[cursor.part.partition] = &cursor;
    }
    void remove(const ports::FetchCursor& cursor) override { cursors_.erase(cursor.part.partition); }
    void fetch(ports::FetchRequest request, Done done) override {
      std::vector<ports::Fetched> all;
      for (const auto& [id, cursor] : cursors_) all.push_back({cursor, {}});
      std::ranges::sort(all, {}, [](const ports::Fetched& each) { return each.cursor->turn; });
      for (const ports::Fetched& each : all) request.parts.push_back(each.cursor->part);
      auto finish = [all = std::move(all),
                     done = std::move(done)](std::vector<ports::FetchOutcome> outcomes) mutable {
        for (size_t i = 0; i < outcomes.size(); ++i) all[i].outcome = std::move(outcomes[i]);
        all.resize(outcomes.size());  // the others were idle
        done(std::move(all));
      };
      owner_.fetches.push_back(
          {std::make_shared<ports::FetchRequest>(std::move(request)), std::move(finish), &lane_});
    }

   private:
    TestPartitions& owner_;
    io::Lane& lane_;
    std::map<TopicPartition, ports::FetchCursor*> cursors_;
  };
  std::unique_ptr<ports::FetchSubscription> subscribe(io::Lane& lane) override {
    return std::make_unique<Subscription>(*this, lane);
  }
  void list_offsets(io::Lane&, std::vector<ports::OffsetQuery> queries, ports::OffsetsDone done) override {
    std::vector<ports::OffsetAnswer> answers;
    for (const auto& q : queries) answers.push_back(offset_answer(q));
    offset_queries.insert(offset_queries.end(), queries.begin(), queries.end());
    done(std::move(answers));
  }
  void end_offsets_for_epochs(io::Lane&, std::vector<ports::EpochQuery> queries,
                              ports::EpochsDone done) override {
    std::vector<ports::EpochAnswer> answers;
    for (const auto& q : queries) answers.push_back({ErrorCode::kNone, q.epoch, Offset(70)});
    epoch_queries.insert(epoch_queries.end(), queries.begin(), queries.end());
    done(std::move(answers));
  }

  void delete_records(io::Lane&, std::vector<ports::DeleteQuery> queries, ports::DeleteDone done) override {
    deletions.insert(deletions.end(), queries.begin(), queries.end());
    std::vector<ports::DeleteAnswer> answers;
    for (const auto& q : queries) answers.push_back({ErrorCode::kNone, q.offset});
    done(std::move(answers));
  }
  void describe_producers(io::Lane&, std::vector<TopicPartition> partitions,
                          ports::ProducersDone done) override {
    std::vector<ports::ProducersAnswer> answers(partitions.size());
    for (auto& a : answers) a.producers = {{ProducerId(7), ProducerEpoch(1), 5, 1234, -1, Offset(-1)}};
    done(std::move(answers));
  }

  std::vector<Append> appends;
  std::vector<ports::DeleteQuery> deletions;
  std::vector<Fetch> fetches;
  size_t puts = 0;  // of cursors
  std::vector<ports::OffsetQuery> offset_queries;
  std::vector<ports::EpochQuery> epoch_queries;
  std::function<ports::OffsetAnswer(const ports::OffsetQuery&)> offset_answer = [](const auto&) {
    return ports::OffsetAnswer{ErrorCode::kNone, 123, Offset(45), LeaderEpoch(6)};
  };
};

class TestController final : public ports::ControllerPort {
 public:
  using Creation = Asked<protocol::CreateTopicsRequest>;
  using Deletion = Asked<protocol::DeleteTopicsRequest>;
  using Allocation = Asked<protocol::AllocateProducerIdsRequest>;

  void execute(ports::ControllerCommand command) override {
    bool noted = false;
    for_each_list([&](auto& list) { noted = noted || note(command, list); });
    if (!noted) others.push_back(std::move(command));
  }
  template <class Each>
  void for_each_list(const Each& each) {
    each(creations), each(deletions), each(growths), each(changes), each(replacements), each(elections);
    each(allocations), each(registrations), each(unregistrations), each(heartbeats), each(isr_changes),
        each(controller_registrations);
  }

  std::vector<Asked<protocol::CreateTopicsRequest>> creations;
  std::vector<Asked<protocol::DeleteTopicsRequest>> deletions;
  std::vector<Asked<protocol::CreatePartitionsRequest>> growths;
  std::vector<Asked<protocol::IncrementalAlterConfigsRequest>> changes;
  std::vector<Asked<protocol::AlterConfigsRequest>> replacements;
  std::vector<Asked<protocol::ElectLeadersRequest>> elections;
  std::vector<Asked<protocol::AllocateProducerIdsRequest>> allocations;
  std::vector<Asked<protocol::BrokerRegistrationRequest>> registrations;
  std::vector<Asked<protocol::UnregisterBrokerRequest>> unregistrations;
  std::vector<Asked<protocol::BrokerHeartbeatRequest>> heartbeats;
  std::vector<Asked<protocol::AlterPartitionRequest>> isr_changes;
  std::vector<Asked<protocol::ControllerRegistrationRequest>> controller_registrations;
  std::vector<ports::ControllerCommand> others;

 private:
  template <class Request, class Response>
  static bool note(ports::ControllerCommand& command, std::vector<Asked<Request, Response>>& list) {
    if (command.key() != Request::kApiKey) return false;
    list.push_back({std::move(command.context), ports::from_any<Request>(std::move(command.request)),
                    [answer = std::move(command.answer)](Result<ports::Kept<Response>> response) mutable {
                      if (!response) return answer(std::unexpected(response.error()));
                      answer(ports::to_any(std::move(*response)));
                    }});
    return true;
  }
};

class TestProducerIds final : public ports::ProducerIdsPort {
 public:
  void next(io::Lane&, ports::ProducerIdDone done) override { done(result); }
  Result<ProducerId> result = ProducerId(4711);
};

class TestConfigs final : public ports::ConfigsPort {
 public:
  const config::Properties& given() const override { return properties; }
  std::vector<ports::LoggerLevel> loggers() const override { return {{"log", "DEBUG"}, {"root", "INFO"}}; }
  bool set_logger(std::string_view name, std::optional<std::string_view> level) override {
    set_loggers.emplace_back(name, level.value_or("(none)"));
    return true;
  }
  std::vector<std::pair<std::string, std::string>> set_loggers;
  config::Properties properties;
};

class TestQuorum final : public ports::QuorumPort {
 public:
  BrokerId leader(const io::Lane&) const override { return id; }
  int16_t kraft_version(const io::Lane&) const override { return version; }
  int16_t version = 0;
  void describe(io::Lane&, std::function<void(ports::QuorumState)> done) override { done(state); }
  BrokerId id = kNoBroker;
  ports::QuorumState state;
};

class TestMetadataLog final : public ports::MetadataLogPort {
 public:
  void fetch(io::Lane& lane, ports::MetadataFetch fetch, FetchDone done) override {
    fetches.push_back(fetch);
    lane.post([done = std::move(done), this]() mutable { done(fetched); });
  }
  void fetch_snapshot(io::Lane& lane, ports::SnapshotFetch fetch, SnapshotDone done) override {
    snapshot_fetches.push_back(fetch);
    lane.post([done = std::move(done), this]() mutable { done(snapshot); });
  }
  std::vector<ports::MetadataFetch> fetches;
  std::vector<ports::SnapshotFetch> snapshot_fetches;
  ports::MetadataFetched fetched;
  ports::SnapshotFetched snapshot;
};

class TestVoting final : public ports::VotingPort {
 public:
  void vote(io::Lane& lane, ports::VoteQuestion question, Done done) override {
    questions.push_back(question);
    answer(lane, std::move(done));
  }
  void begin_epoch(io::Lane& lane, ports::EpochBegin begin, Done done) override {
    begins.push_back(std::move(begin));
    answer(lane, std::move(done));
  }
  void end_epoch(io::Lane& lane, ports::EpochEnd end, Done done) override {
    ends.push_back(std::move(end));
    answer(lane, std::move(done));
  }
  void update_voter(io::Lane& lane, ports::VoterUpdate update, Done done) override {
    updates.push_back(update);
    answer(lane, std::move(done));
  }
  std::vector<ports::VoterUpdate> updates;
  std::vector<ports::VoteQuestion> questions;
  std::vector<ports::EpochBegin> begins;
  std::vector<ports::EpochEnd> ends;
  ports::VotingAnswer says;

 private:
  void answer(io::Lane& lane, Done done) {
    lane.post([done = std::move(done), this]() mutable { done(says); });
  }
};

class TestLogDirs final : public ports::LogDirsPort {
 public:
  void describe(io::Lane&, ports::PlannedTrims,
                std::function<void(std::vector<ports::LogDir>)> done) override {
    done(dirs);
  }
  void alter(io::Lane&, std::vector<ports::ReplicaLogDir> replicas,
             std::function<void(std::vector<ErrorCode>)> done) override {
    std::vector<ErrorCode> errors;
    for (const ports::ReplicaLogDir& replica : replicas) {
      const auto dir = std::ranges::find(dirs, replica.path, &ports::LogDir::path);
      errors.push_back(dir == dirs.end() ? ErrorCode::kLogDirNotFound : dir->error);
    }
    done(std::move(errors));
  }
  std::vector<ports::LogDir> dirs;
};

}  // namespace moldau::api::testing

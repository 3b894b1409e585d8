// For tests: brokers that replicate, in one simulated world, and a controller that is a few rules: sessions that run out,
// elections from the ISR, AlterPartition by its epochs. Metadata reaches each broker in its own time.
#pragma once
#include <gtest/gtest.h>

#include <map>
#include <set>

#include "metadata/bootstrap_records.h"
#include "protocol/metadata/broker_registration_change_record.h"
#include "protocol/metadata/config_record.h"
#include "protocol/metadata/partition_change_record.h"
#include "protocol/metadata/partition_record.h"
#include "protocol/metadata/register_broker_record.h"
#include "protocol/metadata/topic_record.h"
#include "record/batch_builder.h"
#include "record/batch_walk.h"
#include "replication/driver/testdata/replica_node.h"

namespace moldau::test {

using namespace std::chrono_literals;

class ReplicaCluster {
 public:
  struct Options {
    uint64_t seed = 1;
    int brokers = 3;
    int partitions = 4;
    int32_t min_isr = 2;
    Duration max_lag = 4s;
  };
  static inline const Uuid kTopic{5, 5};

  explicit ReplicaCluster(Options options) : options_(options), world_({.seed = options.seed}) {
    note(default_bootstrap_records()[0]);
    for (int i = 0; i < options.brokers; ++i) {
      const BrokerId id(i + 1);
      nodes_.push_back(&world_.add_node("b" + std::to_string(id.value), [this, id](io::Runtime& runtime) {
        return std::make_unique<ReplicaNode>(runtime, id, topic_options(), options_.max_lag, links(id));
      }));
      links_ready_.push_back(Instant());
    }
    for (int i = 0; i < options.brokers; ++i) register_broker(i), set_fenced(i, false);
    create_topic();
    for (int i = 0; i < options.brokers; ++i) show_all(i);
    world_.after_each_event([this] { check(); });
  }

  sim::SimWorld& world() { return world_; }
  ReplicaNode& node(int i) { return nodes_[static_cast<size_t>(i)]->process<ReplicaNode>(); }
  bool running(int i) const { return nodes_[static_cast<size_t>(i)]->running(); }
  TopicPartition id(int partition) const { return {kTopic, PartitionId(partition)}; }
  const PartitionRegistration& registration(int partition) {
    return *replay_.image().partition(id(partition));
  }
  int brokers() const { return options_.brokers; }
  int partitions() const { return options_.partitions; }
  std::string lost;   // what a check found
  Duration slower{};  // requests between brokers, and their answers

  // ---- faults

  // The process ends; the controller notices after a while.
  void crash(int i, sim::Crash how) {
    world_.crash(*nodes_[static_cast<size_t>(i)], how);
    const uint64_t incarnation = ++incarnations_[i];
    world_.after(session(), [this, i, incarnation] {
      if (incarnations_[i] == incarnation) take_out(i, true);
    });
  }
  void start(int i) {
    ++incarnations_[i];
    world_.start(*nodes_[static_cast<size_t>(i)]);
    take_out(i, true);  // whatever was known of the former incarnation is over
    register_broker(i);
    show_all(i);
    const Offset registered = replay_.image().offset();
    wait_for_catching_up(i, incarnations_[i], registered);
  }
  // As if its heartbeats failed, or came again.
  void fence(int i) { take_out(i, true); }
  void unfence(int i) { set_fenced(i, false); }
  // As in an early pass of an unfencing: the broker may still be fenced.
  void elect(int partition, int i) {
    change(partition, i + 1, std::nullopt);
    publish();
  }
  // Leadership moves while all are well.
  void move_leader(int partition) {
    const PartitionRegistration before = registration(partition);
    std::vector<int32_t> able;
    for (int32_t b : before.isr.raw())
      if (b != before.leader.value && replay_.image().is_active(BrokerId(b))) able.push_back(b);
    if (able.empty()) return;
    change(partition, able[world_.workload().below(able.size())], std::nullopt);
    publish();
  }
  void change_replicas(int partition, std::vector<int32_t> replicas, std::vector<int32_t> isr) {
    protocol::PartitionChangeRecord record = change_of(partition);
    record.replicas.emplace(replicas.begin(), replicas.end());
    record.isr.emplace(isr.begin(), isr.end());
    record.directories.emplace(replicas.size());
    note_record(record, 1);
    publish();
  }

  // Brokers get both changes in one image.
  void change_with_min_isr(int partition, std::optional<int32_t> leader, std::vector<int32_t> isr, int min_isr) {
    const std::string value = std::to_string(min_isr);
    note_record(protocol::ConfigRecord{.resource_type = static_cast<int8_t>(ConfigType::kTopic),
                                       .resource_name = "t",
                                       .name = "min.insync.replicas",
                                       .value = value},
                0);
    change(partition, leader, std::move(isr));
    publish();
  }

  // ---- a client

  struct Sent {
    int partition = 0;
    std::string value;
    std::optional<ports::AppendOutcome> outcome;
  };
  // To the leader that the controller knows. Acknowledged ones are remembered.
  std::shared_ptr<Sent> produce(int partition, int32_t timeout_ms = 3000, int16_t acks = -1) {
    const BrokerId leader = registration(partition).leader;
    return leader == kNoBroker ? nullptr : produce_at(leader.value - 1, partition, timeout_ms, acks);
  }
  std::shared_ptr<Sent> produce_at(int broker, int partition, int32_t timeout_ms = 3000, int16_t acks = -1) {
    if (!running(broker) || !node(broker).started()) return nullptr;
    auto sent = std::make_shared<Sent>(Sent{partition, "value-" + std::to_string(++values_) + ".", {}});
    BatchBuilder batch({});
    batch.add(1, std::nullopt, as_bytes(sent->value));
    ports::AppendRequest request;
    request.frame = Buffer::copy_of(as_bytes(batch.build()));
    request.parts.push_back({id(partition), 0, request.frame.size()});
    request.acks = acks;
    request.timeout_ms = timeout_ms;
    request.produce_version = 12;
    nodes_[static_cast<size_t>(broker)]->post(
        [this, broker, sent, acks, request = std::move(request)]() mutable {
          node(broker).partitions().append(
              node(broker).home(), std::move(request),
              [this, sent, acks](std::vector<ports::AppendOutcome> outcomes) {
                sent->outcome = outcomes.at(0);
                if (acks == -1 && sent->outcome->error == ErrorCode::kNone)
                  acked_[{sent->partition, sent->outcome->base_offset}] = sent->value;
              });
        });
    return sent;
  }
  size_t acked() const { return acked_.size(); }
  // At the leader.
  std::shared_ptr<std::optional<ports::DeleteAnswer>> delete_records(int partition, Offset to) {
    auto answer = std::make_shared<std::optional<ports::DeleteAnswer>>();
    const int broker = registration(partition).leader.value - 1;
    nodes_[static_cast<size_t>(broker)]->post(
        [this, broker, answer, query = ports::DeleteQuery{id(partition), to, 4000}] {
          node(broker).partitions().delete_records(
              node(broker).home(), {query},
              [answer](std::vector<ports::DeleteAnswer> answers) { *answer = answers.at(0); });
        });
    return answer;
  }

  // ---- what has to hold in the end

  bool settled() {
    for (int p = 0; p < partitions(); ++p) {
      const PartitionRegistration& at = registration(p);
      if (at.leader == kNoBroker || at.isr.size() != at.replicas.size()) return false;
      std::set<std::pair<int64_t, int64_t>> ends;
      for (int32_t b : at.replicas.raw()) {
        if (!running(b - 1)) return false;
        const auto partition = node(b - 1).partition(id(p));
        if (!partition || !partition->has_log()) return false;
        if (partition->leads() != (at.leader.value == b)) return false;
        ends.emplace(partition->log().log_end().value, partition->high_watermark().value);
      }
      if (ends.size() != 1 || ends.begin()->first != ends.begin()->second) return false;
    }
    return true;
  }
  // All replicas have the same bytes, and what was acknowledged is where it was acknowledged.
  void check_logs() {
    for (int p = 0; p < partitions(); ++p) {
      std::optional<std::string> first;
      for (int32_t b : registration(p).replicas.raw()) {
        Partition& partition = *node(b - 1).partition(id(p));
        const std::string bytes = all_bytes(partition.log());
        if (!first) first = bytes;
        EXPECT_EQ(bytes, *first) << "partition " << p << " at broker " << b;
        EXPECT_GE(partition.high_watermark(), seen_[p]) << "partition " << p << " at broker " << b;
        const auto leader = node(registration(p).leader.value - 1).partition(id(p));
        EXPECT_EQ(epochs_of(partition.log()), epochs_of(leader->log()))
            << "partition " << p << " at broker " << b;
      }
      check_acked(p, *first);
    }
  }

 private:
  static TopicOptions topic_options() {
    TopicOptions options;
    options.log.segment_bytes = 3000;
    options.min_insync_replicas = 2;
    return options;
  }
  Duration session() { return std::chrono::milliseconds(world_.faults().between(300, 2500)); }
  Duration on_the_way() { return std::chrono::microseconds(world_.faults().long_tail(300)); }

  // ---- the controller

  void note(Bytes record) { ASSERT_TRUE(replay_.replay(record, {Offset(next_++), LeaderEpoch(1)})); }
  template <class Record>
  void note_record(const Record& record, int16_t version) {
    RecordBuffer buffer;
    buffer.add(record, version);
    note(buffer[0]);
  }
  void register_broker(int i) {
    const std::string host = "b" + std::to_string(i + 1);
    protocol::RegisterBrokerRecord record;
    record.broker_id = i + 1;
    record.incarnation_id = Uuid{9, static_cast<uint64_t>(next_)};
    record.broker_epoch = next_;
    record.end_points.push_back({"PLAINTEXT", host, 9092, 0});
    record.fenced = true;
    note_record(record, 1);
    publish();
  }
  void set_fenced(int i, bool fenced) {
    protocol::BrokerRegistrationChangeRecord record;
    record.broker_id = i + 1;
    record.broker_epoch = replay_.image().broker(BrokerId(i + 1))->epoch.value;
    record.fenced = fenced ? 1 : -1;
    note_record(record, 0);
    publish();
  }
  void create_topic() {
    note_record(protocol::TopicRecord{.name = "t", .topic_id = kTopic}, 0);
    for (int p = 0; p < options_.partitions; ++p) {
      protocol::PartitionRecord record;
      record.partition_id = p;
      record.topic_id = kTopic;
      for (int i = 0; i < options_.brokers; ++i) record.replicas.push_back((p + i) % options_.brokers + 1);
      record.isr = record.replicas;
      record.leader = record.replicas[0];
      record.leader_epoch = record.partition_epoch = 0;
      note_record(record, 0);
    }
    publish();
  }
  protocol::PartitionChangeRecord change_of(int partition) const {
    protocol::PartitionChangeRecord record;
    record.partition_id = partition;
    record.topic_id = kTopic;
    return record;
  }
  void change(int partition, std::optional<int32_t> leader, std::optional<std::vector<int32_t>> isr) {
    protocol::PartitionChangeRecord record = change_of(partition);
    if (leader) record.leader = *leader;
    if (isr) record.isr.emplace(isr->begin(), isr->end());
    note_record(record, 0);
  }
  // Out of all ISRs (the last member stays), and fenced.
  void take_out(int i, bool fence) {
    const int32_t gone = i + 1;
    const BrokerRegistration* broker = replay_.image().broker(BrokerId(gone));
    if (!broker || broker->fenced) return;
    for (int p = 0; p < partitions(); ++p) {
      const PartitionRegistration before = registration(p);
      std::vector<int32_t> isr(before.isr.raw().begin(), before.isr.raw().end());
      if (std::erase(isr, gone) == 0) continue;
      const auto able =
          std::ranges::find_if(isr, [&](int32_t b) { return replay_.image().is_active(BrokerId(b)); });
      if (isr.empty()) {
        change(p, -1, std::nullopt);
      } else if (before.leader.value == gone) {
        change(p, able == isr.end() ? -1 : *able, isr);
      } else {
        change(p, std::nullopt, isr);
      }
    }
    if (fence) set_fenced(i, true);
    publish();
  }
  void wait_for_catching_up(int i, uint64_t incarnation, Offset registered) {
    world_.after(50ms, [this, i, incarnation, registered] {
      if (incarnations_[i] != incarnation || !running(i)) return;
      if (!node(i).caught_up(registered)) return wait_for_catching_up(i, incarnation, registered);
      set_fenced(i, false);
      for (int p = 0; p < partitions(); ++p) {
        const PartitionRegistration at = registration(p);
        if (at.leader == kNoBroker && at.isr.contains(BrokerId(i + 1))) change(p, i + 1, std::nullopt);
      }
      publish();
    });
  }
  // The change goes to every broker that runs, in order, each in its own time.
  void publish() {
    if (!replay_.has_news()) return;
    const ImageChange change = replay_.take();
    for (int i = 0; i < static_cast<int>(links_ready_.size()); ++i)
      if (running(i) && shown_.contains(i) && shown_[i] == incarnations_[i]) deliver(i, change);
  }
  void show_all(int i) {
    shown_[i] = incarnations_[i];
    const auto image = std::make_shared<const ClusterImage>(replay_.image());
    const auto nothing = std::make_shared<const ClusterImage>();
    deliver(i, {image, std::make_shared<const ClusterDelta>(ClusterDelta::between(nothing, *image))});
  }
  void deliver(int i, const ImageChange& change) {
    Instant& ready = links_ready_[static_cast<size_t>(i)];
    ready = std::max(ready, world_.now()) + on_the_way();
    world_.after(ready - world_.now(), [this, i, incarnation = incarnations_[i], change] {
      if (incarnations_[i] != incarnation || !running(i)) return;
      nodes_[static_cast<size_t>(i)]->post([this, i, change] { node(i).show(change); });
    });
  }

  // ---- the ways between

  ReplicaNode::Links links(BrokerId self) {
    const int from = self.value - 1;
    return {[this, from](io::Lane& lane, const std::string& host, Buffer frame, auto done) {
              send(from, lane, host, std::move(frame), std::move(done));
            },
            [this, from](ports::RequestContext caller, auto request, auto answer) {
              alter(from, std::move(caller), std::move(request), std::move(answer));
            }};
  }
  bool passes(int from, int to, uint64_t to_incarnation) {
    return running(to) && incarnations_[to] == to_incarnation && !world_.network().is_cut(from, to);
  }

  using Got = std::move_only_function<void(std::optional<std::string>)>;

  void send(int from, io::Lane& lane, const std::string& host, Buffer frame, Got done) {
    const int to = std::stoi(host.substr(1)) - 1;
    const uint64_t from_life = incarnations_[from], to_life = incarnations_[to];
    auto back = [this, from, to, from_life, &lane, done = std::move(done)](auto answer) mutable {
      world_.after(slower + on_the_way(), [this, from, to, from_life, &lane, done = std::move(done),
                                  answer = std::move(answer)]() mutable {
        if (!passes(to, from, from_life)) return;
        lane.post(
            [done = std::move(done), answer = std::move(answer)]() mutable { done(std::move(answer)); });
      });
    };
    world_.after(
        slower + on_the_way(), [this, from, to, to_life, frame = std::move(frame), back = std::move(back)]() mutable {
          if (world_.network().is_cut(from, to)) return;  // until it times out
          if (!passes(from, to, to_life) || !node(to).started()) return back(std::optional<std::string>());
          nodes_[static_cast<size_t>(to)]->post(
              [this, to, frame = std::move(frame), back = std::move(back)]() mutable {
                node(to).server().handle(frame, [back = std::move(back)](std::string answer) mutable {
                  back(std::optional(std::move(answer)));
                });
              });
        });
  }

  void alter(int from, ports::RequestContext caller, ports::Kept<protocol::AlterPartitionRequest> request,
             ports::Answer<protocol::AlterPartitionResponse> answer) {
    world_.after(on_the_way(), [this, from, life = incarnations_[from], lane = caller.lane,
                                request = std::move(request), answer = std::move(answer)]() mutable {
      ports::Kept<protocol::AlterPartitionResponse> response;
      const BrokerRegistration* broker = replay_.image().broker(BrokerId(from + 1));
      if (broker->epoch.value != request.message.broker_epoch) {
        response.message.error_code = static_cast<int16_t>(ErrorCode::kStaleBrokerEpoch);
      } else {
        for (const auto& topic : request.message.topics) {
          auto& out = response.message.topics.emplace_back();
          out.topic_id = topic.topic_id;
          for (const auto& p : topic.partitions) out.partitions.push_back(alter_one(from, p));
        }
        publish();
      }
      world_.after(on_the_way(), [this, from, life, lane, answer = std::move(answer),
                                  response = std::move(response)]() mutable {
        if (!running(from) || incarnations_[from] != life) return;
        lane->post([answer = std::move(answer), response = std::move(response)]() mutable {
          answer(std::move(response));
        });
      });
    });
  }
  protocol::AlterPartitionResponse::PartitionData alter_one(
      int from, const protocol::AlterPartitionRequest::PartitionData& wanted) {
    protocol::AlterPartitionResponse::PartitionData out;
    out.partition_index = wanted.partition_index;
    const PartitionRegistration before = registration(wanted.partition_index);
    ErrorCode error = ErrorCode::kNone;
    std::vector<int32_t> isr;
    for (const auto& member : wanted.new_isr_with_epochs) {
      const BrokerRegistration* broker = replay_.image().broker(BrokerId(member.broker_id));
      const bool current = member.broker_epoch == -1 || broker->epoch.value == member.broker_epoch;
      if (broker->fenced || !current) error = ErrorCode::kIneligibleReplica;
      isr.push_back(member.broker_id);
    }
    if (before.leader.value != from + 1 || wanted.leader_epoch < before.leader_epoch.value)
      error = ErrorCode::kFencedLeaderEpoch;
    else if (wanted.partition_epoch != before.partition_epoch.value)
      error = ErrorCode::kInvalidUpdateVersion;
    if (error == ErrorCode::kNone) {
      change(wanted.partition_index, std::nullopt, isr);
      const PartitionRegistration& after = registration(wanted.partition_index);
      out.leader_id = after.leader.value;
      out.leader_epoch = after.leader_epoch.value;
      out.partition_epoch = after.partition_epoch.value;
      out.isr.assign(isr.begin(), isr.end());
    }
    out.error_code = static_cast<int16_t>(error);
    return out;
  }

  // ---- checks

  void check() {
    for (int i = 0; i < brokers(); ++i) {
      if (!running(i) || !node(i).started()) continue;
      for (int p = 0; p < partitions(); ++p) {
        const auto partition = node(i).partition(id(p));
        if (!partition || !partition->has_log()) continue;
        const Offset high_watermark = partition->high_watermark();
        ASSERT_LE(high_watermark, partition->log().log_end()) << "partition " << p << " at broker " << i + 1;
        if (partition->leads()) seen_[p] = std::max(seen_[p], high_watermark);
      }
    }
  }
  // Of records; a leader that has appended nothing has one more.
  static std::vector<EpochEntry> epochs_of(const Log& log) {
    std::vector<EpochEntry> all;
    for (const EpochEntry& entry : log.leader_epochs().entries())
      if (entry.start < log.log_end()) all.push_back(entry);
    return all;
  }
  static std::string all_bytes(Log& log) {
    std::string all;
    for (Offset at = log.log_start(); at < log.log_end();) {
      const ReadRequest request{
          .offset = at, .max_bytes = 1 << 20, .min_one_message = true, .upper_bound = log.log_end()};
      auto read = log.read(request);
      while (read && read->cold) {
        read->cold->run();
        read = log.read(request, read->cold);
      }
      if (!read || read->range.length == 0) break;
      std::string some(static_cast<size_t>(read->range.length), '\0');
      (void)read->range.file->read_at(read->range.position,
                                      {reinterpret_cast<uint8_t*>(some.data()), some.size()});
      BatchWalk walk(as_bytes(some));
      for (NextBatch next = walk.next(); next.what == BatchFound::kBatch; next = walk.next())
        at = next.header().next_offset();
      all += some.substr(0, walk.position());
    }
    return all;
  }
  void check_acked(int partition, const std::string& bytes) {
    std::map<Offset, std::string> there;
    BatchWalk walk(as_bytes(bytes));
    for (NextBatch next = walk.next(); next.what == BatchFound::kBatch; next = walk.next())
      there[next.header().base_offset()] = as_text(next.bytes);
    for (const auto& [where, value] : acked_) {
      if (where.first != partition) continue;
      const auto at = there.find(where.second);
      EXPECT_TRUE(at != there.end() && at->second.find(value) != std::string::npos)
          << value << " was acknowledged at offset " << where.second.value << " of partition " << partition;
    }
  }

  Options options_;
  sim::SimWorld world_;
  std::vector<sim::SimNode*> nodes_;
  std::vector<Instant> links_ready_;  // until when each broker's metadata is on its way
  std::map<int, uint64_t> incarnations_, shown_;
  ImageReplay replay_;
  int64_t next_ = 0;
  int values_ = 0;
  std::map<std::pair<int, Offset>, std::string> acked_;
  std::map<int, Offset> seen_;  // the greatest high watermark that a leader has shown
};

}  // namespace moldau::test

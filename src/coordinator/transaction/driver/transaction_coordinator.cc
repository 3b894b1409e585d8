#include "coordinator/transaction/driver/transaction_coordinator.h"

#include <fmt/format.h>

#include <utility>

#include "base/simulation_hooks.h"
#include "metadata/topic_names.h"
#include "replication/partition/partitions.h"

namespace moldau {
namespace {

constexpr size_t kMaxChannelConnections = 8;

ShardReply<TransactionResult> as_producer(ports::ProducerDone done) {
  return [done = std::move(done)](const Result<TransactionResult>& result) mutable {
    const ErrorCode error = result ? result->error : result.error().code;
    if (error != ErrorCode::kNone) return done(fail(error));
    done(result->producer);
  };
}

// A transaction coordinator knows only the codes of a partition's leader.
ErrorCode as_leader_error(ErrorCode of_group_shard) {
  switch (of_group_shard) {
    case ErrorCode::kNotCoordinator:
    case ErrorCode::kCoordinatorLoadInProgress:
    case ErrorCode::kCoordinatorNotAvailable: return ErrorCode::kNotLeaderOrFollower;
    default: return of_group_shard;
  }
}

// The results of one write_markers(), which arrive in several parts.
struct MarkerResults {
  std::vector<ErrorCode> errors;
  ports::ErrorsDone done;
  size_t missing = 1;  // the part for the partitions of ordinary topics

  void finish_part() {
    if (--missing == 0) std::exchange(done, nullptr)(std::move(errors));
  }
};

}  // namespace

TransactionCoordinator::TransactionCoordinator(Parts parts)
    : p_(std::move(parts)),
      shards_(
          {p_.runtime,
           p_.partitions,
           p_.self,
           std::string(kTransactionStateTopic),
           "After the restart most transactional ids map to another partition, where they are unknown: stop "
           "all "
           "transactional producers first, and restart all brokers together",
           {.commit_timeout = p_.options.request_timeout, .load_buffer_bytes = p_.options.load_buffer_bytes}},
          [this](const ShardIdentity& identity) { return make_shard(identity); }) {
  for (io::Lane* lane : p_.runtime.lanes()) {
    LaneState& state = *lanes_.emplace_back(std::make_unique<LaneState>());
    const ChannelParts channel{*lane,
                               p_.runtime.logger(),
                               p_.peers,
                               p_.self,
                               p_.options.listener,
                               p_.options.request_timeout,
                               internal_limit("marker connections per broker", kMaxChannelConnections)};
    state.kept = std::make_unique<KeptMarkers>(*lane, p_.controller, p_.options.max_timeout_ms);
    state.hold = std::make_unique<CommitHold>(*lane);
    state.markers = std::make_unique<MarkerSender>(channel, *this, *state.kept, state.counts);
    state.verifier =
        std::make_unique<TransactionVerifier>(channel, *this, state.counts, p_.options.add_backoff);
    PartitionLane& partitions = p_.partitions.lane(lanes_.size() - 1);
    state.hanging = std::make_unique<HangingTransactions>(
        HangingTransactions::Parts{channel, partitions, p_.group_shards, *this, p_.options.max_timeout_ms});
    partitions.host()->verify_transaction = [&verifier = *state.verifier](
                                                TransactionalWriter writer, NamedPartition partition,
                                                std::move_only_function<void(ErrorCode)> done) {
      verifier.verify(std::move(writer), std::move(partition), std::move(done));
    };
  }
}

std::unique_ptr<HostedTransactions> TransactionCoordinator::make_shard(const ShardIdentity& identity) {
  LaneState& state = *lanes_[identity.lane];
  return std::make_unique<HostedTransactions>(
      HostedTransactions::Parts{identity, p_.options.intervals, *p_.runtime.lanes()[identity.lane],
                                p_.runtime.logger(), p_.producer_ids, *state.markers, state.counts});
}

const TransactionCoordinator::LaneState& TransactionCoordinator::state_of(const io::Lane& lane) const {
  ASSERT(lane.inside(), "each lane reads its own state");
  return *lanes_.at(static_cast<size_t>(lane.index()));
}

// The channels get an image before the shards, and these before the request handlers.
void TransactionCoordinator::apply(const ImageChange& change) {
  ASSERT(p_.runtime.control_lane().inside(), "images arrive on the control lane");
  for (size_t lane = 0; lane < lanes_.size(); ++lane) {
    p_.runtime.lanes()[lane]->run([&state = *lanes_[lane], image = change.image] {
      state.image = image;
      state.kept->on_image(image);
      state.markers->on_image(image);
      state.verifier->on_image(image);
      state.hanging->on_image(image);
    });
  }
  shards_.apply(change);
}

void TransactionCoordinator::close(io::Task done) {
  shards_.close([this, done = std::move(done)]() mutable {
    io::fan_out(
        p_.runtime.control_lane(), p_.runtime.lanes(),
        [this](size_t lane, io::Task finished) {
          lanes_[lane]->hold->end();
          lanes_[lane]->kept->close();
          lanes_[lane]->markers->close();
          lanes_[lane]->verifier->close();
          lanes_[lane]->hanging->close();
          finished();
        },
        std::move(done));
  });
}

PartitionId TransactionCoordinator::partition_for(const io::Lane& from, const TopicImage& state_topic,
                                                  std::string_view transactional_id) const {
  return shards_.partition_for(from, state_topic, transactional_id);
}

// ---- requests about one transactional id

void TransactionCoordinator::submit(io::Lane& from, HostedTransactions::Request request) {
  if (request.transactional_id.empty()) return request.reply(fail(ErrorCode::kInvalidRequest));
  const ShardPlace place = shards_.place_of(from, request.transactional_id);
  ShardReply<TransactionResult> done = std::move(request.reply);
  shards_.start<TransactionResult>(
      from, place,
      [request = std::move(request)](HostedTransactions& shard, ShardOperation& operation,
                                     ShardReply<TransactionResult> reply) mutable {
        request.reply = std::move(reply);
        shard.submit(operation, std::move(request));
      },
      std::move(done));
}

void TransactionCoordinator::init_producer(io::Lane& from, InitProducer request, ports::ProducerDone done) {
  if (request.timeout_ms <= 0 || request.timeout_ms > p_.options.max_timeout_ms) {
    return done(fail(ErrorCode::kInvalidTransactionTimeout));
  }
  std::string id = request.transactional_id;
  submit(from,
         {std::move(id),
          [request = std::move(request)](const TransactionShard& shard, const TransactionPlanInput& input) {
            return shard.plan_init(request, input);
          },
          as_producer(std::move(done))});
}

void TransactionCoordinator::add_partitions(io::Lane& from, AddPartitions request, ports::ErrorsDone done) {
  const size_t count = request.partitions.size();
  std::string id = request.writer.transactional_id;
  submit(from,
         {std::move(id),
          [request = std::move(request)](const TransactionShard& shard, const TransactionPlanInput& input) {
            return shard.plan_add(request, input);
          },
          [count, done = std::move(done)](const Result<TransactionResult>& result) mutable {
            std::vector errors(count, result ? result->error : result.error().code);
            if (result)
              for (const size_t index : result->missing) errors[index] = ErrorCode::kTransactionAbortable;
            done(std::move(errors));
          }});
}

void TransactionCoordinator::end_transaction(io::Lane& from, EndTransaction request,
                                             ports::ProducerDone done) {
  if (CommitHold& hold = *state_of(from).hold; request.commit && hold.holds())
    return hold.add([this, &from, request = std::move(request), done = std::move(done)]() mutable {
      end_transaction(from, std::move(request), std::move(done));
    });
  std::string id = request.transactional_id;
  submit(from,
         {std::move(id),
          [request = std::move(request)](const TransactionShard& shard, const TransactionPlanInput& input) {
            return shard.plan_end(request, input);
          },
          as_producer(std::move(done))});
}

void TransactionCoordinator::hold_commits(io::Lane& from, bool hold, io::Task done) {
  io::fan_out(
      from, p_.runtime.lanes(),
      [this, hold](size_t lane, io::Task finished) {
        hold ? lanes_[lane]->hold->begin() : lanes_[lane]->hold->end();
        finished();
      },
      std::move(done));
}

// ---- markers for this broker's partitions

void TransactionCoordinator::write_markers(io::Lane& from, std::vector<ports::PartitionMarker> markers,
                                           ports::ErrorsDone done) {
  KeptMarkers& kept = *state_of(from).kept;
  const auto is_due = [&](const ports::PartitionMarker& each) {
    return kept.is_due(each.partition, each.marker.producer.id);
  };
  if (std::ranges::none_of(markers, is_due)) return append_markers(from, std::move(markers), std::move(done));
  kept.note(markers, [this, &from, markers, done = std::move(done)](bool is_noted) mutable {
    if (is_noted) return append_markers(from, std::move(markers), std::move(done));
    done(std::vector(markers.size(), ErrorCode::kNotLeaderOrFollower));
  });
}

void TransactionCoordinator::append_markers(io::Lane& from, std::vector<ports::PartitionMarker> markers,
                                            ports::ErrorsDone done) {
  const std::shared_ptr<const ClusterImage> image = state_of(from).image;
  const auto results = std::make_shared<MarkerResults>(
      MarkerResults{std::vector(markers.size(), ErrorCode::kUnknownTopicOrPartition), std::move(done)});
  std::vector<MarkerPart> parts;
  std::vector<size_t> indexes;  // of `parts` in `markers`
  for (size_t i = 0; i < markers.size(); ++i) {
    const PartitionId partition(markers[i].partition.index);
    const TopicImage* topic = image->topic(markers[i].partition.topic);
    const PartitionRegistration* registration = topic ? topic->partition(partition) : nullptr;
    if (!registration || !registration->replicas.contains(p_.self)) continue;
    if (topic->name != kConsumerOffsetsTopic) {
      parts.push_back({{topic->id, partition}, markers[i].marker});
      indexes.push_back(i);
      continue;
    }
    ++results->missing;
    p_.group_shards.write_marker(from, partition, markers[i].marker, [results, i](ErrorCode error) {
      results->errors[i] = as_leader_error(error);
      results->finish_part();
    });
  }
  p_.partitions.write_markers(
      from, std::move(parts), static_cast<int32_t>(to_ms(p_.options.request_timeout)),
      [results, indexes = std::move(indexes)](const std::vector<ports::AppendOutcome>& outcomes) {
        for (size_t i = 0; i < outcomes.size(); ++i) results->errors[indexes[i]] = outcomes[i].error;
        results->finish_part();
      });
}

}  // namespace moldau

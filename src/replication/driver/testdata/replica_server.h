// For tests: answers what a follower's broker asks of a leader's: Fetch in sessions, and ListOffsets. As api/ does it for a
// whole node, without anything else.
#pragma once
#include <functional>
#include <map>
#include <string>

#include "base/assert.h"
#include "ports/images.h"
#include "protocol/frame.h"
#include "protocol/messages/fetch.h"
#include "protocol/messages/list_offsets.h"
#include "replication/driver/testdata/test_fetcher.h"
#include "replication/partition/partitions.h"

namespace moldau::test {

class ReplicaServer {
 public:
  using Answer = std::move_only_function<void(std::string)>;

  ReplicaServer(io::Lane& lane, Partitions& partitions, const ports::ImagesPort& images)
      : lane_(lane), partitions_(partitions), images_(images) {}

  // On its lane; `answer` runs there.
  void handle(const Buffer& frame, Answer answer) {
    protocol::Decoder in(frame);
    const auto head = protocol::decode_request_header(in);
    ASSERT(head.has_value(), "the frame has a header");
    if (head->api->key == protocol::FetchRequest::kApiKey)
      fetch(in, head->header.request_api_version, std::move(answer));
    else
      list(in, head->header.request_api_version, std::move(answer));
  }

 private:
  struct Position {
    int64_t told_high_watermark = -1, told_log_start = -1;
  };
  struct Session {
    int32_t id = 0;
    int32_t epoch = 1;  // of the next request
    std::map<TopicPartition, Position> positions;
    std::shared_ptr<TestFetcher> fetcher;
  };

  template <class Message>
  static std::string encode(const Message& message, int16_t version) {
    auto encoded = protocol::encode_response(message, version, 1);
    ASSERT(encoded.has_value(), "the answer has an encoding");
    return std::string(as_text(Bytes(encoded->bytes))).substr(4);
  }

  void fetch(protocol::Decoder& in, int16_t version, Answer answer) {
    protocol::FetchRequest request;
    ASSERT(protocol::decode(in, version, request), "a whole request");
    ASSERT(request.replica_state.replica_id > 0 && request.replica_state.replica_epoch >= 0,
           "it says who it is");
    protocol::FetchResponse refusal;
    std::shared_ptr<Session> session;
    if (request.session_epoch == 0) {
      sessions_.erase(request.session_id);
      session = std::make_shared<Session>();
      session->id = ++last_session_;
      session->fetcher = std::make_shared<TestFetcher>(partitions_, lane_);
      sessions_[session->id] = session;
    } else if (const auto at = sessions_.find(request.session_id); at == sessions_.end()) {
      refusal.error_code = static_cast<int16_t>(ErrorCode::kFetchSessionIdNotFound);
      return answer(encode(refusal, version));
    } else if (at->second->epoch != request.session_epoch) {
      refusal.error_code = static_cast<int16_t>(ErrorCode::kInvalidFetchSessionEpoch);
      return answer(encode(refusal, version));
    } else {
      session = at->second;
      ++session->epoch;
    }
    put(request, *session);
    ports::FetchRequest port;
    port.replica = ports::FetchingReplica{BrokerId(request.replica_state.replica_id),
                                          BrokerEpoch(request.replica_state.replica_epoch)};
    port.max_bytes = request.max_bytes;
    port.min_bytes = request.min_bytes;
    port.max_wait = std::chrono::milliseconds(request.max_wait_ms);
    session->fetcher->fetch(std::move(port),
                            [session, full = request.session_epoch == 0, version, answer = std::move(answer)](
                                auto fetched) mutable { answer(tell(*session, fetched, full, version)); });
  }
  static void put(const protocol::FetchRequest& request, Session& session) {
    for (const auto& topic : request.forgotten_topics_data)
      for (int32_t p : topic.partitions) {
        session.positions.erase({topic.topic_id, PartitionId(p)});
        session.fetcher->forget({topic.topic_id, PartitionId(p)});
      }
    for (const auto& topic : request.topics)
      for (const auto& p : topic.partitions) {
        const TopicPartition id{topic.topic_id, PartitionId(p.partition)};
        session.positions[id];
        session.fetcher->put({id, Offset(p.fetch_offset), p.partition_max_bytes,
                              LeaderEpoch(p.current_leader_epoch), LeaderEpoch(p.last_fetched_epoch),
                              Offset(p.log_start_offset)});
      }
  }
  static std::string tell(Session& session, std::vector<ports::Fetched>& fetched, bool full,
                          int16_t version) {
    protocol::FetchResponse response;
    response.session_id = session.id;
    std::vector<std::string> records(fetched.size());
    for (size_t i = 0; i < fetched.size(); ++i) {
      const ports::FetchOutcome& outcome = fetched[i].outcome;
      const auto at = session.positions.find(fetched[i].cursor->part.partition);
      const bool news = full || outcome.error != ErrorCode::kNone || outcome.diverging ||
                        outcome.records.length > 0 || at == session.positions.end() ||
                        at->second.told_high_watermark != outcome.high_watermark.value ||
                        at->second.told_log_start != outcome.log_start.value;
      if (!news) continue;
      if (at != session.positions.end()) {
        at->second.told_high_watermark = outcome.diverging ? -1 : outcome.high_watermark.value;
        at->second.told_log_start = outcome.log_start.value;
      }
      const TopicPartition& id = fetched[i].cursor->part.partition;
      if (response.responses.empty() || response.responses.back().topic_id != id.topic_id)
        response.responses.push_back({"", id.topic_id, {}});
      auto& data = response.responses.back().partitions.emplace_back();
      data.partition_index = id.partition.value;
      data.error_code = static_cast<int16_t>(outcome.error);
      data.high_watermark = outcome.high_watermark.value;
      data.log_start_offset = outcome.log_start.value;
      if (outcome.diverging)
        data.diverging_epoch = {outcome.diverging->first.value, outcome.diverging->second.value};
      records[i].resize(static_cast<size_t>(outcome.records.length));
      if (!outcome.copy.empty()) {
        records[i] = as_text(Bytes(outcome.copy).first(records[i].size()));
      } else if (outcome.records.length > 0) {
        const auto read = outcome.records.file->read_at(
            outcome.records.position, {reinterpret_cast<uint8_t*>(records[i].data()), records[i].size()});
        // Another lane may have cut the log since: the follower gets what is left, where a real connection would end.
        records[i].resize(read.value_or(0));
      }
      data.records = protocol::Records(as_bytes(records[i]));
    }
    return encode(response, version);
  }

  void list(protocol::Decoder& in, int16_t version, Answer answer) {
    protocol::ListOffsetsRequest request;
    ASSERT(protocol::decode(in, version, request), "a whole request");
    const auto& topic = request.topics.at(0);
    const auto& partition = topic.partitions.at(0);
    auto response = std::make_shared<protocol::ListOffsetsResponse>();
    auto name = std::make_shared<std::string>(topic.name);
    response->topics.emplace_back().name = *name;
    auto& out = response->topics[0].partitions.emplace_back();
    out.partition_index = partition.partition_index;
    const TopicImage* known = images_.current(lane_).topic(topic.name);
    if (!known) {
      out.error_code = static_cast<int16_t>(ErrorCode::kUnknownTopicOrPartition);
      return answer(encode(*response, version));
    }
    partitions_.list_offsets(lane_,
                             {{{known->id, PartitionId(partition.partition_index)},
                               partition.timestamp,
                               LeaderEpoch(partition.current_leader_epoch),
                               false,
                               request.replica_id >= 0}},
                             [response, name, version,
                              answer = std::move(answer)](std::vector<ports::OffsetAnswer> answers) mutable {
                               auto& told = response->topics[0].partitions[0];
                               told.error_code = static_cast<int16_t>(answers[0].error);
                               told.offset = answers[0].offset.value;
                               told.leader_epoch = answers[0].epoch.value;
                               answer(encode(*response, version));
                             });
  }

  io::Lane& lane_;
  Partitions& partitions_;
  const ports::ImagesPort& images_;
  std::map<int32_t, std::shared_ptr<Session>> sessions_;
  int32_t last_session_ = 0;
};

}  // namespace moldau::test

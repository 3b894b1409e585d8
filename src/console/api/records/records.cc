#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <map>
#include <unordered_map>

#include "client/sender.h"
#include "console/api/handlers.h"
#include "console/api/input.h"
#include "console/api/records/read_budget.h"
#include "console/api/records/record_search.h"
#include "console/api/records/topic_schemas.h"
#include "console/api/topic_lookup.h"
#include "console/api/topic_tier.h"
#include "metadata/cluster_image.h"
#include "metadata/topic_names.h"
#include "protocol/base64.h"

namespace moldau::console {
namespace {

constexpr int64_t kMaxRecordsPerPage = 500;
constexpr int64_t kMaxRecordQueryTime = std::numeric_limits<int64_t>::max() - 2;  // time_position() fits
// From version 11 a broker may refer the client to a follower.
constexpr protocol::VersionRange kLeaderFetchVersions{4, 10};

// ---- Reading

// Waits for each leader at most once.
class LeaderRecordSource final : public RecordSource {
 public:
  struct Until {  // the partitions seem to end before these
    std::optional<int64_t> offset, time;
  };

  LeaderRecordSource(client::Cluster& cluster, const client::TopicInfo& topic, bool read_committed,
                     Until until)
      : cluster_(cluster), topic_(topic), read_committed_(read_committed), until_(until) {}

  void look_for_open_transactions() { looks_for_transactions_ = true; }
  const std::string& open_transaction() const { return open_transaction_; }  // a sentence, or empty

  std::vector<client::FoundOffset> offsets(std::span<const int32_t> indexes, int64_t timestamp) override {
    std::vector<const client::PartitionInfo*> partitions;
    partitions.reserve(indexes.size());
    for (const int32_t index : indexes) partitions.push_back(topic_.partition(index));
    if (timestamp == client::kLatest) return ends(partitions);
    if (timestamp != kMaxTimestampQuery)
      return leader_offsets(cluster_, {topic_.name, timestamp, read_committed_}, partitions, unresponsive_);
    // This lookup reads every log, and is only a hint. A leader that is too slow for it may still serve fetches.
    std::set<BrokerId> slow = unresponsive_;
    return leader_offsets(cluster_, {topic_.name, timestamp, false, kBrokerWait / 2}, partitions, slow);
  }

  std::vector<Data> fetch(std::span<const Part> parts, int32_t max_bytes, Duration max_wait) override {
    replies_.clear();
    const std::vector<FetchRequest> requests = requests_for(parts, max_bytes, max_wait);
    replies_ = cluster_.ask_each(std::span(requests), kLeaderFetchVersions, kBrokerWait + max_wait);
    std::vector<Data> fetched(parts.size());
    std::unordered_map<int32_t, size_t> places;
    for (size_t i = 0; i < parts.size(); ++i) {
      // A leader leaves the partitions out if the user has exceeded a quota.
      const bool is_throttled = !unresponsive_.contains(topic_.partition(parts[i].partition)->leader);
      fetched[i].error_code = static_cast<int16_t>(is_throttled ? ErrorCode::kThrottlingQuotaExceeded
                                                                : ErrorCode::kBrokerNotAvailable);
      places.emplace(parts[i].partition, i);
    }
    for (size_t i = 0; i < replies_.size(); ++i) {
      if (!replies_[i]) unresponsive_.insert(requests[i].broker);
      const int16_t error = replies_[i] ? replies_[i]->message.error_code
                                        : static_cast<int16_t>(ErrorCode::kBrokerNotAvailable);
      if (error != 0) {
        for (const auto& part : requests[i].request.topics.front().partitions)
          fetched[places.at(part.partition)].error_code = error;
        continue;
      }
      for (auto& topic : replies_[i]->message.responses)
        for (Data& data : topic.partitions)
          if (const auto place = places.find(data.partition_index); place != places.end())
            fetched[place->second] = std::move(data);
    }
    return fetched;
  }

  Instant now() const override { return cluster_.wire().now(); }

 private:
  using FetchRequest = client::Cluster::Ask<protocol::FetchRequest>;

  std::vector<client::FoundOffset> ends(std::span<const client::PartitionInfo* const> partitions) {
    const auto look_up = [&](bool is_needed, int64_t timestamp, bool committed) {
      return is_needed
                 ? leader_offsets(cluster_, {topic_.name, timestamp, committed}, partitions, unresponsive_)
                 : std::vector<client::FoundOffset>(partitions.size());
    };
    // First, so that a higher offset proves an open transaction, and not just a later append.
    const auto written = look_up(looks_for_transactions_ && read_committed_, client::kLatest, false);
    auto found = look_up(true, client::kLatest, read_committed_);
    const auto at_time = look_up(until_.time.has_value(), until_.time.value_or(0), read_committed_);
    for (size_t i = 0; i < found.size(); ++i) {
      if (at_time[i].error != ErrorCode::kNone) found[i] = at_time[i];
      if (!found[i].known()) continue;
      const int64_t stable = found[i].offset;
      found[i].offset = std::min(
          {stable, until_.offset.value_or(stable), at_time[i].offset < 0 ? stable : at_time[i].offset});
      if (found[i].offset == stable && written[i].offset > stable && open_transaction_.empty())
        open_transaction_ = fmt::format(
            "A transaction is open at offset {} of partition {}. The records from there on are not shown "
            "until it ends.",
            stable, partitions[i]->index);
    }
    return found;
  }

  std::vector<FetchRequest> requests_for(std::span<const Part> parts, int32_t max_bytes,
                                         Duration max_wait) const {
    std::map<BrokerId, std::vector<protocol::FetchRequest::FetchPartition>> by_leader;
    for (const Part& part : parts)
      if (const BrokerId leader = topic_.partition(part.partition)->leader; !unresponsive_.contains(leader))
        by_leader[leader].push_back({.partition = part.partition,
                                     .fetch_offset = part.offset,
                                     .partition_max_bytes = part.max_bytes});
    std::vector<FetchRequest> requests;
    for (auto& [leader, partitions] : by_leader) {
      FetchRequest& next = requests.emplace_back();
      next.broker = leader;
      next.request.max_wait_ms = static_cast<int32_t>(to_ms(max_wait));
      next.request.min_bytes = 1;
      next.request.max_bytes = max_bytes / static_cast<int32_t>(by_leader.size());
      next.request.isolation_level = read_committed_ ? 1 : 0;
      next.request.topics.push_back({topic_.name, {}, std::move(partitions)});
    }
    return requests;
  }

  client::Cluster& cluster_;
  const client::TopicInfo& topic_;
  bool read_committed_;
  Until until_;
  bool looks_for_transactions_ = false;
  std::string open_transaction_;
  std::set<BrokerId> unresponsive_;
  std::vector<Result<client::Reply<protocol::FetchResponse>>> replies_;  // hold the records of the last fetch
};

Status read_record_positions(const Fields& fields, RecordQuery& query) {
  if (!fields.find("positions")) return invalid_request("positions is missing.");
  TRY_ASSIGN(const auto positions, fields.array("positions"));
  for (const json::Value& element : positions) {
    TRY_ASSIGN(const Fields position, Fields::of(element, {"partition", "offset"}));
    TRY_ASSIGN(const int64_t partition, position.integer("partition"));
    TRY_ASSIGN(const int64_t offset, position.integer("offset", {time_position(kMaxRecordQueryTime),
                                                                 std::numeric_limits<int64_t>::max()}));
    if (!query.positions.emplace(static_cast<int32_t>(partition), offset).second)
      return invalid_request(fmt::format("positions has partition {} twice.", partition));
  }
  return {};
}

Status read_record_start(const Fields& fields, RecordQuery& query) {
  using Start = RecordQuery::Start;
  TRY_ASSIGN(const std::string start, fields.text("start"));
  if (start == "newest") {
    query.start = Start::kNewest;
  } else if (start == "oldest") {
    query.start = Start::kOldest;
  } else if (start == "offset") {
    query.start = Start::kOffset;
    TRY_ASSIGN(query.offset, fields.integer("offset", {0, std::numeric_limits<int64_t>::max()}));
  } else if (start == "time") {
    query.start = Start::kTime;
    TRY_ASSIGN(query.time, fields.integer("time", {0, kMaxRecordQueryTime}));
  } else if (start == "positions" || start == "before") {
    query.start = start == "before" ? Start::kBefore : Start::kPositions;
    TRY(read_record_positions(fields, query));
  } else {
    return invalid_request("start must be newest, oldest, offset, time, positions or before.");
  }
  return {};
}

Result<RecordQuery> read_record_query(const Fields& fields) {
  RecordQuery query;
  TRY(read_record_start(fields, query));
  TRY_ASSIGN(const auto filter, fields.optional_text("filter"));
  TRY_ASSIGN(const auto where, fields.array("where"));
  TRY_ASSIGN(query.where, read_field_conditions(where));
  TRY_ASSIGN(query.read_committed, fields.flag("read_committed"));
  query.read_committed = query.read_committed || !fields.find("read_committed");
  TRY_ASSIGN(const auto limit, fields.optional_integer("limit", {1, kMaxRecordsPerPage}));
  TRY_ASSIGN(const bool whole, fields.flag("whole"));
  if (filter) query.filter = *filter;
  if (limit) query.limit = static_cast<size_t>(*limit);
  if (whole) query.presentation.max_bytes = kMaxPageBytes;
  return query;
}

Status choose_searched_partitions(const client::TopicInfo& topic, std::optional<int64_t> only,
                                  RecordQuery& query) {
  for (const auto& [index, offset] : query.positions) TRY(check_partition_exists(topic, index));
  if (only) TRY(check_partition_exists(topic, *only));
  for (const client::PartitionInfo& one : topic.partitions)
    if (!only || one.index == *only) query.partitions.push_back(one.index);
  return {};
}

Status choose_decoding(const Fields& fields, TopicSchemas& schemas, registry::Part part,
                       const std::string& name) {
  TRY_ASSIGN(const auto message, fields.optional_text(name + "_message"));
  TRY_ASSIGN(const auto format, fields.optional_text(name + "_format"));
  if (message && format) return invalid_request(fmt::format("{0}_message excludes {0}_format.", name));
  return message ? schemas.choose_message(part, *message)
                 : schemas.choose_format(part, format.value_or("auto"));
}

// ---- Producing

Result<std::optional<std::string>> data_from_json(const json::Value* data, std::string_view name) {
  if (!data) return std::nullopt;
  TRY_ASSIGN(const Fields fields,
             Fields::of(*data, {"text", "base64", "size", "truncated", "decoded", "decode_error"}));
  TRY_ASSIGN(const bool truncated, fields.flag("truncated"));
  if (truncated) return invalid_request(fmt::format("{} is truncated.", name));
  const json::Value* text = fields.find("text");
  const json::Value* coded = fields.find("base64");
  const auto given = json::as_string(text ? text : coded);
  if (!given || (text && coded))
    return invalid_request(fmt::format("{} must have a string in either text or base64.", name));
  if (text) return std::optional<std::string>(given);
  auto bytes = protocol::parse_base64(*given);
  if (!bytes) return invalid_request(fmt::format("{} is not valid base64.", name));
  return bytes;
}

Result<std::optional<std::string>> part_from_json(const Fields& record, registry::Part part,
                                                  TopicSchemas& schemas) {
  const std::string_view name = part == registry::Part::kKey ? "key" : "value";
  const json::Value* data = record.find(name);
  if (!data || !json::find(data, "json")) return data_from_json(data, name);
  TRY_ASSIGN(const Fields fields, Fields::of(*data, {"json", "subject", "version", "message"}));
  const auto text = json::as_string(fields.find("json"));
  if (!text) return invalid_request("json must be a string with JSON text.");
  TRY_ASSIGN(const auto subject, fields.optional_text("subject"));
  TRY_ASSIGN(const auto message, fields.optional_text("message"));
  TRY_ASSIGN(const auto version, fields.optional_integer("version", {.min = 1}));
  registry::SchemaChoice choice{.subject = subject.value_or(""), .message = message.value_or("")};
  if (version) choice.version = static_cast<int32_t>(*version);
  TRY_ASSIGN(std::string bytes, schemas.encode(part, std::move(choice), *text));
  return std::optional(std::move(bytes));
}

Result<client::RecordToSend> record_from_json(const json::Value& body, TopicSchemas& schemas) {
  TRY_ASSIGN(const Fields fields, Fields::of(body, {"partition", "key", "value", "headers"}));
  client::RecordToSend record;
  TRY_ASSIGN(const auto partition, fields.optional_integer("partition"));
  if (partition) record.partition = static_cast<int32_t>(*partition);
  TRY_ASSIGN(record.key, part_from_json(fields, registry::Part::kKey, schemas));
  TRY_ASSIGN(record.value, part_from_json(fields, registry::Part::kValue, schemas));
  TRY_ASSIGN(const auto headers, fields.array("headers"));
  for (const json::Value& element : headers) {
    TRY_ASSIGN(const Fields header, Fields::of(element, {"key", "value"}));
    TRY_ASSIGN(std::string key, header.text("key"));
    TRY_ASSIGN(auto value, data_from_json(header.find("value"), "A header's value"));
    record.headers.emplace_back(std::move(key), std::move(value));
  }
  return record;
}

// A record without a key goes to a partition that has a leader, if there is one.
int32_t partition_for_record(const client::TopicInfo& topic, const client::RecordToSend& record,
                             int32_t preferred) {
  if (record.key || topic.partition(preferred)->has_leader()) return preferred;
  const auto led = std::ranges::find_if(topic.partitions, &client::PartitionInfo::has_leader);
  return led == topic.partitions.end() ? preferred : led->index;
}

// The sender's messages about retries and missing topics are for the command line.
Error produce_error(const std::string& topic, const Error& error) {
  if (error.code == ErrorCode::kRequestTimedOut || error.code == ErrorCode::kNotEnoughReplicasAfterAppend)
    return {error.code, "The record was not acknowledged in time. It may have been written."};
  if (error.code == ErrorCode::kNotEnoughReplicas)
    return {error.code, "The record was not written, because too few replicas are in sync."};
  if (is_retriable(error.code)) return topic_error("write to", topic, error.code);
  return topic_error("write to", topic, error.code, error.message);
}

}  // namespace

Result<json::Object> read_records(const Call& call) {
  TRY_ASSIGN(const Fields fields,
             Fields::of(call.body, {"start", "offset", "time", "positions", "topic_id", "partition", "filter",
                                    "read_committed", "limit", "whole", "key_message", "value_message",
                                    "key_format", "value_format", "where", "until_offset", "until_time"}));
  TRY_ASSIGN(RecordQuery query, read_record_query(fields));
  TRY_ASSIGN(const auto partition, fields.optional_integer("partition"));
  TRY_ASSIGN(const auto topic_id, fields.optional_text("topic_id"));
  query.rotation = static_cast<size_t>(call.now) * 2654435761U >> 8;  // differs widely between calls

  TRY_ASSIGN(const client::TopicInfo topic, topic_of_call(call));
  const bool is_other_topic = topic_id && *topic_id != topic.id.text();
  if (is_other_topic && query.start == RecordQuery::Start::kBefore)
    return fail(ErrorCode::kUnknownTopicId, "The topic was deleted and created again.");
  if (is_other_topic) query.positions.clear();
  TRY(choose_searched_partitions(topic, partition, query));
  query.is_tiered = is_tiered_topic(call, topic.name);
  const ReadTurn turn;
  if (!turn.is_granted())
    return fail(ErrorCode::kRequestTimedOut, "This node is busy with other reads. Try again.");
  TopicSchemas schemas(call, topic.name);
  TRY(choose_decoding(fields, schemas, registry::Part::kKey, "key"));
  TRY(choose_decoding(fields, schemas, registry::Part::kValue, "value"));
  query.presentation.decode = [&](const RecordView& record, registry::Part part) {
    return schemas.decode(record, part);
  };

  LeaderRecordSource::Until until;
  TRY_ASSIGN(until.offset, fields.optional_integer("until_offset", {0, std::numeric_limits<int64_t>::max()}));
  TRY_ASSIGN(until.time, fields.optional_integer("until_time", {0, kMaxRecordQueryTime}));
  LeaderRecordSource source(call.cluster, topic, query.read_committed, until);
  if (!fields.find("positions") && call.image.topic(kTransactionStateTopic))
    source.look_for_open_transactions();
  auto page = search_records(source, query);
  if (!page) return std::unexpected(topic_error("read", topic.name, page.error().code));
  (*page)["topic_id"] = topic.id.text();
  json::Array& warnings = (*page)["warnings"].as_array();
  if (!source.open_transaction().empty()) warnings.emplace_back(source.open_transaction());
  if (is_other_topic && query.start == RecordQuery::Start::kPositions)
    warnings.emplace_back(
        "The topic was deleted and created again. Reading continues at its oldest records.");
  if ((!query.filter.empty() || !query.where.empty()) && schemas.has_undecoded())
    warnings.emplace_back("Some records could not be decoded, so the filter searched their bytes.");
  return page;
}

Result<json::Object> get_record_formats(const Call& call) {
  TRY_ASSIGN(const std::string topic, topic_parameter(call));
  TRY_ASSIGN(const auto messages, TopicSchemas(call, topic).local_messages());
  json::Array registered;
  for (const std::string_view part : {"key", "value"})
    if (call.serde->has_registry() && call.serde->resolve({.subject = fmt::format("{}-{}", topic, part)}))
      registered.emplace_back(part);
  return json::Object{{"registry", call.serde->has_registry()},
                      {"messages", json::array_of(messages)},
                      {"registered", std::move(registered)}};
}

Result<json::Object> produce_record(const Call& call) {
  TRY_ASSIGN(std::string name, topic_parameter(call));
  TopicSchemas schemas(call, std::move(name));
  TRY_ASSIGN(const client::RecordToSend record, record_from_json(call.body, schemas));
  TRY_ASSIGN(const client::TopicInfo topic, topic_of_call(call));
  TRY(check_partition_exists(topic, record.partition.value_or(0)));
  client::Sender sender(call.cluster, topic, {});
  const int32_t partition = record.partition
                                ? *record.partition
                                : partition_for_record(topic, record, sender.choose_partition(record));
  if (!topic.partition(partition)->has_leader())
    return fail(ErrorCode::kLeaderNotAvailable,
                fmt::format("The record was not written, because partition {} has no leader.", partition));
  if (const Status begun = sender.begin(); !begun)
    return fail(begun.error().code, "The record was not written, because the cluster gave no producer id.");
  sender.add(record, partition, call.now);
  if (const Status sent = sender.flush(); !sent)
    return std::unexpected(produce_error(topic.name, sent.error()));
  return json::Object{{"partition", partition}, {"offset", sender.sent().at(partition).first_offset}};
}

}  // namespace moldau::console

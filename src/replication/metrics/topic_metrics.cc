#include "replication/metrics/topic_metrics.h"

#include <fmt/format.h>

#include <algorithm>

#include "metadata/defaults.h"
#include "metadata/quorum_acks.h"
#include "metadata/schemas_topic.h"

namespace moldau::metrics {
namespace {

struct PartitionRow {
  std::string labels;
  const PartitionRegistration* state;
  const PartitionSample* hosted;  // null: not here
  int32_t min_isr;
  bool told;  // by this node

  BrokerId preferred() const { return state->replicas.empty() ? kNoBroker : state->replicas[0]; }
  int64_t isr() const { return static_cast<int64_t>(state->isr.size()); }
  int64_t replicas() const { return static_cast<int64_t>(state->replicas.size()); }
  bool is_led() const { return told && state->has_leader(); }
  // Replicas that are being added aren't expected to be in sync yet.
  bool under_replicated() const {
    return isr() < replicas() - static_cast<int64_t>(state->adding_replicas.size());
  }
  bool lacks_only_placeholders() const {
    const auto assigned = std::ranges::count_if(state->replicas.raw(), [](int32_t id) { return id >= 0; });
    return under_replicated() && isr() >= assigned - static_cast<int64_t>(state->adding_replicas.size());
  }
  // NoStallForNewReplicas of replication/leader.h
  bool lacks_only_new_replicas() const {
    return state->elr.empty() && state->slack == 0 &&
           std::ranges::all_of(state->replicas.raw(), [&](int32_t id) {
             return state->isr.contains(BrokerId(id)) || state->adding_replicas.contains(BrokerId(id));
           });
  }
  bool under_min_isr() const {
    return isr() < std::min<int64_t>(min_isr, replicas()) && !lacks_only_new_replicas();
  }
  bool at_min_isr() const { return isr() == std::min<int64_t>(min_isr, replicas()); }
};

struct TopicRow {
  bool validates = false;  // schemas
  std::string labels;
  int64_t partitions = 0;
  bool reported = false;  // this node reports partition 0, and with it the number of partitions
  ProduceTraffic produced;
  FetchTraffic fetched;
};

struct Rows {
  std::vector<PartitionRow> partitions;
  std::vector<TopicRow> topics;
};

std::string escaped(std::string_view text) {  // topics' names hold nothing that needs it; others' images may
  std::string out;
  for (const char c : text) {
    if (c == '"' || c == '\\') out += '\\';
    out += c;
  }
  return out;
}

Rows rows_of(const Scrape& scrape, const BrokerSample& sample) {
  std::vector<const PartitionSample*> hosted;  // in the order in which the image has them
  for (const LaneSample& lane : sample.lanes)
    for (const PartitionSample& partition : lane.partitions) hosted.push_back(&partition);
  std::ranges::sort(hosted, {}, [](const PartitionSample* p) { return p->id; });
  Rows rows;
  rows.partitions.reserve(static_cast<size_t>(scrape.image->partition_count()));
  size_t next = 0;
  scrape.image->topics().for_each([&](const Uuid& id, const TopicImage& topic) {
    TopicRow row;
    const std::string label = "{topic=\"" + escaped(topic.name) + "\"";
    row.labels = label + "}";
    row.validates = validates_schemas(*scrape.image, topic.name);
    row.partitions = static_cast<int64_t>(topic.partitions.size());
    const int32_t min_isr =
        std::max(min_insync_replicas(*scrape.image, topic.name, scrape.node_id, sample.min_insync_replicas),
                 quorum_required_acks(*scrape.image, topic.name));
    topic.partitions.for_each([&](PartitionId index, const PartitionRegistration& state) {
      const TopicPartition which{id, index};
      while (next < hosted.size() && hosted[next]->id < which) ++next;
      const PartitionSample* here =
          next < hosted.size() && hosted[next]->id == which ? hosted[next] : nullptr;
      if (here) row.produced.merge(here->produced);
      const bool told =
          state.leader == scrape.node_id || (!state.has_leader() && scrape.is_active_controller);
      if (index.value == 0) row.reported = told;
      if (!told && !here) return;
      rows.partitions.push_back({label + ",partition=\"" + std::to_string(index.value) + "\"}", &state, here,
                                 min_isr_for(min_isr, state), told});
    });
    for (const LaneSample& lane : sample.lanes)
      if (const auto at = lane.fetched_by_topic.find(id); at != lane.fetched_by_topic.end())
        row.fetched.merge(at->second);
    rows.topics.push_back(std::move(row));
  });
  return rows;
}

// ---- topics

void write_traffic(PrometheusText& out, const BrokerSample& sample, const Rows& rows) {
  ProduceTraffic produced;
  FetchTraffic fetched;
  for (const LaneSample& lane : sample.lanes) produced.merge(lane.produced), fetched.merge(lane.fetched);
  // Of all topics without a label, then of each.
  const auto write = [&](std::string_view name, std::string_view help, uint64_t total, auto&& of_topic) {
    out.family("kafka_server_brokertopicmetrics_" + std::string(name) + "_total", "counter", help);
    out.sample().value(total);
    for (const TopicRow& row : rows.topics) out.sample_of(row.labels, static_cast<int64_t>(of_topic(row)));
  };
  write("messagesin", "records appended", produced.records,
        [](const TopicRow& r) { return r.produced.records; });
  write("bytesin", "bytes of records appended", produced.bytes,
        [](const TopicRow& r) { return r.produced.bytes; });
  write("bytesout", "bytes of records sent to consumers", fetched.bytes,
        [](const TopicRow& r) { return r.fetched.bytes; });
  write("totalproducerequests", "produce requests, counted once for each partition", produced.requests,
        [](const TopicRow& r) { return r.produced.requests; });
  write("failedproducerequests", "failed produce requests, counted once for each partition", produced.failed,
        [](const TopicRow& r) { return r.produced.failed; });
  write("totalfetchrequests", "fetch requests, counted once for each partition", fetched.requests,
        [](const TopicRow& r) { return r.fetched.requests; });
  write("failedfetchrequests", "failed fetch requests, counted once for each partition", fetched.failed,
        [](const TopicRow& r) { return r.fetched.failed; });
  for (const auto& [name, help, counter] :
       {std::tuple("invalid", "records that have failed schema validation", &ProduceTraffic::invalid_records),
        std::tuple(
            "unchecked",
            "records that were accepted without schema validation, because the registry did not respond",
            &ProduceTraffic::unchecked_records)}) {
    out.family(std::string("moldau_schema_") + name + "_records_total", "counter", help);
    for (const TopicRow& row : rows.topics)
      if (row.validates) out.sample_of(row.labels, static_cast<int64_t>(row.produced.*counter));
  }
}

// ---- partitions

void write_counts(PrometheusText& out, const Scrape& scrape, const BrokerSample& sample, const Rows& rows) {
  int64_t hosted = 0, led = 0, under_replicated = 0, under_min = 0, at_min = 0, without_leader = 0;
  for (const PartitionRow& row : rows.partitions) {
    hosted += row.hosted != nullptr;
    without_leader += !row.state->has_leader();
    if (!row.is_led()) continue;
    ++led;
    under_replicated += row.under_replicated();
    under_min += row.under_min_isr();
    at_min += row.at_min_isr();
  }
  out.gauge("kafka_server_replicamanager_partitioncount", "replicas on this node", hosted);
  out.gauge("kafka_server_replicamanager_leadercount", "partitions that this node leads", led);
  out.gauge("kafka_server_replicamanager_underreplicatedpartitions",
            "partitions led here with replicas out of the ISR", under_replicated);
  out.gauge("moldau_partitions_lacking_only_placeholders",
            "partitions led here that are under-replicated only because of placeholders",
            std::ranges::count_if(rows.partitions, [](const PartitionRow& row) {
              return row.is_led() && row.lacks_only_placeholders();
            }));
  out.gauge("kafka_server_replicamanager_underminisrpartitioncount",
            "partitions led here whose ISR is below the min ISR", under_min);
  out.gauge("kafka_server_replicamanager_atminisrpartitioncount",
            "partitions led here whose ISR is at the min ISR", at_min);
  out.gauge("kafka_server_replicamanager_offlinereplicacount",
            "replicas whose log directory failed or is full, or whose log is missing",
            static_cast<int64_t>(sample.offline_replicas));
  out.gauge("moldau_replicas_in_conflict", "replicas that keep committed records which their leader lacks",
            static_cast<int64_t>(sample.replicas_in_conflict));
  uint64_t forced = 0;
  for (const LaneSample& lane : sample.lanes) forced += lane.forced_truncations;
  out.counter("moldau_forced_truncations_total", "truncations of committed records beside Apache Kafka",
              forced);
  out.gauge("kafka_log_logmanager_offlinelogdirectorycount", "log directories that failed",
            static_cast<int64_t>(sample.offline_directories));
  out.gauge("kafka_controller_kafkacontroller_offlinepartitionscount",
            "partitions without a leader, on the active controller",
            scrape.is_active_controller ? without_leader : 0);
}

void write_replication(PrometheusText& out, const BrokerSample& sample) {
  uint64_t shrinks = 0, expansions = 0;
  int64_t lag = 0;
  for (const LaneSample& lane : sample.lanes) {
    shrinks += lane.isr_shrinks, expansions += lane.isr_expansions;
    lag = std::max(lag, lane.max_follower_lag);
  }
  out.counter("kafka_server_replicamanager_isrshrinks_total", "times that an ISR shrank while this node led",
              shrinks);
  out.counter("kafka_server_replicamanager_isrexpands_total", "times that an ISR grew while this node led",
              expansions);
  out.family("kafka_server_replicafetchermanager_maxlag", "gauge",
             "most committed records that a follower here lacks");
  out.sample().label("clientId", "Replica").value(lag);
}

template <class Chosen, class Value>
void write_each(PrometheusText& out, const Rows& rows, std::string_view name, std::string_view help,
                Chosen&& chosen, Value&& value) {
  out.family(name, "gauge", help);
  for (const PartitionRow& row : rows.partitions)
    if (chosen(row)) out.sample_of(row.labels, value(row));
}

void write_partitions(PrometheusText& out, const Rows& rows) {
  const auto hosted = [](const PartitionRow& r) { return r.hosted != nullptr; };
  const auto led = [](const PartitionRow& r) { return r.is_led(); };
  const auto led_here = [](const PartitionRow& r) { return r.is_led() && r.hosted; };
  const auto told = [](const PartitionRow& r) { return r.told; };
  using Row = PartitionRow;
  write_each(out, rows, "kafka_log_log_size", "bytes", hosted, [](const Row& r) { return r.hosted->size; });
  write_each(out, rows, "kafka_log_log_logstartoffset", "first offset", hosted,
             [](const Row& r) { return r.hosted->log_start.value; });
  write_each(out, rows, "kafka_log_log_logendoffset", "next offset", hosted,
             [](const Row& r) { return r.hosted->log_end.value; });
  write_each(out, rows, "kafka_cluster_partition_underreplicated", "replicas are out of the ISR", led,
             [](const Row& r) { return int64_t{r.under_replicated()}; });
  write_each(out, rows, "kafka_cluster_partition_underminisr", "1: the ISR is below the min ISR", led,
             [](const Row& r) { return int64_t{r.under_min_isr()}; });
  write_each(out, rows, "kafka_cluster_partition_atminisr", "1: the ISR is at the min ISR", led,
             [](const Row& r) { return int64_t{r.at_min_isr()}; });
  write_each(out, rows, "kafka_cluster_partition_insyncreplicascount", "replicas in sync", led,
             [](const Row& r) { return r.isr(); });
  write_each(out, rows, "kafka_cluster_partition_replicascount", "replicas", led,
             [](const Row& r) { return r.replicas(); });
  write_each(out, rows, "kafka_topic_partition_current_offset", "high watermark", led_here,
             [](const Row& r) { return r.hosted->high_watermark.value; });
  write_each(out, rows, "kafka_topic_partition_oldest_offset", "first offset", led_here,
             [](const Row& r) { return r.hosted->log_start.value; });
  write_each(out, rows, "kafka_topic_partition_in_sync_replica", "replicas in sync", told,
             [](const Row& r) { return r.isr(); });
  write_each(out, rows, "kafka_topic_partition_replicas", "replicas", told,
             [](const Row& r) { return r.replicas(); });
  write_each(out, rows, "kafka_topic_partition_leader", "the leader's id, -1: none", told,
             [](const Row& r) { return int64_t{r.state->leader.value}; });
  write_each(out, rows, "kafka_topic_partition_leader_is_preferred", "1: the first replica leads", told,
             [](const Row& r) { return int64_t{r.preferred() == r.state->leader}; });
  write_each(out, rows, "kafka_topic_partition_under_replicated_partition", "1: replicas are out of the ISR",
             told, [](const Row& r) { return int64_t{r.under_replicated()}; });
}

// Counts the replicas of deleted topics too.
template <class Value>
int64_t sum_of(const BrokerSample& sample, Value PartitionSample::*value) {
  int64_t sum = 0;
  for (const LaneSample& lane : sample.lanes)
    for (const PartitionSample& partition : lane.partitions) sum += partition.*value;
  return sum;
}

void write_positive(PrometheusText& out, const Rows& rows, std::string_view name, std::string_view help,
                    int64_t PartitionSample::*value) {
  out.family(name, "gauge", help);
  for (const PartitionRow& row : rows.partitions)
    if (row.hosted && row.hosted->*value > 0) out.sample_of(row.labels, row.hosted->*value);
}

void write_quorum_acks(PrometheusText& out, const BrokerSample& sample, const Rows& rows) {
  out.family("moldau_quorum_acks_replica_lag", "gauge", "records that a follower of a quorum topic lacks");
  for (const PartitionRow& row : rows.partitions) {
    if (!row.hosted) continue;
    const std::string_view open_labels(row.labels.data(), row.labels.size() - 1);
    for (const auto& [replica, log_end] : row.hosted->followers)
      out.sample_of(fmt::format(R"({},replica="{}"}})", open_labels, replica.value),
                    std::max<int64_t>(row.hosted->log_end - log_end, 0));
  }
  out.gauge("moldau_produce_waiting_acks", "batches that wait for replicas",
            sum_of(sample, &PartitionSample::waiting_acks));
}

void write_open_transactions(PrometheusText& out, const BrokerSample& sample, const Rows& rows) {
  write_positive(
      out, rows, "kafka_cluster_partition_laststableoffsetlag",
      "offsets below the high watermark that read_committed consumers cannot read yet; absent if 0",
      &PartitionSample::unstable);
  out.gauge(
      "kafka_server_replicamanager_partitionswithlatetransactionscount",
      "led partitions with a transaction that has been idle for transaction.max.timeout.ms and 5 minutes",
      sum_of(sample, &PartitionSample::has_late_transaction));
}

}  // namespace

void write_topics(PrometheusText& out, const Scrape& scrape, const BrokerSample& sample) {
  const Rows rows = rows_of(scrape, sample);
  write_traffic(out, sample, rows);
  write_counts(out, scrape, sample, rows);
  write_replication(out, sample);
  out.family("kafka_topic_partitions", "gauge", "partitions of a topic");
  for (const TopicRow& row : rows.topics)
    if (row.reported) out.sample_of(row.labels, row.partitions);
  write_partitions(out, rows);
  write_quorum_acks(out, sample, rows);
  if (scrape.image->broker(scrape.node_id)) write_open_transactions(out, sample, rows);
  write_positive(
      out, rows, "moldau_compaction_held_removals",
      "expired tombstones and markers that the last compaction kept for other replicas; absent if 0",
      &PartitionSample::held_removals);
}

}  // namespace moldau::metrics

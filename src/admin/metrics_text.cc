#include "admin/metrics_text.h"

#include <charconv>
#include <limits>

#include "admin/authentication_metrics.h"
#include "admin/compaction_metrics.h"
#include "admin/quorum_metrics.h"
#include "admin/quota_metrics.h"
#include "admin/raft_metrics.h"
#include "admin/request_times.h"
#include "admin/topic_metrics.h"
#include "admin/transaction_metrics.h"
#include "base/metrics/prometheus_text.h"
#include "io/transport.h"
#include "protocol/api_info.h"

namespace moldau::admin {
namespace {

using metrics::PrometheusText;

constexpr double kMicro = 1e-6;
constexpr int64_t kLatencyBucketsUs[] = {500,       1'000,     2'500,     5'000,     10'000,
                                         25'000,    50'000,    100'000,   250'000,   500'000,
                                         1'000'000, 2'500'000, 5'000'000, 10'000'000};
constexpr std::string_view kLatencyBuckets[] = {"0.0005", "0.001", "0.0025", "0.005", "0.01", "0.025", "0.05",
                                                "0.1",    "0.25",  "0.5",    "1",     "2.5",  "5",     "10"};

std::string_view api_name(int16_t key) {
  const protocol::ApiInfo* api = protocol::find_api(key);
  return api ? api->name : "unknown";
}

template <class Value>
void one(PrometheusText& out, std::string_view name, std::string_view type, std::string_view help,
         Value value) {
  out.family(name, type, help);
  out.sample().value(value);
}

// ---- requests

void write_requests(PrometheusText& out, const RequestWindow& requests) {
  out.family("kafka_network_requestmetrics_requests_total", "counter", "completed requests");
  for (const auto& [key, api] : requests.total())
    out.sample().label("request", api_name(key)).value(api.requests());
  out.family("kafka_network_requestmetrics_requestbytes_total", "counter", "bytes of requests");
  for (const auto& [key, api] : requests.total())
    out.sample().label("request", api_name(key)).value(api.bytes_in);
  out.family("kafka_network_requestmetrics_responsebytes_total", "counter", "bytes of responses");
  for (const auto& [key, api] : requests.total())
    out.sample().label("request", api_name(key)).value(api.bytes_out);
  write_request_times(out, requests);
  out.family("moldau_request_duration_seconds", "histogram",
             "time from a request's arrival to the last byte of its response");
  for (const auto& [key, api] : requests.total()) {
    for (size_t i = 0; i < std::size(kLatencyBuckets); ++i)
      out.sample("_bucket")
          .label("request", api_name(key))
          .label("le", kLatencyBuckets[i])
          .value(api.total_time.count_up_to(static_cast<uint64_t>(kLatencyBucketsUs[i])));
    out.sample("_bucket").label("request", api_name(key)).label("le", "+Inf").value(api.requests());
    out.sample("_sum")
        .label("request", api_name(key))
        .value(static_cast<double>(api.total_time.sum_us()) * kMicro);
    out.sample("_count").label("request", api_name(key)).value(api.requests());
  }
}

// ---- connections

void write_stalls(PrometheusText& out, const NodeSample& sample) {
  if (sample.stalls.empty()) return;
  out.family("moldau_lane_stalled", "gauge", "1 while the lane is blocked by a disk");
  for (size_t lane = 0; lane < sample.stalls.size(); ++lane)
    out.sample().label("lane", static_cast<int64_t>(lane)).value(int64_t{sample.stalls[lane].stalled});
  out.family("moldau_lane_stalls_total", "counter",
             "times that a disk blocked the lane for a second or more");
  for (size_t lane = 0; lane < sample.stalls.size(); ++lane)
    out.sample().label("lane", static_cast<int64_t>(lane)).value(sample.stalls[lane].stalls);
}

void write_connections(PrometheusText& out, const NodeSample& sample) {
  out.family("kafka_server_socket_server_metrics_connection_count", "gauge", "open connections");
  for (size_t lane = 0; lane < sample.lanes.size(); ++lane)
    for (const auto& [listener, count] : sample.lanes[lane].connections)
      out.sample()
          .label("listener", listener)
          .label("networkProcessor", static_cast<int64_t>(lane))
          .value(count);
  uint64_t used = 0, limit = 0;
  for (const LaneSample& lane : sample.lanes) used += lane.request_memory, limit += lane.request_memory_limit;
  one(out, "moldau_request_memory_bytes", "gauge", "bytes of requests in progress", used);
  one(out, "moldau_request_memory_limit_bytes", "gauge", "limit of request memory (queued.max.request.bytes)",
      limit);
  uint64_t denials = 0;
  for (const LaneSample& lane : sample.lanes) denials += lane.denials;
  one(out, "moldau_authorization_denials_total", "counter", "operations that the authorizer denied", denials);
}

// ---- the cluster, as the metadata log has it

void write_vacancies(PrometheusText& out, const VacancySample& vacancies) {
  one(out, "kafka_controller_kafkacontroller_placeholderreplicacount", "gauge",
      "placeholder replicas (KIP-409)", vacancies.vacancies);
  one(out, "kafka_controller_kafkacontroller_placeholderpartitioncount", "gauge",
      "partitions with placeholder replicas", vacancies.partitions);
  one(out, "kafka_controller_kafkacontroller_placeholderfillcount", "gauge",
      "replicas that replaced a placeholder and are catching up", vacancies.catching_up);
  one(out, "kafka_controller_kafkacontroller_placeholderfills_total", "counter",
      "placeholders filled since this node became the active controller", vacancies.filled);
}

// As in Kafka, a partition without a leader counts too.
int64_t count_imbalanced(const ClusterImage& image) {
  int64_t count = 0;
  image.topics().for_each([&](const Uuid&, const TopicImage& topic) {
    topic.partitions.for_each([&](PartitionId, const PartitionRegistration& partition) {
      count += partition.replicas.empty() || partition.replicas[0] != partition.leader;
    });
  });
  return count;
}

// A node that waits for the quorum has these too. A sum of no series fires no alert, and increase() needs an earlier sample.
void write_controller_alerts(PrometheusText& out, const NodeSample& sample) {
  one(out, "kafka_controller_kafkacontroller_activecontrollercount", "gauge", "1 on the active controller",
      int64_t{sample.image && sample.quorum_leader == sample.node_id});
  one(out, "kafka_controller_controllerstats_uncleanleaderelections_total", "counter",
      "unclean leader elections since this node became the active controller",
      sample.log_end_elections.all_unclean);
}

void write_controller(PrometheusText& out, const NodeSample& sample) {
  const ClusterImage& image = *sample.image;
  const bool active = sample.quorum_leader == sample.node_id;
  int64_t active_brokers = 0, fenced = 0;
  image.brokers().for_each(
      [&](BrokerId, const BrokerRegistration& broker) { ++(broker.fenced ? fenced : active_brokers); });
  // What only the active controller answers for; sums over nodes are right then.
  const auto global = [&](int64_t value) { return active ? value : 0; };
  one(out, "kafka_controller_kafkacontroller_globaltopiccount", "gauge", "topics",
      global(static_cast<int64_t>(image.topics().size())));
  one(out, "kafka_controller_kafkacontroller_globalpartitioncount", "gauge", "partitions",
      global(image.partition_count()));
  one(out, "kafka_controller_kafkacontroller_activebrokercount", "gauge", "unfenced brokers",
      global(active_brokers));
  one(out, "kafka_controller_kafkacontroller_fencedbrokercount", "gauge", "fenced brokers", global(fenced));
  one(out, "kafka_controller_kafkacontroller_preferredreplicaimbalancecount", "gauge",
      "partitions not led by their preferred replica", active ? count_imbalanced(image) : 0);
  write_vacancies(out, sample.vacancies);
  // Other nodes give no sample rather than 0, which would fire alerts such as kafka_brokers < 3.
  if (!active) return;
  one(out, "kafka_brokers", "gauge", "live (unfenced) brokers", active_brokers);
  out.family("kafka_broker_info", "gauge", "a live broker and its address");
  image.brokers().for_each([&](BrokerId id, const BrokerRegistration& broker) {
    if (broker.fenced || broker.listeners.empty()) return;
    const RegisteredListener& at = broker.listeners.front();
    out.sample()
        .label("id", int64_t{id.value})
        .label("address", io::Endpoint{at.host, at.port}.text())
        .value(int64_t{1});
  });
}

// ---- the process

void write_process(PrometheusText& out, const NodeSample& sample) {
  const ProcessSample& process = sample.process;
  const auto gauge = [&out](std::string_view name, std::string_view help,
                            const std::optional<int64_t>& value) {
    if (value) one(out, name, "gauge", help, *value);
  };
  if (process.cpu_seconds)
    one(out, "process_cpu_seconds_total", "counter", "CPU time used", *process.cpu_seconds);
  gauge("process_resident_memory_bytes", "memory in use", process.resident_bytes);
  gauge("process_virtual_memory_bytes", "address space in use", process.virtual_bytes);
  gauge("process_open_fds", "open descriptors", process.open_fds);
  gauge("process_max_fds", "limit of open descriptors", process.max_fds);
  gauge("process_threads", "threads", process.threads);
  if (sample.idle) {
    one(out, "kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent", "gauge",
        "0 to 1: how idle the lanes were since the last scrape", *sample.idle);
    one(out, "kafka_network_socketserver_networkprocessoravgidle_percent", "gauge",
        "0 to 1: how idle the lanes were since the last scrape", *sample.idle);
  }
  one(out, "process_start_time_seconds", "gauge", "start time, in seconds since 1970", sample.start_time_s);
  gauge("kafka_server_kafkaserver_linux_disk_read_bytes", "bytes read from disks", process.disk_read_bytes);
  gauge("kafka_server_kafkaserver_linux_disk_write_bytes", "bytes written to disks",
        process.disk_write_bytes);
  out.family("moldau_build_info", "gauge", "the release");
  out.sample().label("version", sample.version).value(int64_t{1});
  out.family("moldau_node_info", "gauge", "the node");
  out.sample()
      .label("node_id", int64_t{sample.node_id.value})
      .label("cluster_id", sample.cluster_id)
      .value(int64_t{1});
  one(out, "moldau_ready", "gauge", "1 while clients are served", int64_t{sample.running});
}

}  // namespace

std::string metrics_text(const NodeSample& sample, const RequestWindow& requests) {
  const size_t partitions = sample.image ? static_cast<size_t>(sample.image->partition_count()) : 0;
  PrometheusText out((64 << 10) + partitions * 1200);
  write_process(out, sample);
  write_stalls(out, sample);
  if (sample.raft) write_raft(out, *sample.raft);
  write_controller_alerts(out, sample);
  if (sample.image) write_controller(out, sample);
  write_certificates(out, sample);
  if (sample.without_lanes) return out.take();
  write_requests(out, requests);
  write_connections(out, sample);
  write_authentications(out, sample);
  if (sample.image) {
    write_topics(out, sample);
    write_quorum_acks(out, sample);
    write_transactions(out, sample);
    write_compaction(out, sample);
    write_quotas(out, sample.throttles);
  }
  return out.take();
}

}  // namespace moldau::admin

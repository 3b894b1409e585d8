#include "controller/driver/controller_metrics.h"

namespace moldau::metrics {
namespace {

void write_vacancies(PrometheusText& out, const Vacancies::Counts& vacancies) {
  out.gauge("kafka_controller_kafkacontroller_placeholderreplicacount", "placeholder replicas (KIP-409)",
            vacancies.vacancies);
  out.gauge("kafka_controller_kafkacontroller_placeholderpartitioncount",
            "partitions with placeholder replicas", vacancies.partitions);
  out.gauge("kafka_controller_kafkacontroller_placeholderfillcount",
            "replicas that replaced a placeholder and are catching up", vacancies.catching_up);
  out.counter("kafka_controller_kafkacontroller_placeholderfills_total",
              "placeholders filled since this node became the active controller", vacancies.filled);
}

void write_healing(PrometheusText& out, const HealingStatus& status) {
  out.gauge("moldau_healing_paused", "1 while automatic healing pauses because too many brokers are down",
            int64_t{status.paused});
  out.gauge("moldau_healing_lost_replicas", "replicas on brokers that automatic healing regards as lost",
            status.lost_replicas);
  out.gauge("moldau_healing_running_moves", "partitions that automatic healing is moving",
            static_cast<int64_t>(status.moves.size()));
  out.family("moldau_healing_moves_total", "counter",
             "moves of automatic healing that ended since this node became the active controller");
  out.sample_of(R"({result="completed"})", status.completed);
  out.sample_of(R"({result="cancelled"})", status.cancelled);
}

// As in Kafka, a partition without a leader counts too.
bool is_imbalanced(const PartitionRegistration& partition) {
  return partition.replicas.empty() || partition.replicas[0] != partition.leader;
}

int64_t count_partitions(const Scrape& scrape, auto matches) {
  if (!scrape.is_active_controller) return 0;
  int64_t count = 0;
  scrape.image->topics().for_each([&](const Uuid&, const TopicImage& topic) {
    topic.partitions.for_each(
        [&](PartitionId, const PartitionRegistration& partition) { count += matches(partition); });
  });
  return count;
}

void write_log_end_elections(PrometheusText& out, const Scrape& scrape, const ElectionCounts& elections) {
  out.gauge("moldau_quorum_acks_leaderless_partitions",
            "partitions whose election waits for log ends, on the active controller",
            count_partitions(scrape, std::mem_fn(&PartitionRegistration::awaits_log_ends)));
  out.family("moldau_quorum_acks_elections_total", "counter",
             "elections from log ends since this node became the active controller");
  out.sample_of(R"({kind="clean"})", elections.clean);
  out.sample_of(R"({kind="unclean"})", elections.unclean);
}

// A node that waits for the quorum has these too. A sum of no series fires no alert, and increase() needs an earlier sample.
void write_controller_alerts(PrometheusText& out, const Scrape& scrape, const ElectionCounts& elections) {
  out.gauge("kafka_controller_kafkacontroller_activecontrollercount", "1 on the active controller",
            int64_t{scrape.is_active_controller});
  out.counter("kafka_controller_controllerstats_uncleanleaderelections_total",
              "unclean leader elections since this node became the active controller", elections.all_unclean);
}

void write_cluster(PrometheusText& out, const Scrape& scrape) {
  const ClusterImage& image = *scrape.image;
  const bool active = scrape.is_active_controller;
  int64_t active_brokers = 0, fenced = 0;
  image.brokers().for_each(
      [&](BrokerId, const BrokerRegistration& broker) { ++(broker.fenced ? fenced : active_brokers); });
  // What only the active controller answers for; sums over nodes are right then.
  const auto global = [&](int64_t value) { return active ? value : 0; };
  out.gauge("kafka_controller_kafkacontroller_globaltopiccount", "topics",
            global(static_cast<int64_t>(image.topics().size())));
  out.gauge("kafka_controller_kafkacontroller_globalpartitioncount", "partitions",
            global(image.partition_count()));
  out.gauge("kafka_controller_kafkacontroller_activebrokercount", "unfenced brokers", global(active_brokers));
  out.gauge("kafka_controller_kafkacontroller_fencedbrokercount", "fenced brokers", global(fenced));
  out.gauge("kafka_controller_kafkacontroller_preferredreplicaimbalancecount",
            "partitions not led by their preferred replica", count_partitions(scrape, is_imbalanced));
  // Other nodes give no sample rather than 0, which would fire alerts such as kafka_brokers < 3.
  if (!active) return;
  out.gauge("kafka_brokers", "live (unfenced) brokers", active_brokers);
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

}  // namespace

void add_controller_metrics(Registry& registry, std::function<ControllerSample()> sample) {
  registry.add([sample = std::move(sample)](const Scrape& scrape) {
    return [&scrape, own = scrape.image ? sample() : ControllerSample{}](PrometheusText& out) {
      write_controller_alerts(out, scrape, own.elections);
      if (!scrape.image) return;
      write_cluster(out, scrape);
      write_vacancies(out, own.vacancies);
      out.gauge("moldau_degraded_brokers", "brokers that send heartbeats but cannot work",
                own.degraded_brokers);
      out.gauge("moldau_demoted_brokers", "brokers that an operator keeps from leading", own.demoted_brokers);
      write_healing(out, own.healing);
      if (!scrape.has_stalled_lane) write_log_end_elections(out, scrape, own.elections);
    };
  });
}

}  // namespace moldau::metrics

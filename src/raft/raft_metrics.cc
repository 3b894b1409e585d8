#include "raft/raft_metrics.h"

#include <limits>
#include <string>

namespace moldau::metrics {

void write_raft(PrometheusText& out, const RaftSample& raft) {
  const auto gauge = [&out](const std::string& name, const std::string& help, auto value) {
    out.gauge("kafka_server_raftmetrics_" + name, help, value);
  };
  const auto latency = [&gauge](const std::string& name, const std::string& what, const auto& recent) {
    constexpr double kNoEvents = std::numeric_limits<double>::quiet_NaN();  // as in Kafka
    gauge(name + "_avg", "average milliseconds " + what, recent ? recent->average_ms : kNoEvents);
    gauge(name + "_max", "maximum milliseconds " + what, recent ? recent->max_ms : kNoEvents);
  };
  const auto channel = [&out](const std::string& name, std::string_view help, uint64_t value) {
    out.counter("kafka_server_raftchannelmetrics_" + name, help, value);
  };

  out.family("kafka_server_raftmetrics_current_state", "gauge", "this node's role in the metadata quorum");
  out.sample().label("current_state", raft.state).value(int64_t{1});
  gauge("current_leader", "id of the quorum's leader; -1 if unknown", int64_t{raft.leader.value});
  gauge("current_vote", "id that this node voted for in this epoch; -1 if none", int64_t{raft.vote.value});
  gauge("current_epoch", "epoch of the quorum", int64_t{raft.epoch.value});
  gauge("high_watermark", "high watermark of the metadata log; -1 if unknown", raft.high_watermark.value);
  gauge("log_end_offset", "end offset of the metadata log", raft.log_end.offset.value);
  gauge("log_end_epoch", "epoch of the last record in the metadata log", int64_t{raft.log_end.epoch.value});
  gauge("number_of_voters", "voters of the quorum, whether they run or not", raft.voters);
  gauge("number_unknown_voter_connections", "other voters whose address is unknown",
        raft.unknown_voter_connections);
  gauge("append_records_rate", "records per second appended as the leader", raft.appended_records_per_s);
  gauge("fetch_records_rate", "records per second fetched from the leader", raft.fetched_records_per_s);
  latency("commit_latency", "from an append to its commit", raft.commit_latency);
  latency("election_latency", "from the start of an election until a leader is known", raft.election_latency);

  channel("request_total", "requests sent to quorum members", raft.channel.requests);
  channel("response_total", "responses received from quorum members", raft.channel.responses);
  channel("outgoing_byte_total", "bytes of requests to quorum members", raft.channel.outgoing_bytes);
  channel("incoming_byte_total", "bytes of responses from quorum members", raft.channel.incoming_bytes);
}

}  // namespace moldau::metrics

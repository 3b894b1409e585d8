#include "sim/compaction/compaction_workload.h"

#include <fmt/format.h>

#include <algorithm>

namespace moldau::sim {

CompactionWorkload::CompactionWorkload(const ClientWorld& clients, InvariantReport& report,
                                       KeyedTopicOptions topic, bool transactions)
    : clients_(clients), report_(report), topic_(clients_, std::move(topic)), reader_(clients_) {
  producers_.emplace_back(clients_, ledger_, false);
  if (transactions) producers_.emplace_back(clients_, ledger_, true);
}

void CompactionWorkload::start() {
  topic_.create([this] {
    for (KeyedProducer& producer : producers_) producer.start();
  });
}

void CompactionWorkload::violate(const KeyLedger::Fault& fault) {
  if (report_.clean())
    report_.violate(fault.rule, fmt::format("{}-0 on {}: {}", kKeyedTopic, scan_.broker, fault.text));
}

void CompactionWorkload::stop(const RunUntil& run_until) {
  for (KeyedProducer& producer : producers_) producer.stop();
  if (!run_until([this] { return std::ranges::all_of(producers_, &KeyedProducer::stopped); }) &&
      report_.clean())
    report_.violate("liveness", "all has healed, and a producer of the compacted topic does not finish");
}

void CompactionWorkload::check_replica(const RunUntil& run_until, const std::string& broker,
                                       int64_t log_start, int64_t log_end,
                                       const std::function<bool()>& is_moved) {
  // A consumer may read a value and miss its tombstone, if compaction removes both meanwhile. A second scan gets neither.
  std::optional<KeyLedger::Fault> fault;
  for (int scans = 0; scans == 0 || (fault && scans < 2); ++scans) {
    scan_ = {broker, log_start, log_end, log_start};
    if (log_start < log_end) clients_.lane.post([this] { fetch(); });
    const auto has_ended = [&] {
      scan_.is_abandoned |= is_moved();
      return scan_.position >= scan_.log_end;
    };
    // A quota makes the reader slow, so only a wait without progress fails.
    for (int64_t before = -1; before < scan_.position && !has_ended();) {
      before = scan_.position;
      run_until(has_ended);
    }
    if (!has_ended())
      return violate(
          {"hanging transaction", fmt::format("reading stops at offset {} of {}", scan_.position, log_end)});
    if (scan_.is_abandoned) return;
    fault = ledger_.check_table(scan_.table, topic_.had_retention() ? scan_.log_start : 0);
  }
  if (fault) return violate(*fault);
  if (scan_.log_start > 0) clients_.rare.met("keyed: retention removed records");
  if (ledger_.lacks_tombstone(scan_.table, scan_.log_start))
    clients_.rare.met("keyed: a tombstone was removed");
}

void CompactionWorkload::fetch() {
  reader_.send({Destination::Kind::kBroker, scan_.broker},
               read_committed_request(kKeyedTopic, 0, scan_.position, 100'000), 12,
               [this](const protocol::FetchResponse* response) {
                 const int64_t before = scan_.position;
                 if (response && !response->responses.empty())
                   on_fetched(response->responses[0].partitions.at(0));
                 if (scan_.is_abandoned) scan_.position = scan_.log_end;
                 if (scan_.position < scan_.log_end)
                   reader_.pause(scan_.position > before ? 1 : 300, [this] { fetch(); });
               });
}

void CompactionWorkload::on_fetched(const protocol::FetchResponse::PartitionData& fetched) {
  if (static_cast<ErrorCode>(fetched.error_code) ==
      ErrorCode::kOffsetOutOfRange) {  // retention has overtaken the scan
    scan_.table.clear();
    scan_.log_start = ++scan_.position;
  }
  read_committed(fetched, records_, scan_.position, [this](const RecordView& record) {
    std::optional<size_t>& value = scan_.table[std::string(as_text(*record.key))];
    if (!record.value) return value.reset();
    value = std::stoul(std::string(as_text(*record.value)));
    if (const auto fault = ledger_.check_read(*value)) violate(*fault);
  });
}

}  // namespace moldau::sim

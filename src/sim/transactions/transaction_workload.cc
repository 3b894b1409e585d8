#include "sim/transactions/transaction_workload.h"

#include <algorithm>

#include "protocol/messages/offset_fetch.h"
#include "sim/clients/topic_requests.h"

namespace moldau::sim {

TransactionWorkload::TransactionWorkload(const ClientWorld& clients, Options options)
    : clients_(clients), options_(std::move(options)), admin_(clients_) {
  for (int32_t i = 0; i < kTransactionPartitions; ++i) {
    producers_.emplace_back(clients_, ledger_,
                            TransactionalProducerOptions{i, clients_.prng.chance(60),
                                                         options_.clocks_agree && clients_.prng.chance(30)});
    readers_.emplace_back(clients_, i);
  }
}

void TransactionWorkload::create_topic() {
  ensure_topic(admin_, {kTransactionTopic, kTransactionPartitions, options_.replicas, options_.topic_configs},
               [this] {
                 for (TransactionalProducer& producer : producers_) producer.start();
                 for (Reader& reader : readers_) poll(reader);
                 watch_offsets();
               });
}

void TransactionWorkload::poll(Reader& reader) {
  const protocol::FetchRequest request =
      read_committed_request(kTransactionTopic, reader.partition, reader.position,
                             static_cast<int32_t>(clients_.prng.between(100, 2000)));
  reader.client.send({Destination::Kind::kPartition, std::string(kTransactionTopic), reader.partition},
                     request, 12, [this, &reader](const protocol::FetchResponse* response) {
                       if (!response || response->responses.empty() ||
                           response->responses[0].partitions.at(0).error_code != 0)
                         return reader.client.back_off([this, &reader] { poll(reader); });
                       read(reader, response->responses[0].partitions[0]);
                       reader.client.pause(200, [this, &reader] { poll(reader); });
                     });
}

void TransactionWorkload::read(Reader& reader, const protocol::FetchResponse::PartitionData& fetched) {
  read_committed(fetched, records_, reader.position, [&](const RecordView& record) {
    const TransactionNumber transaction{load_be<int32_t>(record.value->data()),
                                        load_be<int32_t>(record.value->data() + 4)};
    if (transaction.number > 0) ledger_.on_read(reader.partition, transaction);
  });
  reader.polls_at_end = reader.position == fetched.high_watermark ? reader.polls_at_end + 1 : 0;
}

// Ends with the stable offsets, once the producers have stopped.
void TransactionWorkload::watch_offsets() {
  const bool is_last = producers_stopped_;
  protocol::OffsetFetchRequest request;
  request.group_id = kTransactionGroup;
  request.require_stable = is_last;
  auto& topic = request.topics.emplace().emplace_back();
  topic.name = kTransactionTopic;
  for (int32_t i = 0; i < kTransactionPartitions; ++i) topic.partition_indexes.push_back(i);
  admin_.send({Destination::Kind::kGroup, std::string(kTransactionGroup)}, request, 7,
              [this, is_last](const protocol::OffsetFetchResponse* response) {
                if (!response || response->error_code != 0 ||
                    std::ranges::any_of(response->topics.at(0).partitions,
                                        [](const auto& p) { return p.error_code != 0; }))
                  return admin_.back_off([this] { watch_offsets(); });
                for (const auto& p : response->topics[0].partitions) {
                  if (is_last) offsets_[p.partition_index] = p.committed_offset;
                  if (p.committed_offset != -1)
                    ledger_.on_offset_fetched({p.partition_index, static_cast<int32_t>(p.committed_offset)});
                }
                if (!is_last) admin_.pause(800, [this] { watch_offsets(); });
              });
}

std::vector<ProgressGoal> TransactionWorkload::progress_goals() const {
  std::vector<ProgressGoal> goals;
  goals.reserve(producers_.size());
  for (const TransactionalProducer& producer : producers_)
    goals.push_back({.client = "a transactional producer",
                     .increase = 2,
                     .count = [&producer] { return producer.committed(); },
                     .needs_broker_links = true});
  return goals;
}

void TransactionWorkload::finish(const RunUntil& run_until) {
  InvariantReport& report = clients_.report;
  const auto await = [&](const std::string& problem, const std::function<bool()>& condition) {
    if (run_until(condition)) return true;
    if (report.clean()) report.violate("hanging transaction", "all has healed, and " + problem);
    return false;
  };
  for (TransactionalProducer& producer : producers_) producer.stop();
  if (!await("a transactional producer makes no progress",
             [this] { return std::ranges::all_of(producers_, &TransactionalProducer::stopped); }))
    return;
  producers_stopped_ = true;
  if (!await("an offset stays pending", [this] { return !offsets_.empty(); })) return;
  // The first response may be on its way already.
  for (Reader& reader : readers_) reader.polls_at_end = 0;
  if (!await("the last stable offset stays below the high watermark", [this] {
        return std::ranges::all_of(readers_, [](const Reader& reader) { return reader.polls_at_end >= 3; });
      }))
    return;
  ledger_.check_end(offsets_);
  for (const auto& [rule, text] : ledger_.faults()) report.violate(rule, text);
}

}  // namespace moldau::sim

// TransactionWorkload: the transactional clients of a simulated cluster. It creates their topic, runs producers and one
// read_committed consumer for each partition, and reports what TransactionLedger finds.
// Owner: one lane of a client node; finish() runs between two events of the world.
#pragma once
#include <array>
#include <list>

#include "protocol/messages/fetch.h"
#include "record/record_reader.h"
#include "sim/clients/workload.h"
#include "sim/transactions/transactional_producer.h"

namespace moldau::sim {

class TransactionWorkload final : public Workload {
 public:
  struct Options {
    int16_t replicas = 3;
    std::map<std::string, std::string> topic_configs;
    // Otherwise a coordinator could take hours to time out a transaction that its predecessor began.
    bool clocks_agree = true;
  };

  TransactionWorkload(const ClientWorld& clients, Options options);

  void start() override { create_topic(); }
  std::vector<ProgressGoal> progress_goals() const override;
  // After all faults have healed. Stops the producers and waits until no transaction is open, then checks the outcome.
  void finish(const RunUntil& run_until) override;

 private:
  struct Reader {
    Reader(const ClientWorld& world, int32_t index) : client(world), partition(index) {}
    RoutingClient client;
    int32_t partition;
    int64_t position = 0;
    int polls_at_end = 0;  // in a row, without an open transaction
  };

  void create_topic();
  void poll(Reader& reader);
  void read(Reader& reader, const protocol::FetchResponse::PartitionData& fetched);
  void watch_offsets();

  const ClientWorld& clients_;
  const Options options_;
  TransactionLedger ledger_;
  RoutingClient admin_;
  std::list<TransactionalProducer> producers_;
  std::list<Reader> readers_;
  RecordReader records_;
  bool producers_stopped_ = false;
  std::map<int32_t, int64_t> offsets_;  // at the end
};

}  // namespace moldau::sim

// KeyedProducer: writes values and tombstones to partition 0, one record at a time. It uses each key a few times and then never
// again, so no later write hides a record that returns. A transactional one aborts some of its transactions.
// Owner: one lane of a client node.
#pragma once
#include "base/transaction.h"
#include "sim/clients/routing_client.h"
#include "sim/history/key_ledger.h"

namespace moldau::sim {

inline constexpr std::string_view kKeyedTopic = "keyed";  // it has one partition

class KeyedProducer {
 public:
  KeyedProducer(const ClientWorld& machine, KeyLedger& ledger, bool transactional,
                std::string_view topic = kKeyedTopic, int64_t first_key = 0);

  void start() { init(); }
  void stop() { stopping_ = true; }  // after the current write or transaction
  bool stopped() const { return stopped_; }
  int64_t committed() const { return committed_; }
  bool is_transactional() const { return transactional_id_.has_value(); }

 private:
  void init();
  void begin();
  void write();
  void send_batch();
  void on_appended(int64_t offset);
  void end_transaction(bool commits);
  void on_committed();
  // Without a response or after a retriable error, runs `again`. Otherwise starts again with a new epoch.
  void recover(std::optional<int16_t> error, std::function<void()> again);

  const ClientWorld& machine_;
  KeyLedger& ledger_;
  const std::string_view topic_;
  const int64_t first_key_;
  std::optional<std::string> transactional_id_;
  Destination coordinator_;
  RoutingClient client_;
  ProducerIdAndEpoch producer_;
  int32_t sequence_ = 0;
  std::string batch_;
  std::vector<size_t> open_writes_;
  int64_t writes_ = 0;
  int64_t committed_ = 0;
  bool stopping_ = false;
  bool stopped_ = false;
};

}  // namespace moldau::sim

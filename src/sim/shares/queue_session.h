// QueueSession: one member's share session with one broker, and the records that it holds there. It accepts, releases, rejects,
// renews or keeps each record at random, and reports all of that to the ledgers.
// Owner: one lane of a client node. It is destroyed only while it has no request in flight.
#pragma once
#include <set>

#include "protocol/messages/share_fetch.h"
#include "record/record_reader.h"
#include "sim/shares/queue_context.h"

namespace moldau::sim {

class QueueSession {
 public:
  using Done = std::function<void()>;

  QueueSession(QueueContext& queue, RoutingClient& client, std::string member, std::string host);

  // One ShareFetch, which adds `partition` to the session and forgets those that are not assigned.
  void fetch(int32_t partition, const std::set<int32_t>& assigned, Done done);
  // One ShareAcknowledge each. The session must be open.
  void acknowledge(Done done);
  void close(Done done);

  bool is_open() const { return epoch_ > 0; }
  bool holds_records() const;

 private:
  struct Held {
    std::optional<size_t> delivery;  // in the ledger; none if the offset has no record
    Instant locked_until;            // at least
    std::optional<AcknowledgeType> sent = {};
  };
  using HeldRecords = std::map<int64_t, Held>;

  std::optional<AcknowledgeType> decide(int64_t offset, const Held& held, bool may_renew);
  template <class Request>
  void add_acknowledgements(Request& request, bool may_renew);
  template <class Request>
  void send(Request request, Done done);
  void on_session_failed(ErrorCode error);
  void on_session_alive();
  // False after an error that calls for new metadata.
  template <class Response>
  bool on_response(const Response& response);
  void on_acknowledged(int32_t partition, ErrorCode error);
  void on_acquired(const protocol::ShareFetchResponse::PartitionData& fetched);
  DeliveryLedger::Exchange exchange(int32_t partition) const;

  QueueContext& queue_;
  RoutingClient& client_;
  const std::string member_;
  const Destination broker_;
  const int16_t version_;
  int32_t epoch_ = 0;
  std::map<int32_t, HeldRecords> partitions_;  // of the session
  std::set<int32_t> failed_partitions_;        // the next fetch forgets them
  Instant sent_;
  Duration lock_duration_{};
  // The end of an earlier session, or a late request of it, may release the member's records at any time.
  bool has_failed_ = false;
  RecordReader records_;
};

}  // namespace moldau::sim

// DeliveryLedger: what a share group did with the records of one partition, and the rules for it (KIP-932, KIP-1191).
//
//   two holders        a record was delivered while a member held its lock, in the same leader epoch
//   redelivery         a record was delivered after its acceptance or rejection was confirmed, or beyond the delivery limit
//   skipped record     the stored state finished a record that was not accepted, rejected, exhausted or deleted
//   lost dead letter   the stored state finished a rejected or exhausted record before its dead letter was committed
//   aborted read       a delivered record is not in the log, as a consumer of the same isolation level reads it
//
// A deposed leader still delivers from its old state, so the first two rules compare leader epochs. Pure.
#pragma once
#include <algorithm>
#include <map>
#include <optional>
#include <vector>

#include "base/share/share_state.h"
#include "base/time.h"
#include "sim/history/ledger_fault.h"

namespace moldau::sim {

// The epochs in which a broker led the partition while it had a request. The default means that they are unknown.
struct LeaderEpochRange {
  int32_t lowest = -1;
  int32_t highest = INT32_MAX;
};

class DeliveryLedger {
 public:
  struct Options {
    int16_t delivery_limit = 5;
    bool dead_letters = false;
  };
  struct Exchange {  // a request and its response
    std::string member;
    Instant sent;
    Instant received;
    LeaderEpochRange epochs;
  };

  explicit DeliveryLedger(Options options) : options_(options) {}

  // ---- members
  // Returns the number of this delivery among those of the record.
  size_t on_delivered(int64_t offset, int16_t delivery_count, const Exchange& fetch);
  // The member's lock and its session lasted until then, and it had not acknowledged the record.
  void on_held(int64_t offset, size_t delivery, Instant until);
  void on_acknowledgement_sent(int64_t offset, AcknowledgeType type);
  // Of an acceptance or a rejection.
  void on_confirmed(int64_t offset, const Exchange& acknowledgement);

  // ---- observers
  // A broker has used up one delivery. The member may never get the response.
  void on_acquired(int64_t offset) { ++records_[offset].acquisitions; }
  void on_read_from_log(int64_t offset) { records_[offset].is_in_log = true; }
  void on_dead_letter(int64_t offset, int16_t delivery_count, int64_t letter_offset);
  // `letters_end` is the high watermark of the dead-letter topic at this moment.
  void on_stored(const ShareState& state, int64_t letters_end);

  // ---- the administrator
  void on_deletion_requested(int64_t below) { exempt_below_ = std::max(exempt_below_, below); }
  // After check_end(). All records from this offset on must finish again.
  void on_reset(int64_t start_offset);

  std::optional<int64_t> first_unfinished() const;
  // After the members have stopped, and the log and the dead letters have been read to their ends.
  void check_end();
  const std::vector<LedgerFault>& faults() const { return faults_; }

 private:
  struct Delivery {
    Exchange fetch;
    std::optional<Instant> held_until = {};
  };
  struct Record {
    bool is_in_log = false;
    std::vector<Delivery> deliveries = {};
    int64_t acquisitions = 0;
    bool accepted = false;  // a member sent that before the record was seen finished
    bool rejected = false;  // likewise
    std::optional<Exchange> confirmation = {};
    std::optional<int64_t> letter_offset = {};
    int16_t letter_delivery_count = 0;
    std::optional<int64_t> letters_end_when_finished = {};
  };

  void check_holders(int64_t offset, const Delivery& changed);
  void check_redelivery(int64_t offset, const Exchange& fetch);
  void check_finished(int64_t offset, const Record& record);
  void add_fault(const char* rule, int64_t offset, const std::string& text);

  Options options_;
  std::map<int64_t, Record> records_;
  int64_t exempt_below_ = 0;  // deleted, or passed over by a reset
  std::vector<LedgerFault> faults_;
};

}  // namespace moldau::sim

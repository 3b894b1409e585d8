// SharesPort: delivery for share groups (KIP-932) from the partitions that this broker leads.
//
// A call may be made on any data lane. `done` runs there, once, possibly inside the call. Calls from one lane reach a partition
// in order, so a ShareFetch calls acknowledge() and then fetch() without waiting in between. The caller checks sessions, ACLs
// and that the partitions exist, lists each partition once, and adds the current leader to errors.
#pragma once
#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "base/share/share_state.h"
#include "io/file_system.h"
#include "io/lane.h"
#include "ports/response_files.h"

namespace moldau::ports {

struct ShareMember {
  std::string group;
  std::string id;
};

struct ShareFetch {
  ShareMember member;
  std::vector<TopicPartition> partitions;  // earlier ones are preferred, so the caller rotates them
  int32_t max_records = 0;                 // over all partitions
  int32_t batch_size = 0;                  // the preferred length of an acquired range
  bool record_limit = false;  // never exceed max_records, not even to complete a batch (KIP-1206)
  int32_t max_bytes = 0;      // over all partitions; one batch is returned even if it is larger
  int32_t min_bytes = 0;
  Duration max_wait{};
  // Once it is true, the fetch acquires nothing and waits no longer. May be null.
  std::shared_ptr<const std::atomic<bool>> client_gone = nullptr;
  std::shared_ptr<ResponseFiles> files = nullptr;  // as in FetchRequest
};

struct ShareFetched {
  TopicPartition partition;
  Status status = {};
  io::FileRange records = {};  // whole batches
  Buffer copy = {};  // if `records` has a length but no file: the records are the first bytes of this
  std::vector<AcquiredRange> acquired = {};
  bool was_passed_over =
      false;  // its next record must be alone in a response, so the next fetch should begin here
};

struct ShareAcknowledgements {
  TopicPartition partition;
  // The caller has checked that they ascend without overlap, and the number and the values of their types.
  std::vector<Acknowledgement> batches;
};

class SharesPort {
 public:
  using FetchDone = std::move_only_function<void(std::vector<ShareFetched>)>;
  using AcknowledgeDone = std::move_only_function<void(std::vector<Status>)>;

  virtual ~SharesPort() = default;

  // `done` gets only the partitions that have records or an error.
  virtual void fetch(io::Lane& from, ShareFetch request, FetchDone done) = 0;
  // `done` gets one result for each part, in order, once the share coordinator has stored it. Renewals are refused here if
  // share.renew.acknowledge.enable is false.
  virtual void acknowledge(io::Lane& from, ShareMember member, std::vector<ShareAcknowledgements> parts,
                           AcknowledgeDone done) = 0;
  // The member's session has ended: releases its records, and ends its fetches.
  virtual void release(io::Lane& from, ShareMember member) = 0;
  // For acquisition_lock_timeout_ms in responses. Call it on `lane`.
  virtual int32_t lock_duration_ms(const io::Lane& lane, std::string_view group) const = 0;
};

}  // namespace moldau::ports

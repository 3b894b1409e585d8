// PartitionReader: serves the fetches and offset lookups of one partition (P2). Owner: the partition's lane.
#pragma once
#include "replication/replica/partition_role.h"
#include "replication/waits/later.h"

namespace moldau {

class PartitionReader {
 public:
  PartitionReader(PartitionLog& owner, PartitionRole& role) : owner_(owner), role_(role) {}

  struct Read {
    ports::FetchOutcome outcome;
    std::shared_ptr<ColdRead> cold;  // run it in the pool, then read again with it
    bool not_here = false;  // Log::is_remote(): the outcome has the offsets, and RemotePart reads the records
  };
  struct ReadLimits {
    int64_t max_bytes;
    bool min_one_message;
    bool first;  // of the fetch: what a follower asks for tells how far it is; what it waited for doesn't
    int64_t max_copied = 0;  // records up to this length may come as FetchOutcome::copy
  };
  Read read(const ports::FetchRequest& request, const ports::FetchPart& part, const ReadLimits& limits,
            const std::shared_ptr<ColdRead>& answered = nullptr);

  // The answer, or nothing if `later` will get it: the search runs in the pool, or the partition is paused.
  std::optional<ports::OffsetAnswer> find_offset(const ports::OffsetQuery& query,
                                                 Later<ports::OffsetAnswer>& later);
  ports::EpochAnswer end_offset_for_epoch(const ports::EpochQuery& query) const;
  ports::ProducersAnswer describe_producers() const;

  ports::RemoteRange remote_range() const;

  // A read that the remote tier has left pending. It is not repeated until the tier says so.
  struct AwaitedRead {
    Offset offset;
    bool read_committed = false;
    Duration max_wait{};
  };
  std::vector<AwaitedRead>& awaited_reads() { return awaited_reads_; }

 private:
  void search_by_time(const ports::OffsetQuery& query, ports::RemoteLogs::SearchDone done);
  Log& log() const { return owner_.log(); }
  Offset readable_end(const ports::FetchRequest& request) const;
  ErrorCode check_reader(const ports::FetchRequest& request, const ports::FetchPart& part) const;
  bool diverges(const ports::FetchPart& part, ports::FetchOutcome& outcome) const;
  bool is_held_back(const ports::FetchRequest& request) const;
  bool is_settled(const ports::FetchRequest& request, const ports::FetchPart& part,
                  const ports::FetchOutcome& outcome) const;
  Read read_for_repair(const ports::FetchRequest& request, const ports::FetchPart& part,
                       const ReadLimits& limits, const std::shared_ptr<ColdRead>& answered);
  void read_log(const ports::FetchRequest& request, const ports::FetchPart& part, const ReadLimits& limits,
                const std::shared_ptr<ColdRead>& answered, Read& read);

  PartitionLog& owner_;
  PartitionHost& host_ = owner_.host();
  PartitionRole& role_;
  std::vector<AwaitedRead> awaited_reads_;
};

}  // namespace moldau

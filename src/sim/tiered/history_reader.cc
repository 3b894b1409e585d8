#include "sim/tiered/history_reader.h"

#include <fmt/format.h>

#include <algorithm>

#include "protocol/messages/list_offsets.h"
#include "record/batch_walk.h"
#include "sim/invariants/allowances.h"

namespace moldau::sim {

void HistoryReader::read(std::deque<Range> ranges) {
  reads_at_random_ = false;
  ranges_ = std::move(ranges);
}

void HistoryReader::pause(int64_t max_ms) {
  client_.pause(max_ms, [this] { next(); });
}

void HistoryReader::next() {
  std::erase_if(ranges_, [this](const Range& range) {
    return range.offset >= range.end || !invariants_.image()->partition(range.id);
  });
  if (reads_at_random_ && (ranges_.empty() || clients_.prng.chance(25))) choose_range();
  if (ranges_.empty() || !prepare(ranges_.front())) return pause(100);
  reads_at_random_&& request_.to_leader&& clients_.prng.chance(20) ? search() : fetch();
}

void HistoryReader::choose_range() {
  const std::vector<TopicPartition> ids = tier_.partitions();
  if (ids.empty()) return;
  const TopicPartition id = ids[clients_.prng.below(ids.size())];
  const int64_t end = invariants_.partitions().at(id).committed_end();
  ranges_ = {{id, clients_.prng.between(0, end), end}};
}

bool HistoryReader::prepare(Range& range) {
  const PartitionRegistration& partition = *invariants_.image()->partition(range.id);
  request_ = {range.id, std::string(invariants_.image()->topic(range.id.topic_id)->name), partition.leader,
              partition.leader_epoch.value};
  if (reads_at_random_ && clients_.prng.chance(20))
    request_.broker = partition.replicas[clients_.prng.below(partition.replicas.size())];
  const auto replica = ledger().replicas().find(request_.broker);
  if (replica == ledger().replicas().end()) return false;
  const ReplicaSight& sight = replica->second;
  request_.offset = range.offset = std::max(range.offset, sight.log_start);
  request_.strikes = ledger().strikes().size();
  request_.to_leader = sight.leads && sight.epoch == request_.leader_epoch;
  request_.is_remote = range.offset < sight.shadow.start();
  request_.committed_only = reads_at_random_ && clients_.prng.chance(60);
  return range.offset < sight.high_watermark;
}

// After an election that lost records, only the leaders since then have the committed batches.
bool HistoryReader::is_comparable() const {
  return invariants_.image()->partition(request_.id) && request_.broker != invariants_.victim() &&
         (!ledger().has_lost_records() ||
          (request_.to_leader && request_.leader_epoch >= ledger().lossy_epoch()));
}

void HistoryReader::violate(std::string_view invariant, const std::string& text) {
  if (!is_comparable()) return;
  clients_.report.violate(invariant, fmt::format("{} at offset {} on broker {}: {}", ledger().name(),
                                                 request_.offset, request_.broker.value, text));
}

void HistoryReader::fetch() {
  const int64_t max_bytes = reads_at_random_ ? clients_.prng.between(1, 4000) : 100'000;
  protocol::FetchRequest request = read_committed_request(request_.topic, request_.id.partition.value,
                                                          request_.offset, static_cast<int32_t>(max_bytes));
  request.isolation_level = request_.committed_only ? 1 : 0;
  request.topics[0].partitions[0].current_leader_epoch = request_.leader_epoch;
  client_.send(request_.destination(), request, 12, [this](const protocol::FetchResponse* response) {
    if (!response || response->responses.empty()) return pause(200);
    const int64_t next_offset = check_fetch(response->responses[0].partitions.at(0));
    for (Range& range : ranges_)
      if (range.id == request_.id && range.offset == request_.offset) range.offset = next_offset;
    pause(reads_at_random_ || next_offset == request_.offset ? 200 : 1);
  });
}

int64_t HistoryReader::check_fetch(const protocol::FetchResponse::PartitionData& fetched) {
  const ErrorCode error = error_in(&fetched);
  if (error == ErrorCode::kNone) return check_batches(fetched);
  if (request_.is_remote) clients_.rare.met("tier fetch: " + std::string(error_name(error)));
  if (error != ErrorCode::kOffsetOutOfRange && !is_retriable(error))
    violate("remote read", std::string(error_name(error)));
  if (error == ErrorCode::kOffsetOutOfRange && request_.to_leader &&
      request_.offset >= tier_.highest_start(request_.id))
    violate("false out of range", fmt::format("the log starts at {}", tier_.highest_start(request_.id)));
  return request_.offset;
}

void HistoryReader::check_visibility(const ShadowBatch& batch, bool is_visible) {
  const bool aborted = ledger().ends_in_abort(batch);
  if (aborted && request_.is_remote) clients_.rare.met("tier: an aborted batch was skipped");
  if (aborted == is_visible)
    violate("aborted read", fmt::format("the batch at {} is {}", batch.base, aborted ? "visible" : "hidden"));
}

// A damaged batch is allowed only if the simulator struck it on this broker after the request was sent.
void HistoryReader::check_damaged_batch(int64_t offset) {
  const auto hits_batch = [&](const PartitionLedger::Strike& strike) {
    return strike.broker == request_.broker && strike.first <= offset && offset <= strike.last;
  };
  if (std::ranges::any_of(std::span(ledger().strikes()).subspan(request_.strikes), hits_batch))
    allow(clients_.rare, Allowance::kHotTail);
  else
    violate("remote read", fmt::format("the batch at {} is damaged", offset));
}

int64_t HistoryReader::check_batches(const protocol::FetchResponse::PartitionData& fetched) {
  std::set<int64_t> visible;
  int64_t end = request_.offset, offset = request_.offset;
  read_committed(fetched, records_, end,
                 [&](const RecordView& record) { visible.insert(record.offset.value); });
  BatchWalk walk(fetched.records ? fetched.records->bytes() : Bytes());
  for (NextBatch next = walk.next(); next.whole(); next = walk.next()) {
    const ShadowBatch batch = shadow_of(next.header());
    const ShadowBatch* expected = ledger().committed_at(std::exchange(offset, batch.last + 1));
    if (!expected && ledger().has_lost_records())
      continue;  // an election has brought back a discarded epoch history
    if (!expected || expected->base != batch.base || expected->epoch != batch.epoch ||
        expected->crc != batch.crc)
      violate("remote read", fmt::format("the batch at {} of epoch {} is not the next committed one",
                                         batch.base, batch.epoch));
    if (request_.committed_only && !batch.control) check_visibility(batch, visible.contains(batch.last));
  }
  if (walk.next().what == BatchFound::kCorrupt) check_damaged_batch(offset);
  if (request_.is_remote && end > request_.offset) clients_.rare.met("tier: a remote fetch");
  return end;
}

void HistoryReader::search() {
  const ShadowBatch* batch = ledger().committed_at(request_.offset);
  if (!batch || batch->control) return fetch();
  protocol::ListOffsetsRequest request;
  request.replica_id = -1;
  request.timeout_ms = 1000;
  request.topics.emplace_back().name = request_.topic;
  request.topics[0].partitions.push_back(
      {request_.id.partition.value, request_.leader_epoch, batch->max_timestamp});
  client_.send(request_.destination(), request, 10,
               [this, timestamp = batch->max_timestamp](const protocol::ListOffsetsResponse* response) {
                 const auto* result = response ? &response->topics.at(0).partitions.at(0) : nullptr;
                 if (error_in(result) == ErrorCode::kNone) check_search(timestamp, result->offset);
                 pause(200);
               });
}

void HistoryReader::check_search(WallMs timestamp, int64_t found) {
  if (request_.is_remote) clients_.rare.met("tier: a remote search");
  const int64_t start = tier_.highest_start(request_.id), end = found < 0 ? request_.offset + 1 : found;
  for (const auto& [batch, in_epoch] : ledger().committed()) {
    const bool is_found = batch.base <= found && found <= batch.last;
    const bool is_passed = !batch.control && batch.base >= start && batch.base < end;
    if (batch.max_timestamp < timestamp ? is_found : is_passed)
      return violate("remote search", fmt::format("time {} gave offset {}, and the batch at {} has time {}",
                                                  timestamp, found, batch.base, batch.max_timestamp));
  }
}

}  // namespace moldau::sim

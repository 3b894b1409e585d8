// Arbitrary bytes as a source's responses, with the checksums of their batches made valid. What is admitted must fit the log.
#include "base/assert.h"
#include "base/reader.h"
#include "mirror/continuity.h"
#include "mirror/source_view.h"
#include "protocol/codec.h"
#include "protocol/messages/metadata.h"
#include "record/batch_walk.h"

namespace {

using namespace moldau;
using namespace moldau::mirror;

void take_metadata(Bytes bytes) {
  protocol::Decoder in(bytes);
  protocol::MetadataResponse response;
  if (!protocol::decode(in, 12, response)) return;
  const SourceView view = SourceView::of(response).value_or(SourceView());
  for (const auto& [name, topic] : view.topics)
    for (const SourceLeader& leader : topic.partitions)
      ASSERT(leader.broker == kNoBroker || view.brokers.contains(leader.broker));
}

Buffer with_checksums(Bytes bytes) {
  Buffer records = Buffer::copy_of(bytes);
  BatchWalk walk(records, CrcCheck::kTrust);
  for (NextBatch next = walk.next(); next.what == BatchFound::kBatch; next = walk.next())
    store_be<uint32_t>(records.data() + walk.position() - next.size + kMagicOffset + 1,
                       batch_crc(next.bytes));
  return records;
}

void take_records(const SourceLog& source, Offset end, const Buffer& records) {
  const LocalLog local{.committed = end, .end = end};
  const auto batches = read_source_batches(records, source, end, LeaderEpoch(7));
  Continuity continuity(Synced{});
  if (!batches || !continuity.on_fetched(local, source, *batches)) return;
  if (!batches->overlap.empty() && !batches->fresh.empty())
    (void)continuity.on_compared(local, compare_batches(next_batch(batches->fresh).bytes, batches->overlap));
  const auto admitted = continuity.admit(local, *batches, LeaderEpoch(7), 0);
  ASSERT(admitted && continuity.lag(local).value_or(0) >= 0);
  BatchWalk walk(admitted->batches);
  for (NextBatch next = walk.next(); next.what != BatchFound::kEnd; next = walk.next()) {
    ASSERT(next.what == BatchFound::kBatch && next.header().leader_epoch() == LeaderEpoch(7));
    ASSERT(next.header().base_offset() >= end && next.last_offset() < source.end);
    end = next.last_offset() + 1;
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const Bytes bytes(data, size);
  take_metadata(bytes);
  Reader in(bytes);
  const SourceLog source{Offset(in.i64()), Offset(in.i64())};
  const Offset end(static_cast<uint8_t>(in.i8()));
  if (in.ok()) take_records(source, end, with_checksums(bytes.last(in.remaining())));
  return 0;
}

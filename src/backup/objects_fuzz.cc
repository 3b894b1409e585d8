// Arbitrary bytes as each object of a backup, with and without a valid frame. What is accepted must be safe to walk.
#include "backup/chain.h"
#include "backup/coordinator_logs.h"
#include "backup/objects.h"
#include "base/assert.h"
#include "protocol/frame.h"

namespace {

using namespace moldau;
using namespace moldau::backup;

void walk(const Result<Decoded<Index>>& index) {
  if (!index) return;
  for (const auto& partition : index->message.partitions)
    for (const auto& chunk : partition.chunks)
      ASSERT(!index->message.objects.at(static_cast<size_t>(chunk.object)).empty() &&
             chunk.to - chunk.from >= 0);
}

void walk(const Result<Decoded<Point>>& point) {
  if (!point) return;
  for (const auto& group : point->message.groups) {
    for (const auto& position : group.positions) {
      const auto& topic = point->message.topics.at(static_cast<size_t>(position.topic));
      const Chain chain = chain_of(topic.partitions.at(static_cast<size_t>(position.partition_index)).chain);
      ASSERT(chain.successor(0, chain.end + 1).end > chain.start);
    }
  }
}

// The checksum would stop all mutations.
template <class Message>
void walk_framed(Bytes bytes, Result<Decoded<Message>> (*decode)(Bytes)) {
  walk(decode(bytes));
  protocol::Decoder in(bytes);
  Message message;
  if (protocol::decode_framed(in, message)) walk(decode(as_bytes(encode_object(message))));
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const Bytes bytes(data, size);
  walk_framed(bytes, decode_index);
  walk_framed(bytes, decode_point);
  (void)time_of_point_key(as_text(bytes));
  (void)number_of_key(as_text(bytes));
  RecordReader reader(RecordLimits::stored());
  (void)CommitLog().add(bytes, reader);
  GroupLog groups;
  groups.add(bytes);
  (void)groups.replay_to(Offset(INT64_MAX), reader);
  return 0;
}

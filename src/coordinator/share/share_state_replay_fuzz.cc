// Arbitrary bytes as records of __share_group_state. New snapshots of the resulting states must replay to the same states.
#include <algorithm>

#include "base/assert.h"
#include "base/reader.h"
#include "coordinator/share/state_shard.h"

// Each record: a byte that chooses the type and the key, a byte with the value's length, and the value.
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace moldau;
  using namespace moldau::share_state;
  Reader in({data, size});
  StateShard shard(2), copy(2);
  while (in.remaining() >= 2) {
    const uint8_t choice = in.u8();
    const size_t length = in.u8();
    const Bytes value = in.bytes(std::min(length, in.remaining()));
    const CoordinatorRecord valid = encode_state_record(
        {static_cast<StateRecord::Type>(choice % 2), {"g", {Uuid{}, PartitionId(choice % 3)}}});
    (void)shard.replay(choice > 240 ? value : as_bytes(valid.key),
                       value.empty() ? std::nullopt : std::optional(value), shard.end());
  }
  for (const CoordinatorRecord& record : shard.plan_cold_snapshots(shard.end(), shard.entries().size(), 0))
    ASSERT(copy.replay(as_bytes(record.key), record.value_bytes(), copy.end()),
           "a planned record can be replayed");
  for (const auto& [key, entry] : shard.entries()) {
    const auto repeated = copy.plan(ShareStateAction::kWrite, key, entry.state, {});
    if (repeated)
      (void)copy.replay(as_bytes(repeated->record->key), repeated->record->value_bytes(), copy.end());
    ASSERT(copy.entries().at(key).state == entry.state, "PrefixIsRedundant");
  }
  return 0;
}

// Arbitrary bytes as records of __consumer_offsets: replay takes or refuses them, and whatever groups come out of it can be
// joined, expired and written down again.
#include "base/assert.h"
#include "base/reader.h"
#include "coordinator/group/group_shard.h"
#include "coordinator/group/share/share_kind.h"

namespace {

using namespace moldau;

void check(const GroupShard& shard) {
  for (const auto& [id, any] : shard.groups().all()) {
    const auto* group = dynamic_cast<const ClassicGroup*>(any.get());
    if (!group) continue;
    std::map<std::string, std::string, std::less<>> assignment;
    for (const auto& [member, m] : group->members()) assignment.emplace(member, m.assignment);
    const GroupRecord record = group_record(id, group->to_record(assignment));
    GroupShard again({});
    ASSERT(again.replay(as_bytes(record.key), as_bytes(*record.value), Offset(0)),
           "what is written can be read");
    ASSERT(again.groups().find<ClassicGroup>(id), "under its name");
    const ClassicGroup& other = *again.groups().find<ClassicGroup>(id);
    ASSERT(other.size() == group->size() && other.leader() == group->leader(), "and is the same");
  }
}

void use_share_groups(GroupShard& shard, share_group::ShareKind& kind, Moment now) {
  for (const auto& listed = shard.list({}, {"share"}); const auto& group : listed.response) {
    const auto joined =
        kind.heartbeat({group.group_id, "m", 0, std::nullopt, std::vector<std::string_view>{"t"}}, {}, now);
    ASSERT(joined, "a share group that is not full can be joined");
    for (const GroupRecord& r : joined->effects.records)
      ASSERT(shard.replay(as_bytes(r.key), r.value_bytes(), Offset(100)), "a join can be replayed");
    Arena arena;
    ASSERT(!kind.describe(group.group_id, arena).members.empty(), "and adds its member");
  }
}

}  // namespace

// Records as uint8 kind, uint16 length and key, uint16 length and value.
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  Reader in({data, size});
  GroupShard shard({});
  auto& shares = shard.add_kind<share_group::ShareKind>(share_group::Options());
  for (int64_t offset = 0; in.remaining() > 3 && offset < 100; ++offset) {
    const uint8_t kind = in.u8();
    const Bytes key = in.bytes(std::min<size_t>(in.u16(), in.remaining()));
    std::optional<Bytes> value;
    if (kind & 1 && in.remaining() > 2) value = in.bytes(std::min<size_t>(in.u16(), in.remaining()));
    const ProducerId producer = kind & 2 ? ProducerId(kind >> 4) : kNoProducerId;
    if (kind & 4) shard.replay_end_transaction(ProducerId(kind >> 4), kind & 8);
    (void)shard.replay(key, value, Offset(offset), producer);
  }
  check(shard);
  Moment now{Instant(std::chrono::hours(1)), 1'000'000'000};
  (void)shard.loaded(now);
  use_share_groups(shard, shares, now);
  for (int i = 0; i < 200 && shard.next_deadline(); ++i) {
    now.now = std::max(now.now, *shard.next_deadline());
    now.wall_ms += 60'000;
    const Effects effects = shard.expire(now);
    for (const GroupRecord& r : effects.records) {
      if (effects.replay)
        ASSERT(shard.replay(as_bytes(r.key), r.value_bytes(), Offset(1000 + i)),
               "what was planned can be replayed");
    }
  }
  return 0;
}

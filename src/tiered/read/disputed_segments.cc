#include "tiered/read/disputed_segments.h"

#include <algorithm>

#include "tiered/read/index_summary.h"
#include "tiered/read/remote_view.h"

namespace moldau::tiered {

void DisputedSegments::examine(const NamedPartition& partition, EpochHistory epoch_history, Offset from) {
  const SegmentTable table = catalog_.table(partition.id).value_or(SegmentTable());
  const Offset hole = table.covered_until(epoch_history, from);
  const std::optional<Offset> resumes = table.first_covered(epoch_history, hole);
  const RemoteSegment* next = resumes ? table.find(epoch_history, *resumes) : nullptr;
  if (!next || !epoch_in_history(epoch_history, hole)) return;
  const EpochHistory later(
      std::prev(std::ranges::upper_bound(epoch_history, *resumes, {}, &EpochEntry::start)),
      epoch_history.end());
  const auto common =
      std::ranges::find_first_of(next->epochs, later, {}, &EpochEntry::epoch, &EpochEntry::epoch);
  if (common == next->epochs.end() || !examined_.insert(next->id).second) return;
  const SharedSegment witness = std::make_shared<NamedSegment>(NamedSegment{partition, *next});
  objects_.get_indexes(witness, [this, witness, hole, epoch = common->epoch](
                                    const Result<SegmentObjects::Indexes>& got, io::Task release) {
    const auto state = got ? read_restart_state(witness->segment, got->manifest, as_bytes(got->object))
                           : std::unexpected(got.error());
    if (!state || !catalog_.table(witness->partition.id) ||
        settle(*witness, epoch_history_of(state->epochs), hole, epoch))
      forget(witness->segment.id);
    release();
  });
}

bool DisputedSegments::settle(const NamedSegment& witness, EpochHistory uploaders, Offset from,
                              LeaderEpoch common) {
  const SegmentTable table = *catalog_.table(witness.partition.id);
  bool confirmed = false;
  while (from < witness.segment.start_offset) {
    const RemoteSegment* segment = table.find(uploaders, from);
    if (!segment) break;
    from = segment->agrees_until(uploaders, from);
    if (segment->epochs.back().epoch >= common ||
        !segment->is_within(uploaders, witness.segment.next_offset()))
      continue;
    catalog_.add_later_epoch(witness.partition, *segment, common);
    confirmed = true;
  }
  return confirmed;
}

}  // namespace moldau::tiered

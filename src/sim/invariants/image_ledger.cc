#include "sim/invariants/image_ledger.h"

#include <fmt/format.h>

#include "sim/invariants/rare_events.h"

namespace moldau::sim {

bool ImageLedger::look(int node, uint64_t incarnation, const MetadataFollower& follower) {
  const ImageReplay& replay = follower.replay();
  Seen& seen = seen_[node];
  const ClusterImage& image = replay.image();
  if (seen.incarnation == incarnation && seen.offset == image.offset()) return false;
  if (image.offset().value < 0 || !replay.is_whole()) return false;
  if (seen.incarnation == incarnation && image.offset() < seen.offset)
    report_.violate("I9", fmt::format("node {}: its image falls from offset {} to {}", node,
                                      seen.offset.value, image.offset().value));
  const bool is_first = seen.incarnation != incarnation;
  seen = {incarnation, image.offset()};
  const bool is_newest = image.offset() > newest_offset();
  const auto [at, is_new] = images_.try_emplace(image.offset(), image);
  if (!is_new && is_first) rare_.met("a node began with an image that another had");
  if (!is_new && (!at->second.same_content(image) || at->second.epoch() != image.epoch()))
    report_.violate("I9", fmt::format("node {}: its image at offset {} isn't what another node has there",
                                      node, image.offset().value));
  return is_newest;
}

}  // namespace moldau::sim

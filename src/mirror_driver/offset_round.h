// The round that copies the committed offsets of the groups that this broker coordinates.
#pragma once
#include "mirror_driver/source_poll.h"

namespace moldau::mirror {

std::unique_ptr<PollRound> make_offset_round(const PollContext& context);

}  // namespace moldau::mirror

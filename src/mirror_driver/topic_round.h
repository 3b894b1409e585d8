// The round that reports the source's new topics, partitions and configurations.
// The two unfenced brokers with the lowest ids run it, so that one bad link or file holds nothing up.
#pragma once
#include "mirror_driver/source_poll.h"

namespace moldau::mirror {

std::unique_ptr<PollRound> make_topic_round(const PollContext& context);

}  // namespace moldau::mirror

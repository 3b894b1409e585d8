// Whether a new replica still grows, judged by the sizes in its broker's heartbeats.
#pragma once
#include "controller/healing/pass.h"

namespace moldau::healing {

// Call it in every pass. False if the replica's size is unknown.
bool is_stuck(Pass& pass, const TopicPartition& which, BrokerId target);

}  // namespace moldau::healing

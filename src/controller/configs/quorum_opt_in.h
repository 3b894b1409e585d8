// Where and when quorum.acks.opt.in may be set (docs/features/quorum-acks.md).
#pragma once
#include "controller/configs/topic_configs.h"
#include "controller/state/controller_view.h"
#include "metadata/quorum_opt_in.h"

namespace moldau {

// INVALID_CONFIG if `configs` set the key for one broker, on an internal topic, or while a registered node does not know it.
Status validate_quorum_opt_in(const ControllerView& view, ConfigResourceView resource,
                              const TopicConfigs& configs);

}  // namespace moldau

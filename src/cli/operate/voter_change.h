// Chooses the member that `moldau quorum add` or `remove` means, and refuses changes that would stall the quorum. Pure.
#pragma once
#include <optional>

#include "admin/health/quorum_view.h"
#include "base/result.h"

namespace moldau::cli {

// Both return the member's directory id. `directory_id` is the one that the user gave, if any.
Result<Uuid> choose_new_voter(const health::QuorumView& view, int32_t id,
                              const std::optional<Uuid>& directory_id);
Result<Uuid> choose_leaving_voter(const health::QuorumView& view, int32_t id,
                                  const std::optional<Uuid>& directory_id);

}  // namespace moldau::cli

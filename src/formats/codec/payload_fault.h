// PayloadFault: why a check has failed. The field's path is put together as the check returns, so valid payloads pay nothing for it.
#pragma once
#include <string>
#include <string_view>

#include "formats/codec/codec.h"

namespace moldau::registry {

inline constexpr size_t kMaxCheckedDepth = 4 * kMaxValueDepth;
inline constexpr size_t kCheckedBytesPerUnit = 16;  // of a string
inline constexpr std::string_view kTooMuchWork = "the value takes too much work with this schema";

// Its methods return false, which the check passes on.
class PayloadFault {
 public:
  [[gnu::cold]] bool set(std::string_view why);
  [[gnu::cold]] bool set_limit(const WorkBudget& work);  // of the work, or else of the depth
  [[gnu::cold]] bool in_field(std::string_view name);
  [[gnu::cold]] bool at_index(size_t index);

  std::unexpected<Error> error() const;

 private:
  std::string why_, path_;
};

}  // namespace moldau::registry

#include "formats/codec/payload_fault.h"

#include <fmt/format.h>

#include "base/quote.h"

namespace moldau::registry {
namespace {

constexpr size_t kMaxFaultPathBytes = 200;

}  // namespace

bool PayloadFault::set(std::string_view why) {
  why_ = why;
  return false;
}

bool PayloadFault::set_limit(const WorkBudget& work) {
  return set(work.left() < 0 ? std::string(kTooMuchWork)
                             : fmt::format("nested more than {} levels deep", kMaxCheckedDepth));
}

bool PayloadFault::in_field(std::string_view name) {
  path_ =
      fmt::format("{}{}{}", name.substr(0, kMaxFaultPathBytes),
                  path_.empty() || path_.starts_with('[') ? "" : ".", path_.substr(0, kMaxFaultPathBytes));
  return false;
}

bool PayloadFault::at_index(size_t index) {
  return in_field(fmt::format("[{}]", index));
}

std::unexpected<Error> PayloadFault::error() const {
  return invalid_request(path_.empty() ? why_
                                       : fmt::format("field {}: {}", quote(path_, kMaxFaultPathBytes), why_));
}

}  // namespace moldau::registry

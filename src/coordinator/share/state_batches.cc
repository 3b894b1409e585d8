#include "coordinator/share/state_batches.h"

#include <algorithm>
#include <limits>
#include <utility>

namespace moldau::share_state {
namespace {

using BatchSpan = std::span<const StateBatch>;

// No record has it, so the offset after any range can be represented.
constexpr Offset kEndOfOffsets{std::numeric_limits<int64_t>::max()};

std::pair<int16_t, DeliveryState> precedence(const StateBatch& batch) {
  return {batch.delivery_count, batch.state};
}

// Each input ascends without overlap. Linear time.
std::vector<StateBatch> overlay(BatchSpan a, BatchSpan b, Offset next) {
  std::vector<StateBatch> out;
  const auto first_of = [&next](BatchSpan& rest) {
    while (!rest.empty() && rest.front().last < std::max(next, rest.front().first)) rest = rest.subspan(1);
    return rest.empty() ? kEndOfOffsets : std::max(next, rest.front().first);
  };
  for (;;) {
    const Offset in_a = first_of(a), in_b = first_of(b);
    const Offset first = std::min(in_a, in_b);
    if (first == kEndOfOffsets) return out;
    const bool from_a = in_a == in_b ? precedence(a.front()) >= precedence(b.front()) : in_a < in_b;
    StateBatch piece = from_a ? a.front() : b.front();
    piece.first = first;
    piece.last = std::min({in_a == first ? a.front().last : in_a - int64_t{1},
                           in_b == first ? b.front().last : in_b - int64_t{1}, kEndOfOffsets - int64_t{1}});
    if (!out.empty() && first == next && precedence(out.back()) == precedence(piece))
      out.back().last = piece.last;
    else
      out.push_back(piece);
    next = piece.last + int64_t{1};
  }
}

bool is_ascending(BatchSpan batches) {
  return std::ranges::adjacent_find(batches, [](const StateBatch& a, const StateBatch& b) {
           return b.first <= std::max(a.first, a.last);
         }) == batches.end();
}

std::vector<StateBatch> combine_halves(BatchSpan batches, Offset start) {
  return combine_batches(batches.first(batches.size() / 2), batches.subspan(batches.size() / 2), start);
}

}  // namespace

std::vector<StateBatch> combine_batches(BatchSpan stored, BatchSpan added, Offset start) {
  if (!is_ascending(stored)) return combine_batches(combine_halves(stored, start), added, start);
  if (!is_ascending(added)) return combine_batches(stored, combine_halves(added, start), start);
  return overlay(stored, added, std::max(start, Offset(0)));
}

}  // namespace moldau::share_state

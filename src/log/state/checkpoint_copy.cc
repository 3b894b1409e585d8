#include "log/state/checkpoint_copy.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <numeric>

#include "base/crc32c.h"

namespace moldau {

std::string format_checkpoint_copy(std::string checkpoint_text) {
  checkpoint_text += fmt::format("crc32c {:08x}\n", crc32c(as_bytes(checkpoint_text)));
  return checkpoint_text;
}

std::optional<OffsetCheckpoint> correct_by_copy(std::string_view text, std::string_view copy) {
  const std::string_view written = copy.substr(0, copy.rfind("crc32c "));
  if (written == text || format_checkpoint_copy(std::string(written)) != copy) return std::nullopt;
  const Result<OffsetCheckpoint> confirmed = parse_offset_checkpoint(written),
                                 found = parse_offset_checkpoint(text);
  if (!confirmed) return std::nullopt;
  const bool differs_in_one_byte =
      text.size() == written.size() &&
      std::inner_product(text.begin(), text.end(), written.begin(), 0, std::plus(), std::not_equal_to()) == 1;
  if (!found || text.empty() || differs_in_one_byte) return *confirmed;
  OffsetCheckpoint limited;
  for (const auto& [name, offset] : *found)
    if (const auto other = confirmed->find(name); other != confirmed->end())
      limited.emplace_hint(limited.end(), name, std::min(offset, other->second));
  return limited;
}

}  // namespace moldau

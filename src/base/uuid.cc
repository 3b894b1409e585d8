#include "base/uuid.h"

#include <absl/strings/escaping.h>

#include <array>

#include "base/endian.h"

namespace moldau {

std::string Uuid::text() const {
  std::array<uint8_t, 16> bytes{};
  store_be(bytes.data(), high);
  store_be(bytes.data() + 8, low);
  return absl::WebSafeBase64Escape({reinterpret_cast<const char*>(bytes.data()), bytes.size()});
}

std::optional<Uuid> Uuid::parse(std::string_view text) {
  constexpr size_t kTextLength = 22;
  if (text.size() == kTextLength + 2 && text.ends_with("==")) text.remove_suffix(2);
  // The last digit's low 4 bits are beyond the 16th byte; Kafka ignores them, and so its cluster ids may
  // carry some.
  std::string decoded;
  if (text.size() != kTextLength || !absl::WebSafeBase64Unescape({text.data(), text.size()}, &decoded) ||
      decoded.size() != 16)
    return std::nullopt;
  const auto* bytes = reinterpret_cast<const uint8_t*>(decoded.data());
  return Uuid{load_be<uint64_t>(bytes), load_be<uint64_t>(bytes + 8)};
}

std::optional<Uuid> Uuid::from_random_bits(uint64_t high, uint64_t low) {
  Uuid id{(high & ~0xf000ull) | 0x4000ull, (low & ~(3ull << 62)) | (2ull << 62)};
  if (id.is_reserved() || id.text().front() == '-') return std::nullopt;
  return id;
}

}  // namespace moldau

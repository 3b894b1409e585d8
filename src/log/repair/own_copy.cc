#include "log/repair/own_copy.h"

#include "log/state/segment_names.h"

namespace moldau {

std::function<std::string()> prepare_own_copy(const Log& log, const DamagedRange& range) {
  constexpr int64_t kMaxBytes = 32 << 20;
  const int64_t size = range.end_byte - range.begin_byte;
  if (range.reason != kWrongLeaderEpoch || size > kMaxBytes) return nullptr;
  const auto& files = log.parts().files;
  return [&disk = files.disk(), path = files.path(range.segment, kLogSuffix), from = range.begin_byte, size] {
    std::string bytes(static_cast<size_t>(size), '\0');
    const auto file = disk.open(path, io::OpenMode::kRead);
    const MutableBytes into(reinterpret_cast<uint8_t*>(bytes.data()), bytes.size());
    bytes.resize(file ? (*file)->read_at(from, into).value_or(0) : 0);
    return bytes;
  };
}

}  // namespace moldau

#include "replication/scrub/scrub_position.h"

#include <fmt/format.h>

#include <sstream>

#include "base/crc32c.h"

namespace moldau {

std::string ScrubPosition::format() const {
  const std::string fields =
      fmt::format("0 {:20} {:20} {:d} {} {:11} {:20}", started_ms, completed_ms, running,
                  partition.topic_id.text(), partition.partition.value, offset.value);
  return fmt::format("{} {:08x}\n", fields, crc32c(as_bytes(fields)));
}

std::optional<ScrubPosition> ScrubPosition::parse(std::string_view text) {
  std::istringstream in{std::string(text)};
  ScrubPosition position;
  std::string version, topic_id;
  in >> version >> position.started_ms >> position.completed_ms >> position.running >> topic_id >>
      position.partition.partition.value >> position.offset.value;
  position.partition.topic_id = Uuid::parse(topic_id).value_or(Uuid());
  // This also compares the version and the checksum.
  return text.starts_with(position.format()) ? std::optional(position) : std::nullopt;
}

}  // namespace moldau

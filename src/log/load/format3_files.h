// The side files that release 0.3 keeps in a log's directory. The manifest replaces them. Blocking.
#pragma once
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "log/damage/log_damage.h"
#include "log/parts/log_files.h"

namespace moldau {

struct Format3Files {
  std::vector<std::string> names;  // to be removed once the manifest is written
  std::optional<std::vector<DamageRow>> damage;
  std::optional<Offset> truncating_to;  // bad bytes from there on are no damage
  Offset deleted_below{0};              // by retention
};

// Also gives an interrupted restart its epochs and producers, if it had already replaced the segments. It updates `names`.
io::IoResult<Format3Files> read_format3_files(const LogFiles& files, std::set<std::string>& names);

}  // namespace moldau

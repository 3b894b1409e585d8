// Which of a node's files may use the last space of a disk.
#pragma once
#include <string_view>

#include "io/reserve/reserving_file_system.h"

namespace moldau::server {

// `path` is relative to one of log.dirs, or to metadata.log.dir.
io::WriteRule write_rule_of(std::string_view path);

}  // namespace moldau::server

// The end of a log directory's logs at a clean stop.
#pragma once
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "log/log.h"

namespace moldau {

// Blocking. Does what Log::close does, with shared syncs, and destroys the logs. If some fail, it closes the others and returns the
// first error. `on_closed` gets the number of logs that have ended since its last call.
Status close_logs(io::FileSystem& files, const std::string& root, std::vector<std::unique_ptr<Log>> logs,
                  const std::function<void(size_t)>& on_closed);

}  // namespace moldau

// The file in /dev/shm that outlasts a killed node (docs/internals/trusted-logs.md).
#pragma once
#include <string>

namespace moldau::io {

// For a log directory that is about to be deleted.
void remove_kept_file(const std::string& directory);

}  // namespace moldau::io

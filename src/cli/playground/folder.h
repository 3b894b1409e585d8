// The playground's folder:
//   playground.lock   marks the folder as a playground's; locked while one runs
//   control.sock      see control.h
//   configured        exists once the cluster's defaults are set
//   faults            see fault_file.h
//   logins/           see logins.h
//   node-N/           server.properties, log, data/
#pragma once
#include <string>

#include "cli/playground/layout.h"
#include "io/posix/descriptor.h"

namespace moldau::cli::playground {

// Names the folder of a test run to the actions of `moldau playground`.
inline constexpr const char* kRunFolderVariable = "MOLDAU_RUN_DIR";

// `given` as an absolute path. If it is empty, a folder in the user's state directory, the same from every terminal.
Result<std::string> resolve_folder(const std::string& given);

// Creates the folder and returns its lock. Refuses a folder that another playground uses, or that holds other files.
Result<io::Descriptor> lock_folder(const std::string& folder);
// Writes the nodes' configuration, which ends with `properties`. `fresh`: deletes their data and logs first.
Status prepare_nodes(const std::string& folder, const Ports& ports, const std::string& properties,
                     bool fresh);

std::string node_folder(const std::string& folder, int node);
std::string node_log(const std::string& folder, int node);
std::string last_line_of(const std::string& path);

Status write_file(const std::string& path, const std::string& text);
Status prepare_directory(const std::string& path, bool fresh);  // `fresh`: empties it

bool is_configured(const std::string& folder);
Status mark_configured(const std::string& folder);

}  // namespace moldau::cli::playground

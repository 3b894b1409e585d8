// Keeps a node from starting empty while its data is on a disk that is not mounted, or below another working directory.
//
// An empty directory cannot tell, so each start leaves notes in the user's state directory.
#pragma once
#include <string>

#include "server/options/node_options.h"

namespace moldau::cmd {

// `file` is the node's properties file, or empty. The error says where the data was, and how to go on without it.
Status check_data_is_in_place(const server::NodeOptions& options, const std::string& file);

// Call it once the directory exists. Without a writable state directory, it notes nothing.
void note_place_of_data(const server::NodeOptions& options, const std::string& file);

}  // namespace moldau::cmd

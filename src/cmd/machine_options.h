// The part of a node's options that depends on the machine: its host name, and which paths name the same directory.
#pragma once
#include <filesystem>
#include <string>

#include "server/options/node_options.h"

namespace moldau::cmd {

// Absolute, without symbolic links and without a slash at the end. The directory need not exist.
std::filesystem::path resolved_directory(const std::string& directory);

// Gives every advertised listener a host. This may query a name server.
void fill_advertised_hosts(server::NodeOptions& options);

// Gives every directory one spelling. Refuses directories that overlap.
Status adapt_to_machine(server::NodeOptions& options);

// Log directories have records and credentials, so the process creates nothing that other accounts can read.
void hide_new_files_from_others();

}  // namespace moldau::cmd

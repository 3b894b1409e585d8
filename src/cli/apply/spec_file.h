// The file of `moldau apply` and `moldau export`. Its keys are the options of the other commands. No I/O.
#pragma once
#include "cli/apply/cluster_spec.h"

namespace moldau::cli {

// Adds an error, with its line, for each entry that is wrong.
ClusterSpec parse_spec(std::string_view bytes, std::vector<Error>& errors);
// The same for one of several files. Its path, `file`, outlives the spec.
void add_spec_file(std::string_view bytes, std::string_view file, ClusterSpec& spec,
                   std::vector<Error>& errors);
// Adds a warning for each thing that the file cannot hold.
Result<std::string> format_spec(const ClusterSpec& spec, Format format, std::vector<std::string>& warnings);

}  // namespace moldau::cli

// The file in the playground's folder that holds its FaultTable. Each process maps it until it ends.
#pragma once
#include <string>

#include "base/result.h"
#include "ports/fault_table.h"

namespace moldau::cli::playground {

// The hidden option of `moldau start` that names the folder.
inline constexpr const char* kFaultsOption = "--faults-of";

// Without rules, for the children of this process.
Status create_fault_file(const std::string& folder);
Result<ports::FaultTable*> map_fault_file(const std::string& folder);
// For a node. Fails unless its parent has created the file.
Result<ports::FaultTable*> map_parents_fault_file(const std::string& folder);
// Returns the rule's id: its index plus 1.
Result<size_t> add_fault_rule(const std::string& folder, const ports::FaultRule& rule);

}  // namespace moldau::cli::playground

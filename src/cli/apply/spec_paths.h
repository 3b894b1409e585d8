// The files that the arguments of `moldau apply` stand for.
#pragma once
#include <string>
#include <vector>

#include "base/result.h"

namespace moldau::cli {

// A directory stands for the .yaml and .yml files below it, except hidden ones. Each file occurs once.
Result<std::vector<std::string>> list_spec_files(const std::vector<std::string>& arguments);

}  // namespace moldau::cli

// What `moldau storage version-mapping` and `moldau storage feature-dependencies` print, line by line: which levels a release
// stands for, and what a level needs. As kafka-storage, of the features that this release supports.
#pragma once
#include <span>
#include <string>
#include <vector>

#include "base/result.h"

namespace moldau::server {

// `release`: the name of a level of metadata.version, or of the release that it came with. INVALID_CONFIG: it isn't known.
Result<std::vector<std::string>> version_mapping(const std::string& release);
// Of NAME=LEVEL, one after the other. INVALID_CONFIG: it isn't of that form, or not supported.
Result<std::vector<std::string>> feature_dependencies(std::span<const std::string> features);

}  // namespace moldau::server

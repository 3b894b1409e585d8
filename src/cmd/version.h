// The release's version; CMakeLists.txt has it.
#pragma once
#include <string_view>

namespace moldau::cmd {

inline constexpr std::string_view kVersion = MOLDAU_VERSION;

// The commit of this build, with "-modified" if tracked files differed from it; or "unknown". cmake/version.cmake defines it.
const char* source_commit();

}  // namespace moldau::cmd

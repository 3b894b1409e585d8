// Numbers of bytes for people.
#pragma once
#include <cstdint>
#include <string>

namespace moldau {

// 512 B, 7.9 MiB, 1.5 TiB.
std::string size_text(int64_t bytes);

}  // namespace moldau

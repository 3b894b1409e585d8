// Arena: keeps strings alive for views that point to them, such as those of a protocol message that is being put
// together. Move it along with the message.
#pragma once
#include <forward_list>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"

namespace moldau {

class Arena {
 public:
  Arena() = default;
  Arena(Arena&&) = default;  // a copy would leave its views behind
  Arena& operator=(Arena&&) = default;

  std::string_view keep(std::string text) { return texts_.emplace_front(std::move(text)); }
  Bytes keep_bytes(std::string bytes) { return as_bytes(texts_.emplace_front(std::move(bytes))); }

 private:
  std::forward_list<std::string> texts_;  // elements never move, and an empty list allocates nothing
};

}  // namespace moldau

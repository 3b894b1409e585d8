// One line of the audit log (docs/operate/audit.md). Pure.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>

#include "base/time.h"

namespace moldau::audit {

inline constexpr std::string_view kOk = "OK";
inline constexpr size_t kMaxTextBytes = 1024;

enum class Kind : uint8_t { kChange, kLogin, kDenial, kRead, kWrite };

struct Actor {
  std::string user = {};  // as in ACLs; empty: unknown
  std::string host = {};
  std::string client = {};
  bool forwarded = false;
  auto operator<=>(const Actor&) const = default;
};

struct Event {
  Kind kind = Kind::kChange;
  Actor actor = {};
  std::string action = {};
  std::string resource = {};
  std::string result = {};
  std::string details = {};  // a JSON object, or empty
  int64_t count = 1;
  std::string likeness = {};  // if set, repeats must have this in common, in place of their details
  bool is_routine = false;    // the first of its repeats is only counted too

  bool has_success() const { return ("," + result + ",").contains(",OK,"); }
};

std::string detail(std::string_view name, std::string_view text);  // an object with one member
void shorten_texts(Event& event);
std::string format_event(const Event& event, WallMs time, int32_t node);

}  // namespace moldau::audit

// Reads a call's parameters and body. Each error is INVALID_REQUEST and names the field.
#pragma once
#include <initializer_list>
#include <limits>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "console/api/call.h"

namespace moldau::console {

struct IntegerRange {
  int64_t min = 0;
  int64_t max = std::numeric_limits<int32_t>::max();
};

// Required, and short enough for a string of the Kafka protocol.
Result<std::string> text_parameter(const Call& call, std::string_view name);
// Required if there is no fallback.
Result<int64_t> integer_parameter(const Call& call, std::string_view name, IntegerRange range,
                                  std::optional<int64_t> fallback = std::nullopt);
Result<bool> flag_parameter(const Call& call, std::string_view name);  // false if it is missing

// The parameters `from` and `limit`.
struct Page {
  size_t from = 0;
  size_t limit = 0;

  template <class T>
  std::span<const T> of(const std::vector<T>& all) const {
    const auto rest = std::span(all).subspan(std::min(from, all.size()));
    return rest.first(std::min(limit, rest.size()));
  }
};
Result<Page> page_parameters(const Call& call);

// The members of a JSON object, which must outlive it. A null member counts as missing.
class Fields {
 public:
  // Refuses a member that is not in `known`, so that a misspelled one does not silently get its default.
  static Result<Fields> of(const json::Value& value, std::initializer_list<std::string_view> known);

  const json::Value* find(std::string_view name) const;
  // Short enough for a string of the Kafka protocol.
  Result<std::string> text(std::string_view name) const;
  Result<std::optional<std::string>> optional_text(std::string_view name) const;
  Result<int64_t> integer(std::string_view name, IntegerRange range = {}) const;
  Result<std::optional<int64_t>> optional_integer(std::string_view name, IntegerRange range = {}) const;
  Result<bool> flag(std::string_view name) const;                           // false if it is missing
  Result<std::span<const json::Value>> array(std::string_view name) const;  // empty if it is missing
  Result<std::vector<std::string>> texts(std::string_view name) const;      // likewise
  Result<std::vector<int32_t>> ids(std::string_view name) const;            // likewise; none is negative

 private:
  explicit Fields(const json::Object& object) : object_(&object) {}
  const json::Object* object_;
};

// For text that is not a member of an object with known members. `name` is for the error.
Result<std::string> protocol_text(const json::Value& value, std::string_view name);

// For a change that would do more than the user has named. Unless the call has yes=true, it fails with OPERATION_NOT_ATTEMPTED
// and the sentences of `losses`.
Status require_consent(const Call& call, std::span<const std::string> losses);

}  // namespace moldau::console

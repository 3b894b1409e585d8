// Traversal: the current field of one pass over a value, and the work that the pass may still do (invariant C2).
#pragma once
#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "formats/codec/codec.h"

namespace moldau::registry {

class Traversal {
 public:
  // A field's name, an index, or nothing for a step within the schema, such as into a union's branch.
  using Step = std::variant<std::monostate, std::string_view, size_t>;

  // The budget grows with the input, so that a small record is always cheap.
  explicit Traversal(size_t input_bytes, size_t max_depth = kMaxValueDepth);
  void limit_work(size_t units) { budget_ = std::min(budget_, units); }
  size_t work_left() const { return budget_; }

  // Calls `visit` one level deeper.
  Status descend(Step step, const auto& visit) {
    TRY(push(step));
    Status status = visit();
    path_.pop_back();
    return status;
  }

  // One unit is about the work of visiting one value.
  Status spend(size_t units);
  Status spend_on_bytes(size_t bytes) { return spend(1 + bytes / 16); }

  // `why`, after the current field's path.
  std::unexpected<Error> error(std::string_view why);
  // An error that trying another branch must not hide. Every later descend() and spend() returns it too.
  std::unexpected<Error> abort(std::string_view why);
  Status check_not_aborted() { return spend(0); }
  // Something odd about the current field that does not end the pass. Only the first few are kept.
  void add_note(std::string_view what);
  const std::string& note() const { return note_; }

  // Adds the field's path to an error.
  template <class T>
  Result<T> locate(Result<T> result) {
    if (!result) return error(result.error().message);
    return result;
  }

 private:
  Status push(Step step);

  std::vector<Step> path_;
  size_t max_depth_;
  size_t budget_;
  std::optional<Error> aborted_;
  std::string note_;
};

}  // namespace moldau::registry

#pragma once
#include <functional>
#include <utility>

namespace moldau {

// Who gets an outcome that isn't there yet. Asked only then, so that the common case costs nothing.
template <class Outcome>
class Later {
 public:
  virtual std::move_only_function<void(Outcome)> take() = 0;

 protected:
  ~Later() = default;
};

template <class Outcome>
class LaterCallback final : public Later<Outcome> {
 public:
  explicit LaterCallback(std::move_only_function<void(Outcome)> done) : done_(std::move(done)) {}
  std::move_only_function<void(Outcome)> take() override { return std::move(done_); }

 private:
  std::move_only_function<void(Outcome)> done_;
};

}  // namespace moldau

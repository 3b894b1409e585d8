// Lifetime: a member that tells callbacks whether the object they point to still exists.
//
// The object is destroyed on its own lane, and its callbacks run there, so it cannot disappear between the check and the call.
#pragma once
#include <memory>
#include <utility>

namespace moldau::io {

class Lifetime {
 public:
  // For a callback that has something to do even when the owner is gone. May be copied and destroyed on any thread.
  class Watch {
   public:
    Watch() = default;
    bool alive() const { return !token_.expired(); }

   private:
    friend class Lifetime;
    explicit Watch(const std::shared_ptr<char>& token) : token_(token) {}
    std::weak_ptr<char> token_;
  };

  Lifetime() = default;
  ~Lifetime() = default;
  Lifetime(const Lifetime&) = delete;
  Lifetime& operator=(const Lifetime&) = delete;
  Lifetime(Lifetime&&) = delete;
  Lifetime& operator=(Lifetime&&) = delete;

  Watch watch() const { return Watch(token_); }

  // Wraps `callback` so that it does nothing once the owner is gone.
  template <class Callback>
  auto guard(Callback callback) const {
    return [watch = watch(), callback = std::move(callback)]<class... Args>(Args&&... args) mutable {
      if (watch.alive()) callback(std::forward<Args>(args)...);
    };
  }

  // Cancels all callbacks, including those guarded later. No other thread may be using this object.
  void end() { token_.reset(); }

 private:
  std::shared_ptr<char> token_ = std::make_shared<char>();
};

}  // namespace moldau::io

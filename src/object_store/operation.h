// Operation: the base of a store's calls that take several steps. It lives until it finishes or its Call is destroyed.
// Owner: the store's lane.
#pragma once
#include <utility>

#include "ports/object_store.h"

namespace moldau::object_store {

using ports::ObjectStore;
using ports::StoreError;
using ports::StoreResult;
using ports::StoreStatus;

inline std::unexpected<StoreError> store_failure(StoreError::Cause cause, std::string message) {
  return std::unexpected(StoreError{cause, std::move(message)});
}

template <class T>
class Operation {
 public:
  virtual ~Operation() = default;

  static ObjectStore::Call launch(io::Lane& lane, const std::shared_ptr<Operation>& operation,
                                  ObjectStore::Done<T> done) {
    operation->self_ = operation;
    operation->done_ = std::move(done);
    lane.post(operation->guard([raw = operation.get()] { raw->start(); }));
    return {operation.get(), operation->guard([](Operation* cancelled) { cancelled->self_.reset(); })};
  }

 protected:
  virtual void start() = 0;

  // Every step runs inside a guard, which keeps the operation alive meanwhile and skips the step after its end.
  template <class Step>
  auto guard(Step step) {
    return [weak = std::weak_ptr(self_), step = std::move(step)]<class... Args>(Args&&... args) mutable {
      if (const auto self = weak.lock(); self && self->self_) step(std::forward<Args>(args)...);
    };
  }

  // Like guard(), for a callback that gets a StoreResult<Value>. An error ends the operation.
  template <class Value, class Step>
  auto on_success(Step step) {
    return guard([this, step = std::move(step)](StoreResult<Value> result) mutable {
      if (!result) return fail(std::move(result).error());
      if constexpr (std::is_void_v<Value>)
        step();
      else
        step(*std::move(result));
    });
  }

  void paced(const ObjectStore::Pace& pace, int64_t bytes, io::Task next) {
    if (!pace || bytes == 0) return next();
    pace(bytes, guard(std::move(next)));
  }

  virtual void fail(StoreError error) { finish(std::unexpected(std::move(error))); }
  void finish(StoreResult<T> result) {
    if (const auto self = std::exchange(self_, nullptr)) done_(std::move(result));
  }

 private:
  std::shared_ptr<Operation> self_;
  ObjectStore::Done<T> done_;
};

}  // namespace moldau::object_store

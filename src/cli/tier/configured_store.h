// ConfiguredStore: a node's store, opened by a command. It runs on the calling thread while the command waits.
#pragma once
#include "config/tier/tier_options.h"
#include "io/posix/posix_runtime.h"
#include "ports/object_store.h"

namespace moldau::cli {

struct TierFile {
  std::string path;                    // a node's properties, or only those of the store
  std::vector<std::string> overrides;  // key=value
};
// Reads the file as `moldau start` does. The program supplies it.
using TierFileReader = Result<config::TierOptions> (*)(const TierFile&, std::vector<std::string>& warnings);

class ConfiguredStore {
 public:
  static Result<std::unique_ptr<ConfiguredStore>> open(const config::StoreOptions& options);
  ~ConfiguredStore();

  io::PosixRuntime& runtime() { return *runtime_; }
  ports::ObjectStore& store() { return *store_; }  // only inside run() and the store's callbacks

  // Runs `task` on the store's lane, then the lane until `is_done`.
  void run(io::Task task, const std::function<bool()>& is_done);

  // One call, as in wait(&ports::ObjectStore::get, {.key = "a"}).
  template <class Request, class T>
  ports::StoreResult<T> wait(
      ports::ObjectStore::Call (ports::ObjectStore::*method)(Request, ports::ObjectStore::Done<T>),
      std::type_identity_t<Request> request) {
    std::optional<ports::StoreResult<T>> result;
    ports::ObjectStore::Call call;
    const auto done = [&](ports::StoreResult<T> received) {
      result = std::move(received);
      call.reset();
    };
    run([&] { call = (store().*method)(std::move(request), done); }, [&] { return result.has_value(); });
    return *std::move(result);
  }

 private:
  std::unique_ptr<io::PosixRuntime> runtime_;
  std::unique_ptr<ports::ObjectStore> store_;
};

}  // namespace moldau::cli

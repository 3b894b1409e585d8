// StoreThread: a configured store as a backup's Bucket. It runs on a thread of its own, so transfers go on while the command talks
// to the cluster. That thread also serves the command's metrics.
#pragma once
#include <thread>

#include "backup/store/bucket.h"
#include "cli/session.h"
#include "cli/tier/configured_store.h"
#include "http/server/server.h"

namespace moldau::cli {

struct BackupStore {
  TierFileReader read_file = nullptr;
  TierFile file{};  // its path may be a directory, which is then the store
};

class StoreThread final : public backup::Bucket, private http::Handler {
 public:
  static Result<std::unique_ptr<StoreThread>> open(const BackupStore& given, const Warn& warn);
  ~StoreThread() override;

  uint64_t random() { return runtime_->random().next(); }
  // `text` runs on the store's thread.
  Status serve_metrics(const io::Endpoint& at, std::function<std::string()> text);

  Later put(std::string key, std::string bytes) override;
  Later get(std::string key, int64_t position, int64_t length) override;
  Later remove(std::string key) override;
  Result<std::vector<Entry>> list(std::string_view prefix) override;
  std::string full_name(std::string_view key) const override {
    return location_ + prefix_ + std::string(key);
  }

 private:
  template <class Request, class T>
  auto start(ports::ObjectStore::Call (ports::ObjectStore::*method)(Request, ports::ObjectStore::Done<T>),
             std::type_identity_t<Request> request);
  void handle(http::Request request, Done done) override;

  std::string location_, prefix_;
  std::unique_ptr<io::PosixRuntime> runtime_;
  // These belong to the store's thread.
  std::unique_ptr<ports::ObjectStore> store_;
  std::map<uint64_t, ports::ObjectStore::Call> calls_;
  uint64_t last_call_ = 0;
  std::unique_ptr<http::Server> server_;
  std::function<std::string()> metrics_;
  std::jthread thread_;
};

}  // namespace moldau::cli

// CredentialSource: the keys that sign S3 requests. Owner: the store's lane.
#pragma once
#include "ports/object_store.h"

namespace moldau::object_store {

struct Credentials {
  std::string access_key_id, secret_access_key;
  std::string session_token{};  // empty for permanent keys

  bool operator==(const Credentials&) const = default;
};

class CredentialSource {
 public:
  using Done = std::move_only_function<void(ports::StoreResult<Credentials>)>;

  virtual ~CredentialSource() = default;
  // `done` runs once, inside the call or within a bounded time, unless the source is destroyed first.
  virtual void get(Done done) = 0;
  // The store has rejected the last keys, so the next get() looks for new ones.
  virtual void invalidate() = 0;
};

class StaticCredentials final : public CredentialSource {
 public:
  explicit StaticCredentials(Credentials keys) : keys_(std::move(keys)) {}
  void get(Done done) override { done(keys_); }
  void invalidate() override {}

 private:
  Credentials keys_;
};

}  // namespace moldau::object_store

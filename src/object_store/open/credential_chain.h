// CredentialChain: finds S3 credentials, and replaces them before they expire. It works only when get() is called.
//
// Invariants
//   one source   After its first keys it uses no other source.
//   one refresh  All callers share a refresh. The next begins at least kMinInterval after its end.
//   no wait      A caller waits only if the keys are missing, about to expire or rejected, and at most kTimeout.
// Owner: the store's lane.
#pragma once
#include "http/client/client.h"
#include "io/lifetime.h"
#include "io/runtime.h"
#include "object_store/open/credential_lookup.h"
#include "object_store/operation.h"

namespace moldau::object_store {

class CredentialChain final : public CredentialSource {
 public:
  static constexpr Duration kMinInterval = std::chrono::seconds(1), kTimeout = std::chrono::seconds(10);

  struct Parts {
    io::Runtime& runtime;
    io::Lane& lane;
    io::BlockingPool& pool;
    std::function<Result<io::Transport*>(const http::Url&)> transport_for;
    bool logs = true;  // otherwise only get() tells of errors
  };

  CredentialChain(Parts parts, CredentialSettings settings)
      : parts_(std::move(parts)), settings_(std::move(settings)) {}

  void get(Done done) override;
  void invalidate() override { is_rejected_ = true; }

 private:
  struct Refresh {  // destroying it cancels the refresh
    config::CredentialOptions::Source source{};
    io::Timer timeout;
    std::shared_ptr<void> request;
    io::Lifetime lifetime;
  };

  void refresh();
  void on_lookup(const Result<CredentialLookup>& lookup);
  void ask_instance(const http::Url& service);
  void request_keys(const CredentialRequest& request);
  void send(const CredentialRequest& request, std::function<void(const std::string& body)> then);
  void give_up(std::string_view reason);
  void finish(Result<IssuedCredentials> issued);
  void adopt(IssuedCredentials issued);
  bool has_valid_keys() const { return keys_ && parts_.lane.clock().now() < valid_until_; }
  StoreResult<Credentials> current() const;

  const Parts parts_;
  CredentialSettings settings_;
  std::optional<Credentials> keys_;
  Instant refresh_at_{}, valid_until_{}, next_attempt_ = Instant::min();
  bool is_rejected_ = false;
  std::string error_;  // of the last refresh
  std::vector<Done> waiting_;
  std::unique_ptr<Refresh> refresh_;
};

}  // namespace moldau::object_store

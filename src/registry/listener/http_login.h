// HttpLogin: checks the header Authorization against the users of a SASL listener. It plays the client's side of a SASL exchange
// with the listener's own mechanisms: Basic with PLAIN and SCRAM, Bearer with OAUTHBEARER.
//
// HTTP sends the login with each request, and SCRAM takes milliseconds. So a success is remembered for kRemembered, or until a
// SCRAM credential changes.
// Owner: one data lane.
#pragma once
#include <map>
#include <memory>

#include "io/runtime.h"
#include "net/sasl_session.h"
#include "ports/images.h"
#include "security/audit/driver/audit_log.h"

namespace moldau::registry {

inline constexpr std::string_view kHttpClientId =
    "schema-registry";  // stands for a client id in the audit log

class HttpLogin {
 public:
  static constexpr Duration kRemembered = std::chrono::seconds(60);

  struct Parts {
    io::Runtime& runtime;
    io::Lane& lane;
    net::SaslListener& mechanisms;
    ports::ImagesPort& images;
    audit::AuditLog* audit;  // may be null
  };
  // SASL_AUTHENTICATION_FAILED: the login is wrong. Another error: it cannot be checked now.
  using Done = std::move_only_function<void(Result<ports::Principal>)>;

  explicit HttpLogin(Parts parts) : p_(parts), steps_(p_.lane, p_.runtime.pool()) {}

  // `client` is for the audit log. `done` may run inside the call.
  void check(std::string_view authorization, const ports::Client& client, Done done);

 private:
  struct Exchange;
  struct Remembered {
    ports::Principal principal;
    Instant until;
  };

  void try_next_mechanism(const std::shared_ptr<Exchange>& exchange);
  void take_step(const std::shared_ptr<Exchange>& exchange);
  void after_step(const std::shared_ptr<Exchange>& exchange);
  void accept(Exchange& exchange, const sasl::Identity& identity);
  void reject(const std::shared_ptr<Exchange>& exchange);

  const Parts p_;
  net::SaslStepQueue steps_;
  std::map<std::string, Remembered> remembered_;            // by the hash of the header
  decltype(SecurityImage::scram_credentials) credentials_;  // with which those were checked
  std::map<const Exchange*, io::Timer> delays_;
  io::Lifetime lifetime_;
};

}  // namespace moldau::registry

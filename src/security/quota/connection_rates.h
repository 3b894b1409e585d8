// ConnectionRates: how fast a broker, or a controller, takes new connections (KIP-612).
//
// Invariants
//
//   R1  a connection above the rate of the node or of its listener waits for its turn. If that is more than kMaxWait away, it
//       is closed, as if the listen backlog were full
//
//   R2  the protected listener neither counts towards the node's rate nor waits for it. A listener without a rate of its own
//       has the node's rate for itself
//
//   R3  a connection above the rate of its address is closed after at most one window
//
//   R4  a connection that is closed counts towards no rate
#pragma once
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "security/quota/buckets.h"
#include "security/quota/meters.h"
#include "security/quota/quota_metrics.h"

namespace moldau::quota {

using RatesByName = std::map<std::string, double, std::less<>>;

struct ListenerRates {
  std::optional<double> node;      // max.connection.creation.rate
  RatesByName by_listener;         // listener.name.X.max.connection.creation.rate
  std::string protected_listener;  // the inter-broker listener, if the broker has others too
};

// A change of connection_creation_rate. Several entities can mean one address: host names, and spellings of the address.
struct AddressRate {
  std::optional<std::string> address;  // as Socket::peer() spells it; empty: the default
  std::optional<double> rate;          // empty: removed
  std::string entity_name;
  bool is_host_name = false;  // a quota for the address itself takes precedence
};

struct Admission {
  Duration delay{};          // before the connection is read, or closed
  std::string_view refusal;  // the key whose rate is exceeded; empty: the connection stays
};

class ConnectionRates {
 public:
  static constexpr Duration kMaxWait = std::chrono::seconds(10);
  static constexpr std::string_view kKey = "max.connection.creation.rate";

  explicit ConnectionRates(Windows windows) : windows_(windows) {}

  void set(ListenerRates rates) { listener_rates_ = std::move(rates); }
  void set(const AddressRate& change);
  bool empty() const;

  Admission admit(const std::string& listener, const std::string& address, Instant now);
  void expire(Instant now) { addresses_.expire(now); }
  void sample(metrics::ThrottleSample& into) const;

 private:
  Admission decide(const std::string& listener, const std::string& address);

  Windows windows_;
  ListenerRates listener_rates_;
  // By address, then by is_host_name and entity_name. The first rate of an address applies.
  std::map<std::optional<std::string>, std::map<std::pair<bool, std::string>, double>, std::less<>>
      address_rates_;
  Instant now_;  // the latest time so far
  TokenBucket node_;
  std::map<std::string, TokenBucket> listeners_;
  Buckets<Rate> addresses_;
  std::map<std::string, metrics::ThrottledConnections> throttled_;  // by listener
};

}  // namespace moldau::quota

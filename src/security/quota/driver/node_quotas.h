// NodeQuotas: the quotas of a node. A user's connections are on different lanes, so all lanes share this object.
//
// Invariants
//
//   Q1  a type of quota that is set for nobody costs one atomic load, and no lock
//
//   Q2  each lock is a leaf: nothing else is called while it is held
#pragma once
#include <array>
#include <atomic>
#include <mutex>
#include <optional>

#include "security/quota/client_quota.h"
#include "security/quota/connection_rates.h"

namespace moldau::quota {

// The new connections of one role. A node of both roles has a rate for each, as Kafka has.
class SharedConnectionRates {
 public:
  explicit SharedConnectionRates(Windows windows) : rates_(windows) {}

  template <class Rates>
  void set(Rates&& rates) {
    const std::lock_guard hold(mutex_);
    rates_.set(std::forward<Rates>(rates));
    any_.store(!rates_.empty(), std::memory_order_relaxed);
  }
  Admission admit(const std::string& listener, const std::string& address, Instant now);
  void expire(Instant now);
  void sample(metrics::ThrottleSample& into) const;

 private:
  std::atomic<bool> any_ = false;
  mutable std::mutex mutex_;
  ConnectionRates rates_;
};

class NodeQuotas {
 public:
  NodeQuotas(Windows windows, Windows controller_windows);

  // Replaces the quotas of users and client ids. Only one lane may call it.
  void set(const PersistentMap<QuotaEntity, QuotaValues>& quotas);
  bool any() const { return types_.load(std::memory_order_relaxed) != 0; }

  // See ClientQuota.
  std::optional<Duration> charge(QuotaType type, ClientName client, double amount, Charge charge,
                                 Instant now);
  std::optional<double> max_burst(QuotaType type, ClientName client) const;

  SharedConnectionRates& broker_connections() { return broker_connections_; }
  SharedConnectionRates& controller_connections() { return controller_connections_; }

  void expire(Instant now);  // frees the buckets of idle clients
  metrics::ThrottleSample sample() const;

 private:
  struct Guarded {
    ClientQuota quota;
    mutable std::mutex mutex = {};
  };
  bool has(QuotaType type) const {
    return (types_.load(std::memory_order_relaxed) >> static_cast<unsigned>(type) & 1U) != 0;
  }

  alignas(64) std::atomic<unsigned> types_ =
      0;  // a bit for each type that has rules. Every request reads it.
  alignas(64) std::array<Guarded, kQuotaKeys.size()> by_type_;
  SharedConnectionRates broker_connections_, controller_connections_;
  PersistentMap<QuotaEntity, QuotaValues> applied_;  // by the last set()
};

}  // namespace moldau::quota

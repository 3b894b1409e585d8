// ClientQuota: one type of quota for the users and client ids of a node: its rules, the buckets, and what it has throttled.
// Only clients that have a quota get a bucket.
#pragma once
#include <array>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "security/quota/buckets.h"
#include "security/quota/meters.h"
#include "security/quota/quota_metrics.h"
#include "security/quota/rules.h"

namespace moldau::quota {

enum class QuotaType : uint8_t {
  kProduce,   // bytes
  kFetch,     // bytes
  kRequest,   // percent of a thread, times seconds (KIP-124)
  kMutation,  // partitions that are created or deleted (KIP-599)
};
// By QuotaType.
inline constexpr std::array<std::string_view, 4> kQuotaKeys = {
    "producer_byte_rate", "consumer_byte_rate", "request_percentage", "controller_mutation_rate"};
inline constexpr std::string_view kConnectionRateKey = "connection_creation_rate";

enum class Charge : uint8_t {
  kAlways,     // the work is done in any case
  kIfAllowed,  // the work is refused, and not recorded, if the client is throttled. Not for kRequest.
  kSilently,   // the work is done, and no response is left to report a throttle time
};

class ClientQuota {
 public:
  ClientQuota(QuotaType type, Windows windows) : type_(type), windows_(windows) {}

  // Buckets keep their usage. An empty limit removes the rule.
  void set_rule(const QuotaEntity& entity, std::optional<double> limit);
  bool has_rules() const { return !rules_.empty(); }
  // Returns the throttle time, or nullopt if the client has no quota.
  std::optional<Duration> charge(ClientName client, double amount, Charge charge, Instant now);
  // What an idle client may use at once; nullopt if it has no quota.
  std::optional<double> max_burst(ClientName client) const;
  void expire(Instant now);
  void sample(metrics::ThrottleSample& into) const;

 private:
  Duration charge_bytes(double limit, double amount, Charge charge, uint64_t connection);
  Duration charge_time(double limit, double amount);
  Duration charge_mutations(double limit, double amount, Charge charge);

  QuotaType type_;
  Windows windows_;
  Rules rules_;
  Instant now_;       // the latest time so far: lanes read their clocks before they take turns here
  std::string name_;  // of the bucket that is being charged
  // One of these is used, by the type.
  Buckets<PacedRate> bytes_;
  Buckets<Rate> time_;
  Buckets<TokenBucket> mutations_;
  std::map<QuotaEntity, metrics::ThrottleCounts> throttled_;  // by the rule's entity
};

}  // namespace moldau::quota

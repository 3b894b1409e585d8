// The broker keys of tiered storage as values: Kafka's remote.* and rlmm.config.*, and the rsm.config.* of Aiven's plugin.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "base/time.h"
#include "config/resolution.h"

namespace moldau::config {

struct CredentialOptions {
  enum class Source { kChain, kKeys, kFile, kEnvironment, kWebIdentity, kProfile, kContainer, kInstance };
  Source source = Source::kChain;  // the first from kEnvironment on that is set up
  std::string access_key_id, secret_access_key, session_token;  // for kKeys
  std::string file;                                             // for kFile
};

struct StoreOptions {
  std::string root;  // of a directory store; empty for S3, which the other fields are for
  std::string bucket;
  std::string endpoint;  // a URL; Amazon's for the region unless one is configured
  std::string region = "us-east-1";
  bool path_style = true;
  std::string storage_class;  // empty: the store's default
  int64_t part_bytes = 25 << 20;
  std::optional<Duration> attempt_timeout, call_timeout;
  std::string trusted_certificates;  // a PEM file; empty: the system's authorities
  CredentialOptions credentials;
};

struct TierMetadataOptions {  // of __remote_log_metadata
  int32_t partitions = 50;
  int16_t replication_factor = 3;
  int16_t min_isr = 2;
  int64_t retention_ms = -1;
  Duration consume_wait = std::chrono::minutes(2);  // until a written record must have been read back
};

struct TierOptions {
  StoreOptions store;
  std::string key_prefix;
  int32_t chunk_bytes = 4 << 20;  // in the manifests that this node writes
  // The fields of a segment's custom metadata.
  bool records_remote_size = false, records_object_prefix = false, records_object_key = false;
  int32_t max_custom_metadata_bytes = 128;
  TierMetadataOptions metadata;

  std::optional<int64_t> cache_bytes;  // nullopt: 10 GiB, or a tenth of the disk if that is less

  Duration task_interval = std::chrono::seconds(30);
  Duration retry_backoff = std::chrono::milliseconds(500), max_retry_backoff = std::chrono::seconds(30);
  double retry_jitter = 0.2;
};

struct TierLimits {  // may change while the node runs
  static constexpr int64_t kUnlimited = std::numeric_limits<int64_t>::max();

  int64_t copy_bytes_per_second = kUnlimited, fetch_bytes_per_second = kUnlimited;
  int32_t uploads = 10, deletions = 10, downloads = 10;  // at the same time
  Duration fetch_max_wait = std::chrono::milliseconds(500);
  Duration list_offsets_timeout = std::chrono::seconds(30);
  bool follower_starts_at_pending_upload = false;  // KIP-1023

  bool operator==(const TierLimits&) const = default;
};

bool is_tiering_enabled(const Properties& given);

// Whether the name begins with the prefix of the storage plugin's or the metadata plugin's keys.
bool is_tier_plugin_key(std::string_view name, const Properties& given);

// Refuses the classes of other plugins. read_tier_options() includes this.
Status check_tier_plugins(const Properties& given);

std::string amazon_endpoint(std::string_view service, std::string_view region);

// Ignores remote.log.storage.system.enable. `warnings` gets the plugin keys that are unknown or have no effect.
// No message contains a secret.
Result<TierOptions> read_tier_options(const Properties& given, std::vector<std::string>* warnings = nullptr);

TierLimits read_tier_limits(const BrokerValues& values);

}  // namespace moldau::config

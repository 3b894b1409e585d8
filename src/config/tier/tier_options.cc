#include "config/tier/tier_options.h"

#include <fmt/format.h>

#include "base/ascii.h"
#include "config/suggestion.h"
#include "config/value.h"

namespace moldau::config {
namespace {

constexpr std::string_view kStoragePrefixKey = "remote.log.storage.manager.impl.prefix";
constexpr std::string_view kMetadataPrefixKey = "remote.log.metadata.manager.impl.prefix";
constexpr std::string_view kAivenManager = "io.aiven.kafka.tieredstorage.RemoteStorageManager";
constexpr std::string_view kAivenS3 = "io.aiven.kafka.tieredstorage.storage.s3.S3Storage";
constexpr std::string_view kAivenDirectory =
    "io.aiven.kafka.tieredstorage.storage.filesystem.FileSystemStorage";
constexpr std::string_view kUploadRateKey = "upload.rate.limit.bytes.per.second";

constexpr std::string_view kAwsProviderPackage = "software.amazon.awssdk.auth.credentials.";
constexpr std::pair<std::string_view, CredentialOptions::Source> kAwsProviders[] = {
    {"DefaultCredentialsProvider", CredentialOptions::Source::kChain},
    {"EnvironmentVariableCredentialsProvider", CredentialOptions::Source::kEnvironment},
    {"WebIdentityTokenFileCredentialsProvider", CredentialOptions::Source::kWebIdentity},
    {"ProfileCredentialsProvider", CredentialOptions::Source::kProfile},
    {"ContainerCredentialsProvider", CredentialOptions::Source::kContainer},
    {"InstanceProfileCredentialsProvider", CredentialOptions::Source::kInstance}};

// The beginnings of plugin keys that have no effect, with the reason.
constexpr std::string_view kNoMetadataClient =
    "the broker uses this cluster's topic, through the inter-broker listener";
constexpr std::pair<std::string_view, std::string_view> kIgnoredPluginKeys[] = {
    {"compression.", "Moldau reads compressed objects, but uploads segments as they are"},
    {"encryption.", "encryption is off"},
    {"fetch.", "Moldau has one disk cache in log.dirs, and prefetches as readers need it"},
    {"key.prefix.mask", "messages name whole object keys"},
    {"metrics.", "scrape /metrics on the admin port instead"},
    {"storage.aws.certificate.check.enabled",
     "certificates are always verified; name a private authority in storage.ssl.truststore.location"},
    {"storage.aws.checksum.check.enabled", "uploads and downloads are always verified"},
    {"storage.s3.legacy.md5.plugin.enabled", "uploads always carry Content-MD5"},
    {"storage.overwrite.enabled", "each upload has a new key"},
    {"remote.log.metadata.initialization.", "the broker retries until the metadata is loaded"},
    {"remote.log.metadata.common.client.", kNoMetadataClient},
    {"remote.log.metadata.producer.", kNoMetadataClient},
    {"remote.log.metadata.consumer.", kNoMetadataClient},
    {"remote.log.metadata.admin.", kNoMetadataClient}};

// An invalid value counts as the default. A node refuses such a file, but a command may get it.
std::string tier_value(std::string_view name, const BrokerValues& values) {
  const Key& key = *find(broker_keys(), name);
  const std::vector<Setting> places = settings(name, values);
  const bool is_set = !places.empty() && validate(key, places.front().value);
  return std::string(is_set ? trim(places.front().value) : key.default_value.value_or(""));
}

template <class Number = int64_t>
Number tier_number(std::string_view name, const BrokerValues& values) {
  return static_cast<Number>(parse_integer(tier_value(name, values)).value_or(0));
}

// The keys below one plugin's prefix. An empty value is as good as none. Messages show no value: any may be a secret.
class PluginKeys {
 public:
  PluginKeys(const Properties& given, std::string_view prefix_key)
      : given_(given), prefix_(tier_value(prefix_key, {given})) {}

  std::string name(std::string_view key) const { return prefix_ + std::string(key); }
  const Status& status() const { return status_; }

  void refuse(std::string_view key, std::string_view reason) {
    if (status_) status_ = invalid_config(fmt::format("{} {}", name(key), reason));
  }

  std::string text(std::string_view key) {
    known_.push_back(key);
    const auto at = given_.find(name(key));
    return at == given_.end() ? "" : std::string(trim(at->second));
  }

  template <class Number>
  std::optional<Number> number(std::string_view key, Number min,
                               Number max = std::numeric_limits<Number>::max()) {
    const std::string value = text(key);
    const auto parsed = parse_integer(value);
    if (parsed && *parsed >= min && *parsed <= max) return static_cast<Number>(*parsed);
    if (!value.empty()) refuse(key, fmt::format("must be a whole number from {} to {}.", min, max));
    return std::nullopt;
  }

  std::optional<Duration> duration(std::string_view key, int64_t min_ms = 1) {
    const auto ms = number(key, min_ms);
    return ms ? std::optional(from_ms(*ms)) : std::nullopt;
  }

  std::optional<bool> boolean(std::string_view key) {
    const std::string value = text(key);
    if (!value.empty() && !parse_boolean(value)) refuse(key, "must be true or false.");
    return parse_boolean(value);
  }

  // Of letters, digits and `others`, so that it fits into a host name or a header.
  std::string word(std::string_view key, std::string_view others) {
    std::string value = text(key);
    if (!std::ranges::all_of(value, [&](char c) { return absl::ascii_isalnum(c) || others.contains(c); }))
      refuse(key, fmt::format("may contain only letters, digits and \"{}\".", others));
    return value;
  }

  std::vector<std::string> unread_keys() const {
    std::vector<std::string> warnings;
    for (const auto& [full, value] : given_) {
      if (!full.starts_with(prefix_) || find_broker_key(full)) continue;
      const std::string_view key = std::string_view(full).substr(prefix_.size());
      if (contains(known_, key)) continue;
      const auto* ignored = std::ranges::find_if(
          kIgnoredPluginKeys, [&](const auto& each) { return key.starts_with(each.first); });
      const std::string_view meant = nearest_word(key, known_);
      warnings.push_back(
          ignored != std::end(kIgnoredPluginKeys)
              ? fmt::format("{} has no effect: {}", full, ignored->second)
              : fmt::format("the key {} is not known and has no effect{}", full,
                            meant.empty() ? "" : fmt::format("; did you mean {}?", name(meant))));
    }
    return warnings;
  }

 private:
  const Properties& given_;
  const std::string prefix_;
  Words known_;
  Status status_;
};

CredentialOptions read_credential_options(PluginKeys& keys) {
  constexpr std::string_view kId = "storage.aws.access.key.id", kSecret = "storage.aws.secret.access.key",
                             kFile = "storage.aws.credentials.file",
                             kClass = "storage.aws.credentials.provider.class";
  CredentialOptions out{.access_key_id = keys.text(kId),
                        .secret_access_key = keys.text(kSecret),
                        .session_token = keys.text("storage.aws.session.token"),
                        .file = keys.text(kFile)};
  const std::string provider = keys.text(kClass);
  const bool has_keys = !(out.access_key_id + out.secret_access_key + out.session_token).empty();
  if (has_keys && (out.access_key_id.empty() || out.secret_access_key.empty()))
    keys.refuse(kId, fmt::format("and {} must both be set.", keys.name(kSecret)));
  if (int{has_keys} + int{!out.file.empty()} + int{!provider.empty()} > 1)
    keys.refuse(kId, fmt::format("or {} or {} may be set, but only one of them.", keys.name(kFile),
                                 keys.name(kClass)));
  if (has_keys) out.source = CredentialOptions::Source::kKeys;
  if (!out.file.empty()) out.source = CredentialOptions::Source::kFile;
  if (provider.empty()) return out;
  for (const auto& [name, source] : kAwsProviders)
    if (provider == fmt::format("{}{}", kAwsProviderPackage, name)) return {.source = source};
  keys.refuse(
      kClass,
      "names a Java class that Moldau cannot load. Remove the key to use the default credential chain.");
  return out;
}

StoreOptions read_store_options(PluginKeys& keys) {
  constexpr std::string_view kRoot = "storage.root", kBucket = "storage.s3.bucket.name",
                             kRegion = "storage.s3.region", kEndpoint = "storage.s3.endpoint.url",
                             kBackend = "storage.backend.class", kStorageClass = "storage.s3.storage.class";
  const std::string backend = keys.text(kBackend);
  if (!backend.empty() && backend != kAivenS3 && backend != kAivenDirectory)
    keys.refuse(kBackend, fmt::format("names a store that Moldau does not have. It supports {} and {}.",
                                      kAivenS3, kAivenDirectory));
  StoreOptions out{
      .root = keys.text(kRoot), .bucket = keys.word(kBucket, ".-_"), .endpoint = keys.text(kEndpoint)};
  if (backend == kAivenS3) out.root.clear();
  if (backend == kAivenDirectory) out.bucket.clear();
  if (out.root.empty() == out.bucket.empty()) {
    if (backend.empty())
      keys.refuse(kBucket, fmt::format("or the directory {} must be set as the store, but not both.",
                                       keys.name(kRoot)));
    else
      keys.refuse(backend == kAivenS3 ? kBucket : kRoot, fmt::format("must be set for {}.", backend));
  }
  const std::string region = keys.word(kRegion, ".-_:");
  if (!region.empty()) out.region = region;
  // A wildcard certificate does not cover a bucket name with dots.
  const bool fits_host =
      out.bucket.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == std::string::npos;
  out.path_style =
      keys.boolean("storage.s3.path.style.access.enabled").value_or(!out.endpoint.empty() || !fits_host);
  if (!out.bucket.empty() && out.endpoint.empty()) {
    if (region.empty())
      keys.refuse(kEndpoint, fmt::format("must be set, or for Amazon S3 {}.", keys.name(kRegion)));
    out.endpoint = amazon_endpoint("s3", out.region);
  }
  out.storage_class = keys.word(kStorageClass, "_");
  if (out.storage_class == "GLACIER" || out.storage_class == "DEEP_ARCHIVE")
    keys.refuse(kStorageClass,
                "is an archive class, whose objects consumers could not read. Use GLACIER_IR.");
  out.part_bytes = keys.number<int64_t>("storage.s3.multipart.upload.part.size", 5 << 20, INT32_MAX)
                       .value_or(out.part_bytes);
  out.attempt_timeout = keys.duration("storage.s3.api.call.attempt.timeout");
  out.call_timeout = keys.duration("storage.s3.api.call.timeout");
  out.trusted_certificates = keys.text("storage.ssl.truststore.location");
  out.credentials = read_credential_options(keys);
  return out;
}

std::optional<int64_t> read_upload_rate(PluginKeys& keys) {
  return keys.number<int64_t>(kUploadRateKey, 1 << 20, 1'000'000'000);
}

void read_storage_plugin(PluginKeys& keys, TierOptions& out) {
  if (keys.boolean("encryption.enabled").value_or(false))
    keys.refuse(
        "encryption.enabled",
        "is true, but Moldau can neither read nor write encrypted segments. Keep Apache Kafka while such "
        "segments exist, and use the bucket's server-side encryption for new ones.");
  if (const std::string format = keys.text("segment.format");
      !format.empty() && !equal_ignoring_case(format, "kafka"))
    keys.refuse("segment.format", "must be kafka: Moldau has no Iceberg format.");
  out.store = read_store_options(keys);
  out.key_prefix = keys.text("key.prefix");
  if (const std::string path = "/" + out.key_prefix;
      !out.store.root.empty() && (path.contains("//") || path.contains("/./") || path.contains("/../")))
    keys.refuse("key.prefix", "must be a plain relative path in a directory store, such as cluster-1/.");
  out.chunk_bytes = keys.number<int32_t>("chunk.size", 1, INT32_MAX / 2).value_or(out.chunk_bytes);
  if (const auto bytes = keys.number<int64_t>("fetch.chunk.cache.size", -1); bytes != -1)
    out.cache_bytes = bytes;
  read_upload_rate(keys);
  const std::string fields = keys.text("custom.metadata.fields.include");
  for (const std::string_view field : split_list(fields)) {
    if (field == "REMOTE_SIZE")
      out.records_remote_size = true;
    else if (field == "OBJECT_PREFIX")
      out.records_object_prefix = true;
    else if (field == "OBJECT_KEY")
      out.records_object_key = true;
    else
      keys.refuse("custom.metadata.fields.include",
                  "may list only REMOTE_SIZE, OBJECT_PREFIX and OBJECT_KEY.");
  }
}

TierMetadataOptions read_metadata_plugin(PluginKeys& keys) {
  const TierMetadataOptions defaults;
  return {keys.number<int32_t>("remote.log.metadata.topic.num.partitions", 1).value_or(defaults.partitions),
          keys.number<int16_t>("remote.log.metadata.topic.replication.factor", 1)
              .value_or(defaults.replication_factor),
          keys.number<int16_t>("remote.log.metadata.topic.min.isr", 1).value_or(defaults.min_isr),
          keys.number<int64_t>("remote.log.metadata.topic.retention.ms", -1).value_or(defaults.retention_ms),
          keys.duration("remote.log.metadata.consume.wait.ms", 0).value_or(defaults.consume_wait)};
}

}  // namespace

std::string amazon_endpoint(std::string_view service, std::string_view region) {
  return fmt::format("https://{}.{}.amazonaws.com{}", service, region,
                     region.starts_with("cn-") ? ".cn" : "");
}

bool is_tiering_enabled(const Properties& given) {
  return parse_boolean(tier_value("remote.log.storage.system.enable", {given})).value_or(false);
}

bool is_tier_plugin_key(std::string_view name, const Properties& given) {
  return name.starts_with(tier_value(kStoragePrefixKey, {given})) ||
         name.starts_with(tier_value(kMetadataPrefixKey, {given}));
}

Status check_tier_plugins(const Properties& given) {
  const Key& metadata = *find(broker_keys(), "remote.log.metadata.manager.class.name");
  const std::pair<std::string_view, std::string_view> built_in[] = {
      {"remote.log.storage.manager.class.name", kAivenManager}, {metadata.name, *metadata.default_value}};
  for (const auto& [key, only] : built_in)
    if (const std::string value = tier_value(key, {given}); !value.empty() && value != only)
      return invalid_config(
          fmt::format("{}={}: Moldau cannot load Java classes, and reads only what {} writes. Remove the key "
                      "only if no topic "
                      "has records in tiered storage.",
                      key, value, only));
  return {};
}

Result<TierOptions> read_tier_options(const Properties& given, std::vector<std::string>* warnings) {
  TRY(check_tier_plugins(given));
  TierOptions out;
  PluginKeys storage(given, kStoragePrefixKey), metadata(given, kMetadataPrefixKey);
  read_storage_plugin(storage, out);
  out.metadata = read_metadata_plugin(metadata);
  for (const PluginKeys* keys : {&storage, &metadata}) {
    std::vector<std::string> unread = keys->unread_keys();
    if (Status valid = keys->status(); !valid) {
      // A refused start logs no warnings, and a mistyped key is a likely cause.
      for (const std::string& warning : unread)
        if (warning.ends_with('?')) valid.error().message += " Also, " + warning;
      return std::unexpected(valid.error());
    }
    if (warnings) std::ranges::move(unread, std::back_inserter(*warnings));
  }
  if (warnings && out.metadata.retention_ms != -1)
    warnings->push_back(metadata.name("remote.log.metadata.topic.retention.ms") +
                        " has no effect: expired metadata would make remote segments unreadable");
  const BrokerValues values{given};
  out.max_custom_metadata_bytes =
      tier_number<int32_t>("remote.log.metadata.custom.metadata.max.bytes", values);
  out.task_interval = from_ms(tier_number("remote.log.manager.task.interval.ms", values));
  out.retry_backoff = from_ms(tier_number("remote.log.manager.task.retry.backoff.ms", values));
  out.max_retry_backoff = from_ms(tier_number("remote.log.manager.task.retry.backoff.max.ms", values));
  out.retry_jitter = parse_number(tier_value("remote.log.manager.task.retry.jitter", values)).value_or(0);
  return out;
}

TierLimits read_tier_limits(const BrokerValues& values) {
  PluginKeys storage(values.given, kStoragePrefixKey);
  return {
      .copy_bytes_per_second = std::min(tier_number("remote.log.manager.copy.max.bytes.per.second", values),
                                        read_upload_rate(storage).value_or(TierLimits::kUnlimited)),
      .fetch_bytes_per_second = tier_number("remote.log.manager.fetch.max.bytes.per.second", values),
      .uploads = tier_number<int32_t>("remote.log.manager.copier.thread.pool.size", values),
      .deletions = tier_number<int32_t>("remote.log.manager.expiration.thread.pool.size", values),
      .downloads = tier_number<int32_t>("remote.log.reader.threads", values),
      .fetch_max_wait = from_ms(tier_number("remote.fetch.max.wait.ms", values)),
      .list_offsets_timeout = from_ms(tier_number("remote.list.offsets.request.timeout.ms", values)),
      .follower_starts_at_pending_upload =
          parse_boolean(tier_value("follower.fetch.last.tiered.offset.enable", values)).value_or(false)};
}

}  // namespace moldau::config

// RecordSerde: the Serde over a registry, local .proto files and the record types of the internal topics.
#pragma once
#include "client/registry/records/local_protos.h"
#include "client/registry/records/lookup_cache.h"
#include "formats/serde/serde.h"

namespace moldau::registry {

// A registry that was set up anew gives old ids to other schemas.
inline constexpr Duration kCodecLifetime = std::chrono::minutes(5);

struct LoadedCodec {
  std::shared_ptr<const Codec> codec;
  SchemaType type = SchemaType::kAvro;
  size_t bytes = 0;  // of its source
};

class RecordSerde final : public Serde {
 public:
  RecordSerde(Settings settings, LocalProtos protos, Connect connect, const Now& now)
      : registry_(std::move(settings), std::move(connect), now),
        protos_(std::move(protos)),
        codecs_(now, kCodecLifetime),
        subjects_(now, kRetryAfter) {}

  Decoding decode(std::string_view topic, const RecordView& record, Part part,
                  const DecodeOptions& options) override;
  Result<SchemaChoice> resolve(const SchemaChoice& choice) override;
  Result<Encoded> encode(const SchemaChoice& choice, std::string_view json) override;
  bool has_registry() const override { return registry_.is_configured(); }
  std::vector<std::string> local_messages() const override { return protos_.messages(); }

 private:
  Result<LoadedCodec> registered_codec(const SchemaAddress& address, const std::string& message,
                                       Reload reload);
  Result<LoadedCodec> local_codec(const std::string& message, Reload reload);
  Result<bool> has_key_subject(std::string_view topic, Reload reload);
  Result<LoadedCodec> chosen_codec(const SchemaChoice& resolved, Reload reload);

  RegistryClient registry_;
  const LocalProtos protos_;
  LookupCache<LoadedCodec> codecs_;
  LookupCache<Subjects> subjects_;
};

// On this machine's clock. It checks the TLS stores, and sends no request.
Result<std::shared_ptr<Serde>> open_serde(Settings settings, Connect connect, LocalProtos protos);

}  // namespace moldau::registry

#include "security/tls/stores.h"

#include <fmt/format.h>

#include "base/text_decoder.h"
#include "config/secrets.h"

namespace moldau::tls {
namespace {

constexpr int64_t kMaxStoreBytes = 16 << 20;

// `prefix` is ssl.keystore or ssl.truststore.
Status check_combination(const StoreSettings& store, std::string_view prefix) {
  const bool is_inline = !store.certificates.empty() || !store.key.empty();
  const bool has_password = store.password && !store.password->empty();
  if (is_inline && !store.is_pem)
    return invalid_config(fmt::format("certificates or keys in the configuration need {}.type=PEM", prefix));
  if (is_inline && !store.location.empty())
    return invalid_config(
        fmt::format("{}.location is set, and so is the store's content; remove one", prefix));
  if (store.is_pem && has_password)
    return invalid_config(fmt::format(
        "{}.password does not apply to PEM; remove it. The password of a private key is ssl.key.password",
        prefix));
  if (!store.is_set() && has_password)
    return invalid_config(fmt::format("{0}.password is set, but {0}.location is not", prefix));
  return {};
}

Result<StoreContent> parse_store(const StoreSettings& store, std::string_view prefix, bool wants_keys,
                                 io::FileSystem& files) {
  const StoreAccess access{store.password, wants_keys, store.key_password};
  if (store.location.empty()) return parse_pem(store.key + "\n" + store.certificates, access);
  const auto status = files.status(store.location);
  if (!status) return invalid_config(status.error().message);
  // A pipe or a device has no size, and opening it could wait for ever.
  if (status->size == 0 || status->size > kMaxStoreBytes)
    return invalid_config("the file is empty or too large");
  const auto bytes = files.read_whole(store.location, kMaxStoreBytes);
  if (!bytes) return invalid_config(bytes.error().message);
  const std::string text = decode_text(*bytes).value_or(*bytes);  // PowerShell writes UTF-16
  const bool looks_like_pem = text.contains("-----BEGIN ");
  if (store.is_pem && !looks_like_pem)
    return invalid_config(fmt::format("the file is not PEM, although {}.type says so", prefix));
  if (store.is_pem) return parse_pem(text, access);
  if (looks_like_pem) return invalid_config(fmt::format("the file is PEM; set {}.type=PEM", prefix));
  if (wants_keys && !store.password) return invalid_config(fmt::format("{}.password is not set", prefix));
  return is_jks(*bytes) ? parse_jks(*bytes, access) : parse_pkcs12(*bytes, access);
}

std::unexpected<Error> store_error(const StoreSettings& store, std::string_view prefix,
                                   std::string_view reason) {
  ERR_clear_error();
  if (store.location.empty())
    return invalid_config(fmt::format("the inline PEM of {}.*: {}", prefix, reason));
  // PEM, or the base64 of PEM, PKCS12 or JKS.
  for (const std::string_view start : {"-----BEGIN", "LS0tLS1CRUdJT", "MII", "/u3+7Q"})
    if (store.location.starts_with(start))
      return invalid_config(fmt::format("{}.location must be the path of a file, not its content", prefix));
  return invalid_config(
      config::hide_secrets(fmt::format("{}.location={}: {}", prefix, store.location, reason)));
}

}  // namespace

Result<StoreContent> load_key_store(const StoreSettings& store, io::FileSystem& files) {
  constexpr std::string_view kPrefix = "ssl.keystore";
  TRY(check_combination(store, kPrefix));
  if (store.key.empty() != store.certificates.empty())
    return invalid_config("ssl.keystore.key and ssl.keystore.certificate.chain must be set together");
  if (!store.is_set()) return StoreContent();
  auto content = parse_store(store, kPrefix, true, files);
  if (!content) return store_error(store, kPrefix, content.error().message);
  if (content->keys.empty()) return store_error(store, kPrefix, "there is no private key");
  for (const KeyEntry& entry : content->keys)
    if (X509_check_private_key(entry.chain.front().get(), entry.key.get()) != 1)
      return store_error(store, kPrefix, "the private key does not belong to the first certificate");
  ERR_clear_error();
  return content;
}

Result<StoreContent> load_trust_store(const StoreSettings& store, io::FileSystem& files) {
  constexpr std::string_view kPrefix = "ssl.truststore";
  TRY(check_combination(store, kPrefix));
  if (!store.is_set()) return StoreContent();
  auto content = parse_store(store, kPrefix, false, files);
  if (!content) return store_error(store, kPrefix, content.error().message);
  // As in Java, a key's own certificate is trusted, and the rest of its chain is not.
  for (KeyEntry& entry : content->keys) content->trusted.push_back(std::move(entry.chain.front()));
  content->keys.clear();
  if (content->trusted.empty()) return store_error(store, kPrefix, "there is no certificate");
  ERR_clear_error();
  return content;
}

}  // namespace moldau::tls

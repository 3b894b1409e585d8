#include "security/tls/context.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <set>

#include "security/tls/jvm_options.h"
#include "security/tls/stores.h"
#include "security/tls/verification.h"
#include "security/tls/x500_name.h"

namespace moldau::tls {
namespace {

// In Java's order of preference.
constexpr std::string_view kDefaultTls13Suites =
    "TLS_AES_256_GCM_SHA384:TLS_AES_128_GCM_SHA256:TLS_CHACHA20_POLY1305_SHA256";
constexpr std::string_view kDefaultTls12Suites =
    "ECDHE+AESGCM:ECDHE+CHACHA20:DHE+AESGCM:DHE+CHACHA20:ECDHE+AES:!AESCCM:!PSK:!aNULL";
constexpr long kMaxCertificateListBytes = 32 << 10;  // Java's limit for a handshake message

std::unexpected<Error> openssl_failure(std::string_view action) {
  return invalid_config(fmt::format("cannot {}: {}", action, take_openssl_error()));
}

// Java knows these names and does not negotiate them, so they may be left in a working configuration.
bool is_disabled_suite(std::string_view name) {
  constexpr std::array<std::string_view, 7> kMarks = {"_ECDH_", "DES",      "_RC4_", "_NULL_",
                                                      "_anon_", "_EXPORT_", "_SCSV"};
  return std::ranges::any_of(kMarks, [&](std::string_view mark) { return name.contains(mark); });
}

Status set_protocols(SSL_CTX* context, const Settings& settings, bool is_client) {
  std::string tls12, tls13;
  if (settings.cipher_suites.empty()) tls12 = kDefaultTls12Suites, tls13 = kDefaultTls13Suites;
  for (const std::string& name : settings.cipher_suites) {
    if (is_disabled_suite(name)) continue;
    const std::string_view own_name = OPENSSL_cipher_name(name.c_str());
    if (own_name == "(NONE)")
      return invalid_config(fmt::format(
          "ssl.cipher.suites has {}, which is not known. Use Java's names, such as TLS_AES_256_GCM_SHA384",
          name));
    std::string& list = name.contains("_WITH_") ? tls12 : tls13;
    list.append(list.empty() ? "" : ":").append(own_name);
  }
  const bool with12 = settings.tls12 && !tls12.empty();
  const bool with13 = settings.tls13 && !tls13.empty() && !(is_client && settings.client_stays_at_tls12);
  if (!with12 && !with13)
    return invalid_config("ssl.cipher.suites has no usable suite for the versions in ssl.enabled.protocols");
  if (SSL_CTX_set_min_proto_version(context, with12 ? TLS1_2_VERSION : TLS1_3_VERSION) != 1 ||
      SSL_CTX_set_max_proto_version(context, with13 ? TLS1_3_VERSION : TLS1_2_VERSION) != 1 ||
      (with13 && SSL_CTX_set_ciphersuites(context, tls13.c_str()) != 1) ||
      (with12 && SSL_CTX_set_cipher_list(context, tls12.c_str()) != 1))
    return openssl_failure("use ssl.cipher.suites");
  return {};
}

// OpenSSL holds one certificate for each type of key. The store's first one of a type counts.
Status set_keys(SSL_CTX* context, const StoreContent& store) {
  std::set<int> types;
  for (const KeyEntry& entry : store.keys) {
    if (!types.insert(EVP_PKEY_get_base_id(entry.key.get())).second) continue;
    for (const Certificate& certificate : entry.chain)
      if (has_weak_signature(certificate.get()) && X509_self_signed(certificate.get(), 0) != 1)
        return invalid_config(fmt::format(
            "the key store's certificate of {} is signed with SHA-1 or MD5. Issue it again with SHA-256",
            printable_subject(certificate.get())));
    bool ok = SSL_CTX_use_certificate(context, entry.chain.front().get()) == 1 &&
              SSL_CTX_use_PrivateKey(context, entry.key.get()) == 1;
    for (size_t i = 1; i < entry.chain.size(); ++i)
      ok = ok && SSL_CTX_add1_chain_cert(context, entry.chain[i].get()) == 1;
    if (!ok) return openssl_failure("use the key store's certificate");
  }
  return {};
}

Status trust_system(SSL_CTX* context, io::FileSystem& files) {
  if (SSL_CTX_set_default_verify_paths(context) != 1)
    return openssl_failure("load the system's certificates");
  // OpenSSL is linked statically and looks where Debian has them. Other systems have them here.
  if (files.exists(X509_get_default_cert_dir()).value_or(false)) return {};
  for (const char* path :
       {"/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/certs/ca-certificates.crt", "/etc/ssl/ca-bundle.pem"}) {
    if (!files.exists(path).value_or(false)) continue;
    return SSL_CTX_load_verify_file(context, path) == 1 ? Status()
                                                        : openssl_failure(fmt::format("load {}", path));
  }
  return {};
}

Status set_trust(SSL_CTX* context, const StoreContent& store, bool is_client, io::FileSystem& files) {
  if (store.trusted.empty()) return trust_system(context, files);
  X509_STORE* trusted = SSL_CTX_get_cert_store(context);
  bool ok = true;
  for (const Certificate& certificate : store.trusted) {
    ok = ok && X509_STORE_add_cert(trusted, certificate.get()) == 1;
    // A Java client picks its certificate by these names.
    ok = ok && (is_client || SSL_CTX_add_client_CA(context, certificate.get()) == 1);
  }
  for (const RevocationList& list : store.revocations)
    ok = ok && X509_STORE_add_crl(trusted, list.get()) == 1;
  // As in Java, a trusted certificate need not be a root.
  const unsigned long flags =
      X509_V_FLAG_PARTIAL_CHAIN |
      (store.revocations.empty() ? 0 : X509_V_FLAG_CRL_CHECK | X509_V_FLAG_CRL_CHECK_ALL);
  if (!ok || X509_STORE_set_flags(trusted, flags) != 1) return openssl_failure("use the trust store");
  return {};
}

Result<StoreContent> load_jvm_trust_store(const config::Properties& jvm, io::FileSystem& files) {
  TRY_ASSIGN(const StoreSettings store, jvm_trust_store(jvm));
  auto content = load_trust_store(store, files);
  if (!content)
    return invalid_config("the JVM option -Djavax.net.ssl.trustStore acts as " + content.error().message);
  return content;
}

struct Stores {
  StoreContent keys, trust;
};

Result<std::shared_ptr<SSL_CTX>> make_ssl_context(const Settings& settings, const Stores& stores,
                                                  bool is_client, io::FileSystem& files) {
  std::shared_ptr<SSL_CTX> owner(SSL_CTX_new(is_client ? TLS_client_method() : TLS_server_method()),
                                 SSL_CTX_free);
  SSL_CTX* context = owner.get();
  if (!context) return openssl_failure("start OpenSSL");
  SSL_CTX_set_security_level(context, 1);  // Java accepts RSA keys of 1,024 bits
  SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION | SSL_OP_NO_TICKET |
                                   SSL_OP_CIPHER_SERVER_PREFERENCE | SSL_OP_PRIORITIZE_CHACHA);
  SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
  // No session is resumed, so each connection is checked against the present trust store.
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(context, 0);
  SSL_CTX_set_dh_auto(context, 1);
  SSL_CTX_set_max_cert_list(context, kMaxCertificateListBytes);
  TRY(set_protocols(context, settings, is_client));
  TRY(set_keys(context, stores.keys));
  if (is_client || settings.client_auth != ClientAuth::kNone) {
    TRY(set_trust(context, stores.trust, is_client, files));
    const bool requires_certificate = !is_client && settings.client_auth == ClientAuth::kRequired;
    verify_peers(context, SSL_VERIFY_PEER | (requires_certificate ? SSL_VERIFY_FAIL_IF_NO_PEER_CERT : 0));
  }
  return owner;
}

Context::Identity identity_of(const X509* certificate) {
  Context::Identity identity{.subject = java_name(*X509_get_subject_name(certificate))};
  const Owned<GENERAL_NAMES, GENERAL_NAMES_free> names(
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)));
  for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
    const Bio out(BIO_new(BIO_s_mem()));
    if (!out || GENERAL_NAME_print(out.get(), sk_GENERAL_NAME_value(names.get(), i)) != 1) continue;
    char* text = nullptr;
    const long size = BIO_get_mem_data(out.get(), &text);
    identity.alternative_names.emplace_back(text, static_cast<size_t>(size));
  }
  std::ranges::sort(identity.alternative_names);
  std::tm begin{}, expiry{};
  if (ASN1_TIME_to_tm(X509_get0_notBefore(certificate), &begin) == 1)
    identity.valid_from_ms = timegm(&begin) * 1000;
  if (ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &expiry) == 1)
    identity.expires_ms = timegm(&expiry) * 1000;
  return identity;
}

}  // namespace

std::string store_fingerprint(const Settings& settings, io::FileSystem& files) {
  std::string fingerprint;
  for (const StoreSettings* store : {&settings.key_store, &settings.trust_store}) {
    if (store->location.empty()) continue;
    const io::FileStatus status = files.status(store->location).value_or(io::FileStatus{-1});
    fingerprint += fmt::format("{}@{};", status.size, status.modified_ms);
  }
  return fingerprint;
}

Result<std::shared_ptr<const Context>> Context::load(Settings settings, Roles roles, io::FileSystem& files) {
  ERR_clear_error();
  auto context = std::make_shared<Context>();
  context->fingerprint_ = store_fingerprint(settings, files);
  Stores stores;
  TRY_ASSIGN(stores.keys, load_key_store(settings.key_store, files));
  TRY_ASSIGN(stores.trust, load_trust_store(settings.trust_store, files));
  const config::Properties jvm = jvm_properties();
  TRY(check_jvm_properties(jvm, settings, files));
  if (!settings.trust_store.is_set() && (roles.connects || settings.client_auth != ClientAuth::kNone)) {
    TRY_ASSIGN(stores.trust, load_jvm_trust_store(jvm, files));
  }
  if (roles.accepts && stores.keys.keys.empty())
    return invalid_config("there is no key store. Set ssl.keystore.location");
  if (roles.accepts && settings.client_auth != ClientAuth::kNone && stores.trust.trusted.empty())
    return invalid_config(
        "ssl.client.auth asks for client certificates, but there is no trust store, so any customer of a "
        "public "
        "authority could log in. Set ssl.truststore.location");
  if (roles.accepts) {
    TRY_ASSIGN(context->server_, make_ssl_context(settings, stores, false, files));
  }
  if (roles.connects) {
    TRY_ASSIGN(context->client_, make_ssl_context(settings, stores, true, files));
  }
  for (const KeyEntry& entry : stores.keys.keys)
    context->identities_.push_back(identity_of(entry.chain.front().get()));
  context->settings_ = std::move(settings);
  return context;
}

}  // namespace moldau::tls

#include "security/tls/validation.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "base/ascii.h"
#include "io/ip_address.h"
#include "security/tls/session.h"
#include "security/tls/verification.h"

namespace moldau::tls {
namespace {

Status check_identities(const Context& before, const Context& after) {
  const auto &old_ones = before.identities(), &new_ones = after.identities();
  if (old_ones.empty() != new_ones.empty())
    return invalid_config("a key store cannot be added to a running listener, or removed from it");
  const Settings& settings = after.settings();
  if (settings.allows_dn_changes && settings.allows_san_changes) return {};
  if (old_ones.size() != new_ones.size())
    return invalid_config(fmt::format("the new key store has {} keys, and the present one has {}",
                                      new_ones.size(), old_ones.size()));
  for (size_t i = 0; i < old_ones.size(); ++i) {
    if (!settings.allows_dn_changes && !equal_ignoring_case(old_ones[i].subject, new_ones[i].subject))
      return invalid_config(
          fmt::format("the new certificate is for {}, not for {}; ssl.allow.dn.changes is false",
                      new_ones[i].subject, old_ones[i].subject));
    for (const std::string& name : old_ones[i].alternative_names)
      if (!settings.allows_san_changes && !std::ranges::binary_search(new_ones[i].alternative_names, name))
        return invalid_config(
            fmt::format("the new certificate lacks {}; ssl.allow.san.changes is false", name));
  }
  return {};
}

Status check_validity(const Context& before, const Context& after, WallMs now_ms) {
  const auto is_early = [now_ms](const Context::Identity& identity) {
    return now_ms < identity.valid_from_ms;
  };
  const auto is_invalid = [&](const Context::Identity& identity) {
    return is_early(identity) || identity.expires_ms < now_ms;
  };
  if (std::ranges::count_if(after.identities(), is_invalid) <=
      std::ranges::count_if(before.identities(), is_invalid))
    return {};
  return invalid_config(std::ranges::any_of(after.identities(), is_early)
                            ? "the new certificate is not valid yet"
                            : "the new certificate has expired");
}

// The trusted certificates, if the context verifies peers with its own store, and the intermediates of its key.
std::vector<X509*> authorities_of(const Context& context) {
  SSL_CTX* ssl = context.client() ? context.client() : context.server();
  std::vector<X509*> all;
  if (context.settings().trust_store.is_set()) {
    STACK_OF(X509)* trusted = X509_STORE_get1_all_certs(SSL_CTX_get_cert_store(ssl));
    for (int i = 0; i < sk_X509_num(trusted); ++i) all.push_back(sk_X509_value(trusted, i));
    sk_X509_pop_free(trusted, X509_free);  // the context keeps them alive
  }
  STACK_OF(X509)* chain = nullptr;
  SSL_CTX_get0_chain_certs(ssl, static_cast<void*>(&chain));
  for (int i = 0; i < sk_X509_num(chain); ++i)
    if (X509_self_signed(sk_X509_value(chain, i), 0) != 1) all.push_back(sk_X509_value(chain, i));
  return all;
}

// The certificate of each key. The context is shared, so a connection's copy of its keys is stepped through.
std::vector<X509*> own_certificates(const Context& context) {
  const Owned<SSL, SSL_free> ssl(SSL_new(context.server() ? context.server() : context.client()));
  std::vector<X509*> all;
  for (long step = SSL_CERT_SET_FIRST; ssl && SSL_set_current_cert(ssl.get(), step) == 1;
       step = SSL_CERT_SET_NEXT)
    all.push_back(SSL_get_certificate(ssl.get()));  // the context keeps it alive
  return all;
}

bool expires_by(const X509* certificate, WallMs time_ms) {
  return ASN1_TIME_cmp_time_t(X509_get0_notAfter(certificate), time_ms / 1000) < 0;
}

}  // namespace

std::vector<std::string> authority_warnings(const Context& context, WallMs now_ms, WallMs soon_ms) {
  std::map<std::string_view, std::set<std::string>> subjects;  // by cause
  for (X509* authority : authorities_of(context)) {
    const auto note = [&](std::string_view cause) { subjects[cause].insert(printable_subject(authority)); };
    if (expires_by(authority, now_ms))
      note(
          "has expired. Peers that depend on it are refused, although Kafka accepts an expired trusted "
          "certificate");
    else if (expires_by(authority, soon_ms))
      note("expires soon. Peers that depend on it will be refused");
    if (has_weak_signature(authority))
      note(
          "is signed with SHA-1 or MD5. Unlike Kafka, Moldau refuses the certificates below it that are "
          "signed so too");
    if (context.settings().client_auth != ClientAuth::kNone && X509_check_ca(authority) != 0 &&
        (X509_get_extended_key_usage(authority) & (XKU_SSL_CLIENT | XKU_ANYEKU)) == 0)
      note("has an extended key usage without clientAuth. Unlike Kafka, Moldau refuses the clients below it");
  }
  std::vector<std::string> warnings;
  warnings.reserve(subjects.size());
  for (const auto& [cause, names] : subjects)
    warnings.push_back(fmt::format("the certificate of the authority {}{} {}", *names.begin(),
                                   names.size() > 1 ? fmt::format(" (and {} more)", names.size() - 1) : "",
                                   cause));
  return warnings;
}

std::vector<std::string> identity_warnings(const Context& context) {
  std::vector<std::string> warnings;
  for (X509* certificate : own_certificates(context))
    if (only_seems_self_signed(certificate))
      warnings.push_back(
          fmt::format("the certificate of {} {}", printable_subject(certificate), kIssuersNameAdvice));
  return warnings;
}

bool is_valid_for_host(const Context& context, std::string host) {
  if (host.size() > 1 && host.ends_with('.')) host.pop_back();
  const auto address = io::address_bytes(host);
  return std::ranges::any_of(own_certificates(context), [&](X509* certificate) {
    return address ? X509_check_ip(certificate, as_bytes(*address).data(), address->size(), 0) == 1
                   : X509_check_host(certificate, host.data(), host.size(), 0, nullptr) == 1;
  });
}

Status check_handshake(const std::shared_ptr<const Context>& client,
                       const std::shared_ptr<const Context>& server, WallMs now_ms) {
  constexpr int kMaxFlights = 8;
  Session connecting(client, "", now_ms), accepting(server, std::nullopt, now_ms);
  std::string flight;
  int finished = 0;
  for (int i = 0; i < kMaxFlights && finished < 2; ++i) {
    const std::string received = std::exchange(flight, {});
    Bytes in = as_bytes(received);
    const auto done = (i % 2 == 0 ? connecting : accepting).handshake(in, flight);
    if (!done) return invalid_config(done.error().message);
    finished = *done ? finished + 1 : 0;
  }
  return finished == 2 ? Status() : invalid_config("the TLS handshake does not end");
}

Status check_replacement(const std::shared_ptr<const Context>& before,
                         const std::shared_ptr<const Context>& after, bool between_brokers, WallMs now_ms) {
  TRY(check_identities(*before, *after));
  TRY(check_validity(*before, *after, now_ms));
  if (!before->settings().trust_store.is_set() && after->settings().trust_store.is_set())
    return invalid_config("a trust store cannot be added to a running listener");
  if (!between_brokers) return {};
  Status usable = check_handshake(after, after, now_ms);
  // An expired certificate passes no check, and must still be replaceable.
  if (usable && check_handshake(before, before, now_ms)) {
    usable = check_handshake(before, after, now_ms);
    if (usable) usable = check_handshake(after, before, now_ms);
  }
  if (usable) return {};
  return invalid_config("brokers could not connect to each other with the new stores: " +
                        usable.error().message);
}

}  // namespace moldau::tls

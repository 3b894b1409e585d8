#include "security/sasl/mechanisms/signing_key.h"

#include <cjose/cjose.h>
#include <openssl/err.h>
#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <memory>

#include "base/bytes.h"
#include "security/sasl/mechanisms/text.h"

namespace moldau::sasl {
namespace {

constexpr size_t kMinRsaBytes = 256;

bool is_for_verifying(const json::Value& jwk) {
  if (const std::string use = text_member(jwk, "use"); !use.empty() && use != "sig") return false;
  const json::Value* operations = json::find(&jwk, "key_ops");
  if (!operations || operations->is_null()) return true;
  return std::ranges::any_of(json::elements(operations), [](const json::Value& operation) {
    return json::as_string(&operation) == "verify";
  });
}

// The RFC demands base64url, but some providers write standard base64, and Kafka reads both.
std::string bytes_member(const json::Value& jwk, std::string_view name) {
  std::string text = text_member(jwk, name);
  std::erase_if(text, [](char c) { return c == '\r' || c == '\n' || c == ' '; });
  std::ranges::replace(text, '+', '-');
  std::ranges::replace(text, '/', '_');
  return parse_base64url(text).value_or("");
}

// Providers that use Java's BigInteger add or omit leading zeros, and cjose needs the curve's exact size.
std::string coordinate_member(const json::Value& jwk, std::string_view name, std::string_view curve) {
  size_t size = 32;
  if (curve == "P-384") size = 48;
  if (curve == "P-521") size = 66;
  std::string bytes = bytes_member(jwk, name);
  bytes.erase(0, bytes.find_first_not_of('\0'));
  if (bytes.empty() || bytes.size() > size) return "";
  return base64url(std::string(size - bytes.size(), '\0') + bytes);
}

SigningKey::Verifier cjose_verifier(const json::Object& public_members) {
  for (const auto& member : public_members)
    if (member.value().as_string().empty()) return nullptr;
  const std::string text = json::serialize(public_members);
  cjose_err import_error{};
  cjose_jwk_t* imported = cjose_jwk_import(text.data(), text.size(), &import_error);
  if (!imported) return nullptr;
  return [key = std::shared_ptr<cjose_jwk_t>(imported, cjose_jwk_release)](std::string_view token,
                                                                           std::string_view algorithm) {
    cjose_err error{};
    // cjose keeps the digest in this object, so each key gets a new one.
    const std::unique_ptr<cjose_jws_t, decltype(&cjose_jws_release)> jws(
        cjose_jws_import(token.data(), token.size(), &error), cjose_jws_release);
    // Two parsers may disagree about a header that repeats a member.
    const char* seen = jws ? cjose_header_get(cjose_jws_get_protected(jws.get()), "alg", &error) : nullptr;
    const bool valid = seen && seen == algorithm && cjose_jws_verify(jws.get(), key.get(), &error);
    ERR_clear_error();
    return valid;
  };
}

SigningKey::Verifier eddsa_verifier(std::string_view curve, std::string_view point) {
  if (curve != "Ed25519" && curve != "Ed448") return nullptr;
  EVP_PKEY* imported = EVP_PKEY_new_raw_public_key(curve == "Ed448" ? EVP_PKEY_ED448 : EVP_PKEY_ED25519,
                                                   nullptr, as_bytes(point).data(), point.size());
  if (!imported) return nullptr;
  return [key = std::shared_ptr<EVP_PKEY>(imported, EVP_PKEY_free)](std::string_view token,
                                                                    std::string_view /*algorithm*/) {
    const size_t signed_size = token.rfind('.');
    const std::string signature = parse_base64url(token.substr(signed_size + 1)).value_or("");
    const std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> context(EVP_MD_CTX_new(), EVP_MD_CTX_free);
    const bool valid = context &&
                       EVP_DigestVerifyInit(context.get(), nullptr, nullptr, nullptr, key.get()) == 1 &&
                       EVP_DigestVerify(context.get(), as_bytes(signature).data(), signature.size(),
                                        as_bytes(token).data(), signed_size) == 1;
    ERR_clear_error();
    return valid;
  };
}

}  // namespace

std::optional<SigningKey> import_signing_key(const json::Value& jwk) {
  if (!is_for_verifying(jwk)) return std::nullopt;
  const std::string type = text_member(jwk, "kty"), curve = text_member(jwk, "crv");
  SigningKey key{text_member(jwk, "kid"), text_member(jwk, "alg"), type == "EC" ? curve : type, nullptr};
  if (type == "RSA") {
    const std::string modulus = bytes_member(jwk, "n");
    if (modulus.size() < kMinRsaBytes) return std::nullopt;
    key.has_signed = cjose_verifier(
        json::Object{{"kty", type}, {"n", base64url(modulus)}, {"e", base64url(bytes_member(jwk, "e"))}});
  } else if (type == "EC") {
    key.has_signed = cjose_verifier(json::Object{{"kty", type},
                                                 {"crv", curve},
                                                 {"x", coordinate_member(jwk, "x", curve)},
                                                 {"y", coordinate_member(jwk, "y", curve)}});
  } else if (type == "OKP") {
    key.has_signed = eddsa_verifier(curve, bytes_member(jwk, "x"));
  }
  ERR_clear_error();  // TLS reads this thread's error queue
  if (!key.has_signed) return std::nullopt;
  return key;
}

std::string_view key_kind_of(std::string_view algorithm) {
  constexpr std::array<std::string_view, 6> kRsa = {"RS256", "RS384", "RS512", "PS256", "PS384", "PS512"};
  if (std::ranges::find(kRsa, algorithm) != kRsa.end()) return "RSA";
  if (algorithm == "EdDSA") return "OKP";
  if (algorithm == "ES256") return "P-256";
  if (algorithm == "ES384") return "P-384";
  return algorithm == "ES512" ? "P-521" : "";
}

std::string text_member(const json::Value& object, std::string_view name) {
  return std::string(json::as_string(json::find(&object, name)).value_or(""));
}

}  // namespace moldau::sasl

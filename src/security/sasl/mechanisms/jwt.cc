#include "security/sasl/mechanisms/jwt.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "base/json/json.h"
#include "base/quote.h"
#include "base/text_decoder.h"
#include "base/utf8.h"
#include "config/value.h"
#include "security/sasl/mechanisms/signing_key.h"
#include "security/sasl/mechanisms/text.h"

namespace moldau::sasl {

namespace {

constexpr size_t kMaxKeys = 1000;
constexpr size_t kMaxKeysTried = 8;  // for a token without a key id

struct TokenParts {
  json::Value header, claims;
  std::string_view signature;
};

Result<TokenParts> split_token(std::string_view token) {
  if (token.size() > kMaxJwtBytes)
    return login_failed(fmt::format("the token is longer than {} bytes", kMaxJwtBytes));
  const auto parts = split(token, '.', 4);
  if (parts.size() != 3) return login_failed("the token is not a JWT of three parts");
  auto header = json::parse(parse_base64url(parts[0]).value_or(""));
  auto claims = json::parse(parse_base64url(parts[1]).value_or(""));
  if (!header || !claims || !header->is_object() || !claims->is_object())
    return login_failed("the token's header or claims are not a JSON object");
  return TokenParts{*std::move(header), *std::move(claims), parts[2]};
}

Status verify_signature(std::string_view token, const TokenParts& parts, const KeySet& keys) {
  const std::string algorithm = text_member(parts.header, "alg"), id = text_member(parts.header, "kid");
  const std::string_view kind = key_kind_of(algorithm);
  if (kind.empty()) return login_failed(fmt::format("the algorithm {} is not accepted", quote(algorithm)));
  if (json::find(&parts.header, "crit")) return login_failed("the token has critical header parameters");
  if (parse_base64url(parts.signature).value_or("").empty())
    return login_failed("the token has no signature");
  size_t tried = 0;
  for (const auto& key : keys.keys()) {
    if (key->kind != kind || (!id.empty() && key->id != id)) continue;
    if (!key->algorithm.empty() && key->algorithm != algorithm) continue;
    if (key->has_signed(token, algorithm)) return {};
    if (++tried == kMaxKeysTried) break;
  }
  if (tried > 0) return login_failed("the token's signature is wrong");
  return fail(ErrorCode::kResourceNotFound,
              fmt::format("the key set has no {} key with the id {}", algorithm, quote(id)));
}

// None if the claim is absent.
Result<std::optional<WallMs>> time_claim(const json::Value& claims, std::string_view name) {
  const json::Value* value = json::find(&claims, name);
  if (!value) return std::nullopt;
  const double seconds = value->is_number() ? value->to_number<double>() : -1;
  if (std::isnan(seconds) || seconds < 0)
    return login_failed(fmt::format("the token's claim {} is not a time", name));
  return std::llround(std::min(seconds, 1e15) * 1000);
}

// A claim that is a string or an array of strings.
std::vector<std::string_view> texts_claim(const json::Value& claims, std::string_view name) {
  const json::Value* value = json::find(&claims, name);
  if (const auto one = json::as_string(value)) return {*one};
  std::vector<std::string_view> texts;
  for (const json::Value& element : json::elements(value))
    texts.push_back(json::as_string(&element).value_or(""));
  return texts;
}

Status check_scopes(const json::Value& claims, const JwtRules& rules) {
  std::vector<std::string_view> scopes;
  for (const std::string_view text : texts_claim(claims, rules.scope_claim))
    std::ranges::copy(split(text, ' ', kMaxJwtBytes), std::back_inserter(scopes));
  for (const std::string& required : rules.required_scopes) {
    if (std::ranges::find(scopes, required) == scopes.end())
      return fail(ErrorCode::kClusterAuthorizationFailed, "the token lacks the scope " + quote(required));
  }
  return {};
}

Result<Identity> check_claims(const json::Value& claims, const JwtRules& rules, WallMs now) {
  TRY_ASSIGN(const auto expires, time_claim(claims, "exp"));
  TRY_ASSIGN(const auto not_before, time_claim(claims, "nbf"));
  TRY_ASSIGN(const auto issued, time_claim(claims, "iat"));
  if (!expires) return login_failed("the token has no claim exp");
  if (wall_after(*expires, rules.clock_skew_ms) <= now) return login_failed("the token has expired");
  if (not_before && *not_before > wall_after(now, rules.clock_skew_ms))
    return login_failed("the token is not valid yet");
  if (issued && *issued > *expires) return login_failed("the token expires before it was issued");
  if (rules.issuer && text_member(claims, "iss") != *rules.issuer) {
    return login_failed(fmt::format("the token's issuer {} is not sasl.oauthbearer.expected.issuer",
                                    quote(text_member(claims, "iss"))));
  }
  const auto audiences = texts_claim(claims, "aud");
  if (!rules.audiences.empty() && std::ranges::find_first_of(audiences, rules.audiences) == audiences.end())
    return login_failed("the token names no audience of sasl.oauthbearer.expected.audience");
  const std::string subject(config::trim(text_member(claims, rules.subject_claim)));
  if (subject.empty() || !is_utf8(subject))
    return login_failed("the token has no user name in the claim " + quote(rules.subject_claim));
  TRY(check_scopes(claims, rules));
  return Identity{.name = subject, .expires = expires};
}

Status add_unsecured_claim(json::Object& claims, std::string_view option, const std::string& value) {
  const auto parts = split(option, '_', 2);
  if (parts.size() != 2) return {};
  const std::string_view kind = parts[0], name = parts[1];
  if (kind == "unsecuredLoginStringClaim") {
    claims[name] = value;
  } else if (kind == "unsecuredLoginNumberClaim") {
    const auto number = config::parse_number(value);
    if (!number) return invalid_config(fmt::format("the JAAS option {} is not a number", quote(option)));
    claims[name] = *number;
  } else if (kind == "unsecuredLoginListClaim" && !value.empty()) {  // its first character is the separator
    claims[name] = json::array_of(split(std::string_view(value).substr(1), value.front(), kMaxJwtBytes));
  }
  return {};
}

}  // namespace

Result<std::shared_ptr<const KeySet>> KeySet::parse(std::string_view document) {
  const auto text = decode_text(document);
  if (!text) return invalid_config(text.error().message);
  const auto root = json::parse(*text);
  const json::Value* list = root ? json::find(&*root, "keys") : nullptr;
  if (!list || !list->is_array()) return invalid_config("it is not a JSON object with an array of keys");
  auto set = std::make_shared<KeySet>();
  const auto entries = json::elements(list);
  for (const json::Value& entry : entries.first(std::min(entries.size(), kMaxKeys)))
    if (auto key = import_signing_key(entry))
      set->keys_.push_back(std::make_shared<const SigningKey>(*std::move(key)));

  return set;
}

Result<Identity> verify_jwt(std::string_view token, const KeySet& keys, const JwtRules& rules, WallMs now) {
  TRY_ASSIGN(const TokenParts parts, split_token(token));
  TRY(verify_signature(token, parts, keys));
  if (!json::find(&parts.claims, "iat")) return login_failed("the token has no claim iat");
  return check_claims(parts.claims, rules, now);
}

Result<Identity> read_unsecured_jwt(std::string_view token, const JwtRules& rules, WallMs now) {
  TRY_ASSIGN(const TokenParts parts, split_token(token));
  if (text_member(parts.header, "alg") != "none" || !parts.signature.empty())
    return login_failed("the token is signed, and the listener is configured for unsecured tokens");
  TRY_ASSIGN(const auto issued, time_claim(parts.claims, "iat"));
  if (issued && *issued > wall_after(now, rules.clock_skew_ms))
    return login_failed("the token was issued in the future");
  return check_claims(parts.claims, rules, now);
}

Result<std::string> make_unsecured_jwt(const config::Properties& options, WallMs now) {
  json::Object claims;
  for (const auto& [option, value] : options) TRY(add_unsecured_claim(claims, option, value));
  const auto named = options.find("unsecuredLoginPrincipalClaimName");
  const std::string subject_claim = named == options.end() ? "sub" : named->second;
  if (!claims.contains(subject_claim))
    return invalid_config("the JAAS entry has no option unsecuredLoginStringClaim_" + subject_claim);
  const auto lifetime = options.find("unsecuredLoginLifetimeSeconds");
  const auto seconds = lifetime == options.end() ? 3600 : config::parse_integer(lifetime->second).value_or(0);
  if (seconds <= 0 || seconds > INT32_MAX)
    return invalid_config("the JAAS option unsecuredLoginLifetimeSeconds is not a positive number");
  claims["iat"] = now / 1000;
  claims["exp"] = now / 1000 + seconds;
  return fmt::format("{}.{}.", base64url(R"({"alg":"none"})"), base64url(json::serialize(claims)));
}

std::optional<WallMs> jwt_expiry(std::string_view token) {
  const auto parts = split_token(token);
  return parts ? time_claim(parts->claims, "exp").value_or(std::nullopt) : std::nullopt;
}

}  // namespace moldau::sasl

#include <gtest/gtest.h>

#include "protocol/base64.h"
#include "security/sasl/mechanisms/jwt.h"
#include "security/sasl/mechanisms/oauthbearer.h"
#include "security/sasl/mechanisms/plain.h"
#include "security/sasl/mechanisms/scram.h"

namespace moldau::sasl {
namespace {

using namespace std::string_literals;

constexpr WallMs kNow = 1'800'000'000'000;

// The identity, or the cause of the failure on either side.
std::expected<Identity, std::string> exchange(ClientMechanism& client, ServerMechanism& server,
                                              WallMs now = kNow) {
  ServerStep last;
  for (;;) {
    const ClientResult message = client.step(last.response.value_or(""));
    if (!message) return std::unexpected(message.error().message);
    if (!*message) return last.identity.value();
    const ServerResult result = server.step(**message, now);
    if (!result) return std::unexpected(result.error().cause);
    last = *result;
  }
}

TEST(PlainTest, AcceptsOnlyTheExactMessageOfAKnownUser) {
  const config::Properties users{{"alice", "secret"}, {"bob", "other"}, {"empty", ""}};
  const auto step = [&](const std::string& message) { return plain_server(users)->step(message, kNow); };
  EXPECT_EQ(step("\0alice\0secret"s)->identity->name, "alice");
  EXPECT_EQ(step("alice\0alice\0secret"s)->identity->name, "alice");
  for (const std::string& message :
       {"bob\0alice\0secret"s, "\0alice\0secret\0"s, "\0\0alice\0secret"s, "alice\0secret"s, "\0\0secret"s,
        "\0alice\0"s, "\0empty\0"s, "\0alice\0secre"s, "\0alice\0other"s, "\0carol\0secret"s, ""s,
        "\0alice\0"s + std::string(1 << 20, 'x')}) {
    const ServerResult result = step(message);
    ASSERT_FALSE(result) << message.substr(0, 30);
    EXPECT_FALSE((result.error().cause + result.error().for_client).contains("secre"));
  }
  EXPECT_EQ(step("\0carol\0x"s).error().for_client, step("\0alice\0x"s).error().for_client);
  EXPECT_EQ(exchange(*plain_client("bob", "other"), *plain_server(users))->name, "bob");
}

// The example of RFC 7677.
constexpr std::string_view kClientNonce = "rOprNGfwEbeRWgbNEkqO";
constexpr std::string_view kServerNonce = "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
constexpr std::string_view kClientFirst = "n,,n=user,r=rOprNGfwEbeRWgbNEkqO";
constexpr std::string_view kServerFirst =
    "r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096";
constexpr std::string_view kClientFinal =
    "c=biws,r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,p=dHzbZapWIk4jUhN+"
    "Ute9ytag9zjfMHgsqmmiz7AndVQ=";
constexpr std::string_view kServerFinal = "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=";

class ExampleUsers final : public ScramUsers {
 public:
  std::optional<ScramKeys> user(ScramMechanism mechanism, const std::string& name) const override {
    if (name != "user" && name != "a,b=c" && name != "weak") return std::nullopt;
    return derive_scram_keys(mechanism, "pencil", *protocol::parse_base64("W22ZaJ0SNY7soEsUEjb6gQ=="),
                             name == "weak" ? 4095 : 4096);
  }
  std::optional<TokenSecret> token(const std::string& id) const override {
    return id == "token" ? std::optional(TokenSecret{"owner", "hmac", kNow + 1}) : std::nullopt;
  }
};

std::unique_ptr<ServerMechanism> example_server(ScramMechanism mechanism = ScramMechanism::kSha256,
                                                std::string_view nonce = kServerNonce) {
  return scram_server(mechanism, std::make_unique<ExampleUsers>(), std::string(nonce), {"key"});
}

std::unique_ptr<ClientMechanism> example_client(ScramLogin login = {"user", "pencil"},
                                                ScramMechanism mechanism = ScramMechanism::kSha256) {
  return scram_client(mechanism, std::move(login), std::string(kClientNonce));
}

TEST(ScramTest, BothSidesFollowTheExampleOfTheRfc) {
  const auto server = example_server();
  EXPECT_EQ(server->step(kClientFirst, kNow)->response, kServerFirst);
  const ServerResult last = server->step(kClientFinal, kNow);
  EXPECT_EQ(last->response, kServerFinal);
  EXPECT_EQ(last->identity->name, "user");
  const auto client = example_client();
  EXPECT_EQ(client->step("").value(), kClientFirst);
  EXPECT_EQ(client->step(kServerFirst).value(), kClientFinal);
  EXPECT_EQ(client->step(kServerFinal).value(), std::nullopt);
}

TEST(ScramTest, NamesAreEscapedAndMechanismsDoNotMix) {
  constexpr auto kSha512 = ScramMechanism::kSha512;
  EXPECT_EQ(exchange(*example_client({"a,b=c", "pencil"}, kSha512), *example_server(kSha512))->name, "a,b=c");
  EXPECT_FALSE(exchange(*example_client(), *example_server(kSha512)));
  EXPECT_FALSE(exchange(*example_client({"user", "pen"}), *example_server()));
  EXPECT_FALSE(exchange(*example_client({"weak", "pencil"}), *example_server()));
}

TEST(ScramTest, MalformedFirstMessagesAreRejected) {
  for (const char* message : {"", "n,,", "y,,n=user,r=x", "p=tls-unique,,n=user,r=x", "n,a=other,n=user,r=x",
                              "n,,n=user", "n,,r=x,n=user", "n,,n=user,r=", "n,,n=user,r=x,n=other",
                              "n,,n=us=er,r=x", "n,,m=ext,n=user,r=x", "n,,n=user,r=a b", "n,,n=\xff,r=x"})
    EXPECT_FALSE(example_server()->step(message, kNow)) << message;
  EXPECT_TRUE(example_server()->step("n,a=user,n=user,r=x,other=extension", kNow));
}

TEST(ScramTest, FinalMessageNeedsTheWholeNonceEvenWithAValidProof) {
  const std::string nonce = std::string(kClientNonce) + std::string(kServerNonce);
  const std::string salted = salted_password(ScramMechanism::kSha256, "pencil",
                                             *protocol::parse_base64("W22ZaJ0SNY7soEsUEjb6gQ=="), 4096);
  const auto accepts = [&](const std::string& without_proof) {
    const std::string transcript =
        std::string(kClientFirst.substr(3)) + "," + std::string(kServerFirst) + "," + without_proof;
    std::string proof =
        scram_hmac(ScramMechanism::kSha256, stored_key(ScramMechanism::kSha256, salted), transcript);
    const std::string key = client_key(ScramMechanism::kSha256, salted);
    for (size_t i = 0; i < proof.size(); ++i) proof[i] = static_cast<char>(proof[i] ^ key[i]);
    const auto server = example_server();
    return server->step(kClientFirst, kNow) &&
           server->step(without_proof + ",p=" + protocol::to_base64(as_bytes(proof)), kNow);
  };
  EXPECT_TRUE(accepts("c=biws,r=" + nonce));
  EXPECT_TRUE(accepts("c=biws,r=" + std::string(kClientNonce) + nonce));
  EXPECT_FALSE(accepts("c=biws,r=x" + nonce));
  EXPECT_FALSE(accepts("c=biws,r=" + nonce + "x"));
  EXPECT_FALSE(accepts("c=biws,r=" + std::string(kServerNonce)));
  EXPECT_FALSE(accepts("c=eSws,r=" + nonce));
  EXPECT_FALSE(accepts("c=biws,r=" + nonce + ",r=" + nonce));
}

TEST(ScramTest, ReplayedOrBrokenProofsAreRejected) {
  const auto other = example_server(ScramMechanism::kSha256, "another");
  ASSERT_TRUE(other->step(kClientFirst, kNow));
  EXPECT_FALSE(other->step(kClientFinal, kNow));
  const std::string front(kClientFinal.substr(0, kClientFinal.rfind(',')));
  for (const char* proof : {"", ",p=", ",p=!!!!", ",p=AAAA"}) {
    const auto server = example_server();
    ASSERT_TRUE(server->step(kClientFirst, kNow));
    EXPECT_FALSE(server->step(front + proof, kNow)) << proof;
  }
}

TEST(ScramTest, UnknownUserGetsAStableChallenge) {
  const auto challenge = [](std::string_view first) { return example_server()->step(first, kNow)->response; };
  EXPECT_EQ(challenge("n,,n=nobody,r=x"), challenge("n,,n=nobody,r=x"));
  EXPECT_NE(challenge("n,,n=nobody,r=x"), challenge("n,,n=somebody,r=x"));
  EXPECT_NE(challenge("n,,n=nobody,r=x"), challenge("n,,n=nobody,r=x,tokenauth=true"));
  EXPECT_FALSE(example_server()->step("n,,n=nobody,r=" + std::string(5000, 'x'), kNow));
  EXPECT_FALSE(exchange(*example_client({"nobody", "pencil"}), *example_server()));
}

TEST(ScramTest, TokenAuthenticatesItsOwnerUntilItExpires) {
  const ScramLogin login{"token", protocol::to_base64(as_bytes("hmac")), true};
  const auto identity = exchange(*example_client(login), *example_server());
  EXPECT_EQ(identity->name, "owner");
  EXPECT_TRUE(identity->token_authenticated);
  EXPECT_EQ(identity->expires, kNow + 1);
  EXPECT_FALSE(exchange(*example_client(login), *example_server(), kNow + 1));
  EXPECT_FALSE(exchange(*example_client({login.user, login.password, false}), *example_server()));
  EXPECT_FALSE(exchange(*example_client({"user", "pencil", true}), *example_server()));
  EXPECT_FALSE(exchange(*example_client({"unknown", "", true}), *example_server()));
}

TEST(ScramTest, ClientDistrustsTheServer) {
  const std::string nonce = "r=" + std::string(kClientNonce);
  for (const std::string& challenge :
       {nonce + "x,s=AAAA,i=2000000000", nonce + "x,s=AAAA,i=1", nonce + ",s=AAAA,i=4096",
        "r=other,s=AAAA,i=4096"s, nonce + "x,s=!,i=4096", ""s}) {
    const auto client = example_client();
    ASSERT_TRUE(client->step(""));
    EXPECT_FALSE(client->step(challenge)) << challenge;
  }
  for (const char* last : {"", "v=AAAA", "e=other-error"}) {
    const auto client = example_client();
    ASSERT_TRUE(client->step("") && client->step(kServerFirst));
    EXPECT_FALSE(client->step(last)) << last;
  }
}

std::unique_ptr<ServerMechanism> unsecured_server(const JwtRules& rules = {}) {
  return oauthbearer_server(
      [rules](std::string_view token, WallMs now) { return read_unsecured_jwt(token, rules, now); });
}

TEST(OAuthBearerTest, UnsecuredTokenIsCheckedForItsTimeAndScopes) {
  const std::string token =
      make_unsecured_jwt(
          {{"unsecuredLoginStringClaim_sub", "alice"}, {"unsecuredLoginListClaim_scope", "|a|b"}}, kNow)
          .value();
  const auto run = [&](const JwtRules& rules, WallMs now) {
    return exchange(*oauthbearer_client(token, {{"trace", "1"}}), *unsecured_server(rules), now);
  };
  EXPECT_EQ(run({.required_scopes = {"b"}}, kNow)->name, "alice");
  EXPECT_EQ(run({}, kNow)->expires, kNow + 3'600'000);
  EXPECT_EQ(run({}, kNow + 3'600'000).error(), "the token has expired");
  EXPECT_TRUE(run({.clock_skew_ms = 1}, kNow + 3'600'000));
  EXPECT_FALSE(run({}, kNow - 1));
  EXPECT_FALSE(run({.required_scopes = {"c"}}, kNow));
  EXPECT_FALSE(run({.subject_claim = "name"}, kNow));
  EXPECT_FALSE(unsecured_server()->step("n,a=bob,\1auth=Bearer " + token + "\1\1", kNow));
  EXPECT_TRUE(unsecured_server()->step("n,a=alice,\1auth=bearer " + token + "\1\1", kNow)->identity);
}

TEST(OAuthBearerTest, RejectionIsFinal) {
  const auto server = unsecured_server();
  EXPECT_EQ(server->step("n,,\1auth=Bearer x\1\1", kNow)->response, R"({"status":"invalid_token"})");
  const std::string token = make_unsecured_jwt({{"unsecuredLoginStringClaim_sub", "alice"}}, kNow).value();
  EXPECT_FALSE(server->step("n,,\1auth=Bearer " + token + "\1\1", kNow));
  for (const char* message : {"", "\1", "n,,\1\1", "n,,\1auth=Basic x\1\1", "n,,\1auth=Bearer x\1",
                              "n,,\1auth=Bearer x\1auth=Bearer y\1\1", "n,,\1a=b\1\1"})
    EXPECT_FALSE(unsecured_server()->step(message, kNow)) << message;
}

TEST(JwtTest, KeySetNeedsAPublicSigningKey) {
  for (const char* document : {R"({"keys":[]})", R"({"keys":[{"kty":"oct","k":"c2VjcmV0"}]})",
                               R"({"keys":[{"kty":"RSA","n":"AQAB","e":"AQAB"}]})",
                               R"({"keys":[{"kty":"EC","crv":"P-256","x":"AA","y":"AA"}, 1, {"kty":"EC"}]})"})
    EXPECT_TRUE(KeySet::parse(document).value()->keys().empty()) << document;
  for (const char* document : {"", "[]", "{}", R"({"keys":1})"})
    EXPECT_FALSE(KeySet::parse(document)) << document;
}

}  // namespace
}  // namespace moldau::sasl

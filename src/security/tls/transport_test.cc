// TLS on the simulator's sockets, which split reads and writes, have small windows, and wake their owners without a reason.
#include "security/tls/transport.h"

#include <gtest/gtest.h>

#include "security/tls/jvm_options.h"
#include "security/tls/principal_rules.h"
#include "security/tls/test_certificates.h"
#include "security/tls/validation.h"
#include "sim/sim_world.h"

namespace moldau::tls {
namespace {

using namespace std::chrono_literals;

test::Keys with(test::Keys keys, const test::Keys& more) {
  for (const auto& [key, value] : more) keys[key] = value;
  return keys;
}

struct End {
  std::unique_ptr<io::Socket> socket;
  std::string received;
  std::optional<io::IoError> error;
  size_t read_size = 70'000;

  // Like net::Connection, it waits after a short read.
  void read() {
    std::vector<uint8_t> space(read_size);
    for (;;) {
      const size_t half = space.size() / 2;
      const MutableBytes parts[] = {MutableBytes(space).first(half), MutableBytes(space).subspan(half)};
      const auto count = socket->read_some(parts);
      if (!count) {
        error = count.error();
        return;
      }
      received += as_text(Bytes(space).first(*count));
      if (*count < space.size()) return socket->when_readable([this] { read(); });
    }
  }
};

class TlsTransport : public ::testing::TestWithParam<uint64_t> {
 protected:
  TlsTransport()
      : world_({.seed = GetParam()}),
        server_(world_.add_node("server")),
        client_(world_.add_node("client")) {}
  ~TlsTransport() override {
    world_.crash(server_, sim::Crash::kProcessKill);
    world_.crash(client_, sim::Crash::kProcessKill);
  }

  Result<std::shared_ptr<const Context>> load(const test::Keys& keys, Roles roles = {true, true}) {
    TRY_ASSIGN(Settings settings, read_settings([&](std::string_view key) -> std::optional<std::string> {
                 return keys.contains(key) ? std::optional(keys.find(key)->second) : std::nullopt;
               }));
    return Context::load(std::move(settings), roles, server_.disk());
  }

  void listen(const test::Keys& keys, std::string_view rules = "DEFAULT") {
    accepting_.emplace(
        server_.runtime(), load(keys).value(),
        TransportOptions{5s, std::make_shared<PrincipalRules>(PrincipalRules::parse(rules).value())});
    server_.post([this] {
      listener_ = *accepting_->listen({"server", 1}, server_.runtime().lanes().first(1),
                                      [this](io::Lane&, auto socket) {
                                        accepted_.socket = std::move(socket);
                                        if (server_reads_) accepted_.read();
                                      });
    });
    ASSERT_TRUE(until([this] { return listener_ != nullptr; }));
  }

  // Returns the client's error, or "connected".
  std::string connect(const test::Keys& keys) {
    connecting_.emplace(client_.runtime(), load(keys, {.connects = true}).value());
    return connect(*connecting_);
  }
  std::string connect(io::Transport& transport) {
    client_.post([&] {
      transport.connect(*client_.runtime().lanes()[0], {"server", 1}, [this](auto socket) {
        if (!socket) {
          connected_.error = socket.error();
          return;
        }
        connected_.socket = std::move(*socket);
        connected_.read();
      });
    });
    world_.run_for(2s);
    return connected_.error ? connected_.error->message : connected_.socket ? "connected" : "no result";
  }

  // A response as net::Connection sends it: a header, a range of a file, and the rest. Then it closes at once.
  void send_and_close(Bytes content, const io::File& file, size_t file_from, size_t file_to, size_t at) {
    while (at < content.size()) {
      const Bytes rest = at < file_from ? content.subspan(at, file_from - at) : content.subspan(at);
      const Bytes parts[] = {rest.first(rest.size() / 3), rest.subspan(rest.size() / 3)};
      const auto sent = at >= file_from && at < file_to
                            ? accepted_.socket->send_file(file, static_cast<int64_t>(at),
                                                          static_cast<int64_t>(file_to - at))
                            : accepted_.socket->write_some(parts, at < file_from);
      ASSERT_TRUE(sent) << sent.error().message;
      at += *sent;
      if (*sent == 0)
        return accepted_.socket->when_writable(
            [=, this, &file] { send_and_close(content, file, file_from, file_to, at); });
    }
    accepted_.socket.reset();
  }

  bool until(const std::function<bool()>& holds) { return world_.run_until(holds, 60s); }
  std::string server_error() const { return accepted_.error ? accepted_.error->message : "none"; }

  const test::Authority authority_;
  const test::Keys server_keys_ = authority_.stores("server", "server");
  sim::SimWorld world_;
  sim::SimNode &server_, &client_;
  std::optional<Transport> accepting_, connecting_;
  std::unique_ptr<io::Listener> listener_;
  End accepted_, connected_;
  bool server_reads_ = true;
};

TEST_P(TlsTransport, EveryByteArrivesAlthoughTheWriterClosesAtOnce) {
  const uint64_t seed = GetParam();
  listen(with(server_keys_, {{"ssl.enabled.protocols", seed % 2 == 0 ? "TLSv1.2" : "TLSv1.3"}}));
  connected_.read_size = seed % 3 == 0 ? 1000 : 70'000;
  ASSERT_EQ(connect(authority_.trust_store()), "connected");
  std::string content(1'500'000, '\0');
  for (char& byte : content) byte = static_cast<char>(world_.workload().next());
  const auto file = server_.disk().open("/segment", io::OpenMode::kCreate).value();
  ASSERT_TRUE(file->write_at(0, as_bytes(content)));
  server_.post([&] { send_and_close(as_bytes(content), *file, seed % 4 == 0 ? 9000 : 60, 1'200'000, 0); });
  ASSERT_TRUE(until([&] { return connected_.error.has_value(); }));
  EXPECT_TRUE(connected_.error->is_disconnect());
  EXPECT_TRUE(connected_.received == content) << connected_.received.size();
}

INSTANTIATE_TEST_SUITE_P(Seeds, TlsTransport, ::testing::Range<uint64_t>(1, 9));

using TlsHandshake = TlsTransport;

TEST_P(TlsHandshake, TheRulesMakeThePrincipal) {
  listen(with(server_keys_, {{"ssl.client.auth", "required"}}), "RULE:^CN=(.*)$/$1/U");
  ASSERT_EQ(connect(authority_.stores("alice", "client")), "connected");
  EXPECT_EQ(accepted_.socket->peer_principal(), "User:ALICE");
}

TEST_P(TlsHandshake, ASubjectWithoutARuleIsRefused) {
  listen(with(server_keys_, {{"ssl.client.auth", "requested"}}), "RULE:^CN=bob$/bob/");
  connect(authority_.stores("alice", "client"));
  EXPECT_TRUE(server_error().contains("gives no name for the subject 'CN=alice'")) << server_error();
}

TEST_P(TlsHandshake, TheHostNameIsVerified) {
  listen(authority_.stores("server", "other"));
  EXPECT_TRUE(connect(authority_.trust_store()).contains("not valid for server"));
}

TEST_P(TlsHandshake, AnEmptyAlgorithmSkipsTheHostName) {
  listen(authority_.stores("server", "other"));
  EXPECT_EQ(connect(with(authority_.trust_store(), {{"ssl.endpoint.identification.algorithm", ""}})),
            "connected");
}

TEST_P(TlsHandshake, CertificatesExpireByTheNodesClock) {
  listen(server_keys_);
  client_.jump_wall_clock(to_ms(std::chrono::years(10)));
  EXPECT_TRUE(connect(authority_.trust_store()).contains("expired"));
}

TEST_P(TlsHandshake, WaitsUntilTheServerReads) {
  server_reads_ = false;
  listen(server_keys_);
  EXPECT_EQ(connect(server_keys_), "no result");
  server_.post([this] { accepted_.read(); });
  EXPECT_TRUE(until([this] { return connected_.socket != nullptr; }));
}

TEST_P(TlsHandshake, AWaitingClientMeetsTheNewTrustStore) {
  server_reads_ = false;
  const test::Keys keys = with(server_keys_, {{"ssl.client.auth", "required"}});
  listen(keys);
  ASSERT_EQ(connect(server_keys_), "no result");
  accepting_->replace_context(load(with(keys, test::Authority("New CA").trust_store())).value());
  server_.post([this] { accepted_.read(); });
  EXPECT_TRUE(until([this] { return server_error().contains("not signed by a trusted authority"); }));
}

TEST_P(TlsHandshake, TwoTrustedAuthoritiesMayShareAName) {
  const test::Authority second, untrusted;
  test::Keys keys = with(server_keys_, {{"ssl.client.auth", "required"}});
  keys["ssl.truststore.certificates"] += second.trust_store().at("ssl.truststore.certificates");
  for (const test::Authority* issuer : {&authority_, &second, &untrusted}) {
    const auto client = load(with(issuer->stores("alice", "client"), authority_.trust_store())).value();
    EXPECT_EQ(check_handshake(client, load(keys).value(), WallMs{1'767'225'600'000}).has_value(),
              issuer != &untrusted);
  }
}

TEST_P(TlsHandshake, AnExpiredAuthorityIsNamed) {
  constexpr WallMs kIn2031 = 1'924'992'000'000;
  const auto context =
      load(authority_.stores("server", "server", test::Authority::kFrom, "20400101000000Z")).value();
  EXPECT_TRUE(check_handshake(context, context, kIn2031)
                  .error()
                  .message.contains("its authority CN=Test CA has expired"));
  EXPECT_TRUE(authority_warnings(*context, 0, 0).empty());
  EXPECT_TRUE(authority_warnings(*context, 0, kIn2031).at(0).contains("CN=Test CA expires soon"));
  EXPECT_TRUE(authority_warnings(*context, kIn2031, kIn2031).at(0).contains("CN=Test CA has expired"));
}

TEST_P(TlsHandshake, ASilentClientMeetsTheTimeLimit) {
  listen(server_keys_);
  ASSERT_EQ(connect(client_.runtime().transport()), "connected");
  EXPECT_EQ(server_error(), "none");
  world_.run_for(4s);
  EXPECT_EQ(server_error(), "the TLS handshake failed: it did not end within 5000 ms");
}

TEST_P(TlsHandshake, AReplacementKeepsTheNamesAndTheTrust) {
  const auto before = load(server_keys_).value();
  const auto result = [&](const test::Keys& keys, bool between_brokers) {
    const Status valid =
        check_replacement(before, load(keys).value(), between_brokers, WallMs{1'767'225'600'000});
    return valid ? "valid" : valid.error().message;
  };
  EXPECT_EQ(result(authority_.stores("server", "server"), true), "valid");
  EXPECT_TRUE(result(authority_.stores("other", "server"), false).contains("ssl.allow.dn.changes"));
  EXPECT_EQ(result(with(authority_.stores("other", "server"), {{"ssl.allow.dn.changes", "true"}}), true),
            "valid");
  EXPECT_TRUE(result(authority_.stores("server", "other"), false).contains("lacks DNS:server"));
  const test::Keys foreign = test::Authority("Other CA").stores("server", "server");
  EXPECT_EQ(result(foreign, false), "valid");
  EXPECT_TRUE(result(foreign, true).contains("brokers could not connect"));
}

TEST_P(TlsHandshake, AReplacementIsValidNow) {
  constexpr WallMs kIn2026 = 1'767'225'600'000;
  const auto valid = load(server_keys_).value();
  const auto early = load(authority_.stores("server", "server", "20270101000000Z")).value();
  const auto expired =
      load(authority_.stores("server", "server", "20200101000000Z", "20210101000000Z")).value();
  EXPECT_TRUE(check_replacement(valid, early, false, kIn2026).error().message.contains("not valid yet"));
  EXPECT_TRUE(check_replacement(valid, expired, false, kIn2026).error().message.contains("has expired"));
  EXPECT_TRUE(check_replacement(valid, early, false, kIn2026 + to_ms(std::chrono::years(2))));
  EXPECT_TRUE(check_replacement(expired, valid, true, kIn2026));
}

TEST_P(TlsHandshake, UnsupportedSettingsAreRefusedByName) {
  const test::Keys wrong = {{"ssl.engine.factory.class", "com.example.Factory"},
                            {"ssl.provider", "BCJSSE"},
                            {"ssl.keystore.type", "PKCS11"},
                            {"ssl.keystore.password", "secret"},
                            {"ssl.enabled.protocols", "TLSv1.1,TLSv1"},
                            {"ssl.cipher.suites", "ECDHE-RSA-AES128-GCM-SHA256"},
                            {"ssl.client.auth", "require"},
                            {"ssl.endpoint.identification.algorithm", "none"}};
  for (const auto& [key, value] : wrong) {
    const auto context = load(with(server_keys_, {{key, value}}));
    ASSERT_FALSE(context) << key;
    EXPECT_TRUE(context.error().message.contains(key)) << context.error().message;
    EXPECT_FALSE(context.error().message.contains("secret"));
  }
}

config::Properties jvm_of(test::Keys variables) {
  return jvm_properties([&](std::string_view name) { return variables[std::string(name)]; });
}

TEST(JvmOptions, HaveThePrecedenceAndQuotingOfJava) {
  EXPECT_EQ(jvm_of({{"JAVA_TOOL_OPTIONS", "-Da='x y' -Db=1"},
                    {"KAFKA_OPTS", "-Xmx1G\n-Db=it's -Dc=2 -Dd"},
                    {"_JAVA_OPTIONS", "-Dc=3"}}),
            (config::Properties{{"a", "x y"}, {"b", "it's"}, {"c", "3"}, {"d", ""}}));
}

TEST_P(TlsHandshake, JvmOptionsThatRestrictTlsAreRefused) {
  const auto accepts = [&](const std::string& options) {
    return check_jvm_properties(jvm_of({{"KAFKA_OPTS", options}}), {}, server_.disk()).has_value();
  };
  ASSERT_TRUE(server_.disk().replace("/dns", as_bytes(std::string_view("networkaddress.cache.ttl=5"))));
  ASSERT_TRUE(
      server_.disk().replace("/strict", as_bytes(std::string_view("jdk.certpath.disabledAlgorithms=RSA"))));
  EXPECT_TRUE(accepts("-Djava.security.properties=/dns -Dcom.sun.net.ssl.checkRevocation=false"));
  for (const char* option : {"-Djava.security.properties==/strict", "-Djava.security.properties=/none",
                             "@options", "-Dcom.sun.net.ssl.checkRevocation=true",
                             "-Djdk.tls.namedGroups=x448", "-Djdk.tls.server.cipherSuites=A"})
    EXPECT_FALSE(accepts(option)) << option;
}

INSTANTIATE_TEST_SUITE_P(OneSeed, TlsHandshake, ::testing::Values(1));

}  // namespace
}  // namespace moldau::tls

#include "security/sasl/mechanisms/settings.h"

#include <gtest/gtest.h>

namespace moldau::sasl {
namespace {

const std::string kPlainEntry = "org.apache.kafka.common.security.plain.PlainLoginModule required ";
const std::string kScramEntry = "org.apache.kafka.common.security.scram.ScramLoginModule required ";
const std::string kOAuthEntry =
    "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required;";
const std::string kOAuthHandlerKey = "listener.name.out.oauthbearer.sasl.server.callback.handler.class";
const std::string kUnsignedHandler =
    "org.apache.kafka.common.security.oauthbearer.internals.unsecured."
    "OAuthBearerUnsecuredValidatorCallbackHandler";

TEST(JaasTest, ReadsQuotesEscapesAndComments) {
  const auto entry = parse_jaas_config(R"(a.B REQUIRED /* x */ one="a;\"b\\\101" two = 'c d' // e
                                          three=true user_a-b.c="";)");
  EXPECT_EQ(entry->module, "a.B");
  EXPECT_EQ(entry->options,
            (config::Properties{{"one", "a;\"b\\A"}, {"two", "c d"}, {"three", "true"}, {"user_a-b.c", ""}}));
}

TEST(JaasTest, ACarriageReturnEndsAComment) {
  EXPECT_TRUE(parse_jaas_file("// users\rKafkaServer {\r};\r", {}).value().contains("KafkaServer"));
}

TEST(JaasTest, ErrorsQuoteNothing) {
  for (const char* text :
       {"", "canary", "a.B canary;", "a.B required password=\"canary\"", "a.B required canary;",
        "a.B required password=\"canary;", "a.B required password=canary canary;",
        "a.B required; canary required;", "a.B required password=;"}) {
    const auto entry = parse_jaas_config(text);
    ASSERT_FALSE(entry) << text;
    EXPECT_FALSE(entry.error().message.contains("canary"));
  }
}

TEST(JaasTest, FileHasSectionsAndSystemProperties) {
  const config::Properties properties{{"home", "/h=i"}};
  const auto file = parse_jaas_file(R"(A { a required k="${home}${/}x"; b optional; }; B {};)", properties);
  EXPECT_EQ(file->at("A").size(), 2U);
  EXPECT_EQ(file->at("A")[0].options.at("k"), "/h=i/x");
  EXPECT_EQ(parse_jaas_file("A {\n a required\n};", {}).error().message,
            "expected an option or the ';' that ends the entry in line 3");
  EXPECT_FALSE(parse_jaas_file("A {}; A {};", {}));
}

TEST(JaasTest, FileMayHaveByteOrderMarks) {
  std::string utf16 = "\xff\xfe";
  for (const char c : std::string_view("A {};\r\n")) utf16 += {c, '\0'};
  EXPECT_TRUE(parse_jaas_file(utf16, {}).value().contains("A"));
  EXPECT_TRUE(parse_jaas_file("\ufeffA {};\n\ufeffB {};", {}).value().contains("B"));
}

TEST(KerberosRulesTest, FirstRuleThatAppliesDecides) {
  const auto rules = KerberosRules::parse(
      R"(RULE:[1:$1@$0](.*@OTHER)s/@.*///L, RULE:[2:$1-$2](app-.*)s/(\w+)-(\w+).*/$2.$1/U, RULE:[2:$1](a.a)s/a/b/g,)"
      R"(RULE:[2:$1@$2](odd.*), DEFAULT)");
  const auto user = [&](std::string_view principal) {
    return rules.value().user_of(principal, "HOME").value_or("none");
  };
  EXPECT_EQ(user("Alice@OTHER"), "alice");
  EXPECT_EQ(user("app/host.example@ANY"), "HOST.APP");
  EXPECT_EQ(user("ana/h@ANY"), "bnb");
  EXPECT_EQ(user("kafka/h@HOME"), "kafka");
  for (const char* principal : {"alice@ANY", "odd/h@HOME", "a/b/c@HOME", "a\\@b@HOME", "alice", "@HOME"})
    EXPECT_EQ(user(principal), "none") << principal;
}

TEST(KerberosRulesTest, InvalidRulesAreRefusedAndHardOnesAreFast) {
  for (const char* rule :
       {"default", "RULE:[1:$2]", "RULE:[x:$1]", "RULE:[1:$1", "RULE:[1:$1]([)", "RULE:[1:$1]s/a/$1/",
        "RULE:[1:$1]s/a/b", "RULE:[1:$1]/X", "RULE:[1:$]", R"(RULE:[1:$1]s/(a)\1/b/)"})
    EXPECT_FALSE(KerberosRules::parse(rule)) << rule;
  const std::string name(1000, 'a');
  EXPECT_EQ(KerberosRules::parse("RULE:[1:$1]s/(a+)+b/x/")->user_of(name + "@R", "").value(), name);
}

std::string listener_error(const config::Properties& node, const JvmSettings& jvm = {}) {
  const auto settings = read_node_settings(node, {.name = "OUT", .accepts = true}, jvm);
  return settings ? "" : settings.error().message;
}

TEST(SettingsTest, MostSpecificKeyAndSectionWin) {
  JvmSettings jvm;
  jvm.jaas_file = parse_jaas_file("KafkaServer {" + kPlainEntry + R"(user_a="1";}; out.KafkaServer {)" +
                                      kPlainEntry + R"(username="n" password="p" user_b="2";};)",
                                  {});
  config::Properties node{{"sasl.enabled.mechanisms", "GSSAPI"},
                          {"listener.name.out.sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-512"},
                          {"sasl.mechanism.inter.broker.protocol", "PLAIN"},
                          {"connections.max.reauth.ms", "1000"},
                          {"listener.name.out.plain.connections.max.reauth.ms", "2000"}};
  const auto read = [&] { return read_node_settings(node, {"OUT", true, true}, jvm); };
  const auto users = [&] {
    return std::get<PlainUsers>(read().value().listener->mechanisms[0].details).passwords;
  };
  EXPECT_EQ(users(), (config::Properties{{"b", "2"}}));
  EXPECT_EQ(read()->listener->mechanisms[0].max_session, from_ms(2000));
  EXPECT_EQ(read()->listener->mechanisms[1].max_session, from_ms(1000));
  EXPECT_EQ(std::get<ScramLogin>(read()->login->details).user, "n");
  node["listener.name.out.plain.sasl.jaas.config"] = kPlainEntry + R"(username="m" password="p" user_c="3";)";
  EXPECT_EQ(users(), (config::Properties{{"c", "3"}}));
  node["sasl.mechanism.inter.broker.protocol"] = "SCRAM-SHA-256";
  EXPECT_TRUE(read().error().message.contains("not in sasl.enabled.mechanisms"));
}

TEST(SettingsTest, UsersOfAllPlainEntriesCount) {
  JvmSettings jvm;
  jvm.jaas_file =
      parse_jaas_file("KafkaServer {" + kPlainEntry + "user_a=x;" + kPlainEntry + "user_a=y user_b=z;};", {});
  const auto settings = read_node_settings({{"sasl.enabled.mechanisms", "PLAIN"}}, {"OUT", true}, jvm);
  EXPECT_EQ(std::get<PlainUsers>(settings.value().listener->mechanisms[0].details).passwords,
            (config::Properties{{"a", "x"}, {"b", "z"}}));
}

TEST(SettingsTest, AnUnsetPropertyFailsOnlyTheEntryThatIsUsed) {
  JvmSettings jvm;
  jvm.jaas_file = parse_jaas_file("KafkaClient {" + kPlainEntry + "username=a password=b;}; KafkaServer {" +
                                      kPlainEntry + R"(user_a="${unset}";};)",
                                  {});
  EXPECT_TRUE(read_client_login({{"sasl.mechanism", "PLAIN"}}, jvm));
  EXPECT_TRUE(listener_error({{"sasl.enabled.mechanisms", "PLAIN"}}, jvm).contains("-DNAME=VALUE"));
}

TEST(SettingsTest, PlainLogsInWithAScramEntry) {
  const auto login = read_client_login(
      {{"sasl.mechanism", "PLAIN"}, {"sasl.jaas.config", kScramEntry + "username=a password=b;"}}, {});
  EXPECT_EQ(std::get<ScramLogin>(login.value().details).password, "b");
}

TEST(SettingsTest, AScopeIsEncodedOnce) {
  const auto form = [](const std::string& scope, const std::string& urlencode) {
    const auto login = read_client_login(
        {{"sasl.mechanism", "OAUTHBEARER"},
         {"sasl.jaas.config", kOAuthEntry.substr(0, kOAuthEntry.size() - 1) + " clientId=a clientSecret=b;"},
         {"sasl.login.callback.handler.class",
          "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler"},
         {"sasl.oauthbearer.token.endpoint.url", "https://localhost/"},
         {"sasl.oauthbearer.header.urlencode", urlencode},
         {"sasl.oauthbearer.scope", scope}},
        {.system_properties = {{std::string(kAllowedUrlsProperty), "https://localhost/"}}});
    return std::get<TokenSource>(login.value().details).form;
  };
  EXPECT_EQ(form("a/b c", "false"), "grant_type=client_credentials&scope=a%2Fb+c");
  EXPECT_EQ(form("a%2Fb+c", "false"), "grant_type=client_credentials&scope=a%2Fb+c");
  EXPECT_EQ(form("a%2F", "true"), "grant_type=client_credentials&scope=a%252F");
}

TEST(SettingsTest, PlainHasNoUsersWithoutItsModule) {
  JvmSettings jvm;
  jvm.jaas_file = parse_jaas_file("KafkaServer {" + kScramEntry + "user_a=x;};", {});
  const ListenerSettings listener =
      *read_node_settings({{"sasl.enabled.mechanisms", "PLAIN"}}, {"OUT", true}, jvm).value().listener;
  EXPECT_TRUE(std::get<PlainUsers>(listener.mechanisms[0].details).passwords.empty());
  EXPECT_TRUE(listener.warnings.at(0).contains("no PLAIN user"));
}

TEST(SettingsTest, OnlyTheInterBrokerLoginMayLackCredentials) {
  JvmSettings jvm;
  jvm.jaas_file =
      parse_jaas_file("KafkaServer {" + kScramEntry + ";" + kPlainEntry + ";" + kOAuthEntry + "};", {});
  for (const char* mechanism : {"PLAIN", "SCRAM-SHA-512", "OAUTHBEARER"}) {
    const config::Properties node{{"sasl.enabled.mechanisms", mechanism},
                                  {"sasl.mechanism.inter.broker.protocol", mechanism},
                                  {"sasl.mechanism.controller.protocol", mechanism},
                                  {kOAuthHandlerKey, kUnsignedHandler}};
    const NodeSettings broker = read_node_settings(node, {"OUT", true, true}, jvm).value();
    EXPECT_TRUE(std::holds_alternative<MissingLogin>(broker.login->details));
    EXPECT_TRUE(broker.listener->warnings.back().contains("cannot connect to other brokers"));
    EXPECT_FALSE(read_node_settings(node, {"OUT", true, false, true}, jvm));
  }
}

TEST(SettingsTest, OtherClassesAndMechanismsAreRefused) {
  const auto error = [](const std::string& key, const std::string& value) {
    config::Properties node{{"sasl.enabled.mechanisms", "PLAIN"},
                            {"listener.name.out.plain.sasl.jaas.config", kPlainEntry + ";"}};
    node[key] = value;
    return listener_error(node);
  };
  EXPECT_EQ(error("sasl.login.class", "org.apache.kafka.common.security.authenticator.DefaultLogin"), "");
  EXPECT_TRUE(error("listener.name.out.plain.sasl.jaas.config",
                    "com.sun.security.auth.module.JndiLoginModule required;")
                  .contains("JndiLoginModule"));
  EXPECT_TRUE(listener_error({{"sasl.enabled.mechanisms", "PLAIN"}}).contains("PLAIN needs a JAAS entry"));
  EXPECT_TRUE(error("listener.name.out.plain.sasl.server.callback.handler.class", "my.Handler")
                  .contains("my.Handler"));
  EXPECT_TRUE(error("sasl.login.class", "my.Login").contains("my.Login"));
  EXPECT_TRUE(error("sasl.enabled.mechanisms", "PLAIN,DIGEST-MD5").contains("DIGEST-MD5"));
}

TEST(SettingsTest, ANodeRefusesClientAssertionsEvenBesideASecret) {
  const JvmSettings jvm{
      .system_properties = {{std::string(kAllowedUrlsProperty), "https://localhost/token"}}};
  const auto error = [&](const std::string& key, const std::string& value) {
    config::Properties node{{"sasl.mechanism.controller.protocol", "OAUTHBEARER"},
                            {"sasl.login.callback.handler.class",
                             "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler"},
                            {"sasl.oauthbearer.token.endpoint.url", "https://localhost/token"},
                            {"sasl.oauthbearer.client.credentials.client.id", "node"},
                            {"sasl.oauthbearer.client.credentials.client.secret", "secret"},
                            {"listener.name.out.oauthbearer.sasl.jaas.config", kOAuthEntry}};
    node["listener.name.out.oauthbearer." + key] = value;
    const auto settings = read_node_settings(node, {.name = "OUT", .to_controllers = true}, jvm);
    return settings ? "" : settings.error().message;
  };
  EXPECT_EQ(error("sasl.oauthbearer.scope", "x"), "");
  for (const std::string key : {"file", "private.key.file", "claim.iss"})
    EXPECT_TRUE(error("sasl.oauthbearer.assertion." + key, "x").contains(key + " is not supported")) << key;
  EXPECT_TRUE(error("sasl.oauthbearer.jwt.retriever.class",
                    "org.apache.kafka.common.security.oauthbearer.JwtBearerJwtRetriever")
                  .contains("JwtBearerJwtRetriever is not supported"));
}

TEST(SettingsTest, SignedTokensFailClosed) {
  config::Properties node{{"sasl.enabled.mechanisms", "OAUTHBEARER"},
                          {"listener.name.out.oauthbearer.sasl.jaas.config", kOAuthEntry}};
  const std::string& handler = kOAuthHandlerKey;
  node[handler] = kUnsignedHandler;
  EXPECT_TRUE(read_node_settings(node, {"OUT", true}, {})->listener->warnings.at(0).contains("unsigned"));
  node[handler] = "org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler";
  EXPECT_TRUE(listener_error(node).contains("set sasl.oauthbearer.jwks.endpoint.url"));
  node["sasl.oauthbearer.jwks.endpoint.url"] = "file:/keys";
  JvmSettings jvm{.system_properties = {{std::string(kAllowedUrlsProperty), "file:/keys2"}}};
  EXPECT_TRUE(listener_error(node, jvm).contains("is not allowed"));
  jvm.system_properties.begin()->second += ",file:/keys";
  EXPECT_TRUE(listener_error(node, jvm).contains("expected.audience"));
  node["sasl.oauthbearer.expected.audience"] = "kafka";
  EXPECT_TRUE(listener_error(node, jvm).contains("expected.issuer"));
  node["sasl.oauthbearer.allow.unverified.issuer"] = "true";
  EXPECT_EQ(listener_error(node, jvm), "");
  node[handler] = "org.apache.kafka.common.security.authenticator.SaslServerCallbackHandler";
  EXPECT_TRUE(listener_error(node, jvm).contains("cannot check OAUTHBEARER tokens"));
  node.erase(handler);
  EXPECT_TRUE(listener_error(node, jvm).contains("has no validator"));
}

}  // namespace
}  // namespace moldau::sasl

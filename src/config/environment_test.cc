#include "config/environment.h"

#include <gtest/gtest.h>

namespace moldau::config {
namespace {

Result<Environment> read(std::initializer_list<std::string_view> variables) {
  return read_environment({variables.begin(), variables.size()});
}

TEST(Environment, NamesBecomeKeysByTheRulesOfKafkasImage) {
  const auto env = read({"KAFKA_LOG_RETENTION_MS=1", "KAFKA_LISTENER_NAME_TC___0_MAX_CONNECTIONS=2",
                         "KAFKA_A__B_C=3", "KAFKA_NODE_ID=4", "KAFKA_CFG_NODE_ID=5", "HOME=/",
                         "KAFKA_EMPTY=", "KAFKA_SASL_JAAS_CONFIG=a=b;", "NOTKAFKA_X=1", "KAFKA_NUM____X=6"});
  ASSERT_TRUE(env);
  const Properties expected = {{"log.retention.ms", "1"},
                               {"listener.name.tc-0.max.connections", "2"},
                               {"a_b.c", "3"},
                               {"node.id", "5"},
                               {"empty", ""},
                               {"sasl.jaas.config", "a=b;"},
                               {"num-.x", "6"}};
  EXPECT_EQ(env->properties, expected);
  EXPECT_FALSE(env->cluster_id);
}

TEST(Environment, WhatIsOfTheJvmIsNoKey) {
  const auto env =
      read({"KAFKA_VERSION=4.4.0", "KAFKA_HEAP_OPTS=-Xmx1G", "KAFKA_OPTS=x", "KAFKA_JMX_OPTS=x",
            "KAFKA_JMX_PORT=1", "KAFKA_JVM_PERFORMANCE_OPTS=x", "KAFKA_GC_LOG_OPTS=x", "KAFKA_LOG4J_OPTS=x",
            "KAFKA_TOOLS_LOG4J_LOGLEVEL=x", "KAFKA_JMX_HOSTNAME=x", "KAFKA_LOG4J_ROOT_LOGLEVEL=WARN",
            "KAFKA_LOG4J_LOGGERS=log=DEBUG,x,raft = INFO", "CLUSTER_ID=5L6g3nShT-eMCtK--X86sw"});
  ASSERT_TRUE(env);
  EXPECT_TRUE(env->properties.empty());
  EXPECT_EQ(env->cluster_id, "5L6g3nShT-eMCtK--X86sw");
  const std::vector<std::pair<std::string, std::string>> levels = {
      {"root", "WARN"}, {"log", "DEBUG"}, {"raft", "INFO"}};
  EXPECT_EQ(env->log_levels, levels);
}

TEST(Environment, AWindowsEnvFileGivesTheCleanValues) {
  const auto env =
      read({"\xef\xbb\xbfKAFKA_NODE_ID=1\r", "KAFKA_BROKER_RACK =z\xfcrich \r", "CLUSTER_ID=abc\r"});
  ASSERT_TRUE(env);
  EXPECT_EQ(env->properties, (Properties{{"node.id", "1"}, {"broker.rack", "zürich"}}));
  EXPECT_EQ(env->cluster_id, "abc");
  EXPECT_TRUE(env->warnings.empty());
}

TEST(Environment, TakesBitnamisNameForTheClusterId) {
  auto env = read({"KAFKA_KRAFT_CLUSTER_ID=abc"});
  EXPECT_EQ(env->cluster_id, "abc");
  EXPECT_TRUE(env->properties.empty());
  env = read({"CLUSTER_ID=first", "KAFKA_KRAFT_CLUSTER_ID=second"});
  EXPECT_EQ(env->cluster_id, "first");
  EXPECT_EQ(env->warnings.size(), 1u);
}

TEST(Environment, ListenersFollowTheAdvertisedOnes) {
  auto env = read({"KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://broker:9092,X://[::1]:9093"});
  ASSERT_TRUE(env);
  EXPECT_EQ(env->properties.at("listeners"), "PLAINTEXT://0.0.0.0:9092,X://0.0.0.0:9093");
  env = read({"KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://broker:9092", "KAFKA_LISTENERS=PLAINTEXT://:1"});
  EXPECT_EQ(env->properties.at("listeners"), "PLAINTEXT://:1");
  EXPECT_FALSE(
      read({"KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://broker:9092", "KAFKA_PROCESS_ROLES=controller"}));
  env = read({"KAFKA_ADVERTISED_LISTENERS=", "KAFKA_PROCESS_ROLES=controller"});
  ASSERT_TRUE(env);
  EXPECT_FALSE(env->properties.contains("advertised.listeners"));
  env = read({"KAFKA_CFG_ADVERTISED_LISTENERS=CONTROLLER://c:9093", "KAFKA_CFG_PROCESS_ROLES=controller"});
  ASSERT_TRUE(env);
  EXPECT_EQ(env->properties.at("advertised.listeners"), "CONTROLLER://c:9093");
}

TEST(Environment, EscapesCountWhereTheLiteralValueCannotBeMeant) {
  const std::pair<std::string_view, std::string_view> cases[] = {
      {"KAFKA_SASL_JAAS_CONFIG=M \\\r\n  a=\"b\"\nc=\"d\";", "M a=\"b\"\nc=\"d\";"},
      {R"(KAFKA_SASL_JAAS_CONFIG=M a=\"b\";)", R"(M a="b";)"},
      {"KAFKA_SASL_JAAS_CONFIG=\xef\xbb\xbfM;", "M;"},
      {R"(KAFKA_SSL_KEYSTORE_KEY=-----BEGIN X-----\nQ)", "-----BEGIN X-----\nQ"},
      {R"(KAFKA_LISTENERS=A\://\:1)", "A://:1"},
      {R"(KAFKA_SSL_PRINCIPAL_MAPPING_RULES=RULE:(\\w+)\\.a/$1/)", R"(RULE:(\w+)\.a/$1/)"}};
  for (const auto& [variable, value] : cases) EXPECT_EQ(read({variable})->properties.begin()->second, value);
}

TEST(Environment, OtherBackslashesStayWithAWarning) {
  for (const std::string_view variable :
       {R"(KAFKA_SSL_KEY_PASSWORD=a\\b\n)", R"(KAFKA_SASL_JAAS_CONFIG=M a="b\"c";)",
        R"(KAFKA_SUPER_USERS=User:CN=a\, b)", R"(KAFKA_SSL_PRINCIPAL_MAPPING_RULES=RULE:(\w+)/$1/)",
        R"(KAFKA_SSL_PRINCIPAL_MAPPING_RULES=RULE:a\\,b/c/)",
        R"(KAFKA_SSL_PRINCIPAL_MAPPING_RULES=RULE:CORP\\\\svc/c/)"}) {
    const auto env = read({variable});
    EXPECT_EQ(env->properties.begin()->second, variable.substr(variable.find('=') + 1));
    EXPECT_EQ(env->warnings.size(), 1u) << variable;
  }
}

}  // namespace
}  // namespace moldau::config

#include "server/options/node_options.h"

#include <gtest/gtest.h>

#include "config/keys.h"
#include "config/value.h"

namespace moldau::server {
namespace {

config::Properties with(std::initializer_list<std::pair<const std::string, std::string>> changes) {
  config::Properties p = default_properties();
  for (const auto& [key, value] : changes) p.insert_or_assign(key, value);
  return p;
}

TEST(NodeOptions, TheDefaultsStartOneNodeForBothRoles) {
  const auto options = parse_node_options(default_properties());
  ASSERT_TRUE(options) << options.error().message;
  EXPECT_EQ(options->node_id, BrokerId(1));
  EXPECT_TRUE(options->is_broker && options->is_controller);
  ASSERT_EQ(options->listeners.size(), 2u);
  ASSERT_EQ(options->advertised.size(), 1u);
  EXPECT_EQ(options->advertised[0].address, (io::Endpoint{"127.0.0.1", 9092}));
  EXPECT_EQ(options->log_dirs, std::vector<std::string>{"data"});
  EXPECT_EQ(options->inter_broker_listener_name, "PLAINTEXT");
  EXPECT_TRUE(options->warnings.empty());
  EXPECT_EQ(options->integer("num.partitions"), 1);
}

TEST(NodeOptions, TheOneNodeVotesForItselfUnderItsId) {
  const auto voters = [](config::Properties given) {
    return default_properties(std::move(given)).find("controller.quorum.voters")->second;
  };
  EXPECT_EQ(voters({}), "1@127.0.0.1:9093");
  EXPECT_EQ(voters({{"node.id", "7"}, {"listeners", "PLAINTEXT://:1,CONTROLLER://localhost:2"}}),
            "7@localhost:2");
  EXPECT_EQ(voters({{"broker.id", "3"}, {"listeners", "PLAINTEXT://:1,CONTROLLER://localhost:0"}}),
            "3@127.0.0.1:9093");
  EXPECT_EQ(voters({{"controller.quorum.voters", "4@h:5"}}), "4@h:5");
  EXPECT_TRUE(parse_node_options(default_properties({{"broker.id", "3"}})));
  EXPECT_FALSE(parse_node_options(default_properties({{"broker.id", "3"}, {"node.id", "4"}})));
}

TEST(NodeOptions, AnUnknownKeyIsOneWarningWithASuggestion) {
  const auto options =
      parse_node_options(with({{"num.partition", "3"}, {"listener.name.plaintext.max.connections", "5"}}));
  ASSERT_TRUE(options);
  ASSERT_EQ(options->warnings.size(), 1u);
  EXPECT_NE(options->warnings[0].find("did you mean num.partitions?"), std::string::npos);
}

TEST(NodeOptions, ListenerKeysWithoutEffectAreWarnings) {
  const auto options = parse_node_options(
      with({{"listener.name.other.max.connections", "5"}, {"listener.name.plaintext.max.conections", "5"}}));
  ASSERT_TRUE(options);
  ASSERT_EQ(options->warnings.size(), 2u);
  EXPECT_TRUE(options->warnings[0].ends_with("did you mean listener.name.plaintext.max.connections?"));
  EXPECT_NE(options->warnings[1].find("other is not the lower-case name"), std::string::npos);
}

TEST(NodeOptions, BrokerIdAndLogDirStandInForTheirNewerKeys) {
  config::Properties given = default_properties({{"broker.id", "3"}, {"log.dir", "disk"}});
  given.erase("node.id");
  const auto options = parse_node_options(given);
  ASSERT_TRUE(options) << options.error().message;
  EXPECT_EQ(options->node_id, BrokerId(3));
  EXPECT_EQ(options->log_dirs, std::vector<std::string>{"disk"});
  EXPECT_TRUE(options->warnings.empty());
}

TEST(NodeOptions, AKeyWithoutEffectIsOneWarningWithTheReason) {
  const auto options = parse_node_options(with({{"num.io.threads", "16"},           // no effect
                                                {"num.network.threads", "3"},       // its default
                                                {"ssl.key.password", "secret"}}));  // has an effect
  ASSERT_TRUE(options);
  ASSERT_EQ(options->warnings.size(), 1u);
  EXPECT_EQ(options->warnings[0], "num.io.threads=16 has no effect: moldau.lanes sets the number of threads");
}

TEST(NodeOptions, ACustomAssignorIsAWarning) {
  const auto options = parse_node_options(
      with({{"group.consumer.assignors",
             "uniform, com.example.Mine, org.apache.kafka.coordinator.group.assignor.RangeAssignor"}}));
  ASSERT_TRUE(options);
  ASSERT_EQ(options->warnings.size(), 1u);
  EXPECT_TRUE(options->warnings[0].starts_with("com.example.Mine in group.consumer.assignors has no effect"));
}

TEST(NodeOptions, ListenersOfEveryShape) {
  const auto options = parse_node_options(
      with({{"listeners", "PLAINTEXT://:9092,tc-0://[::1]:9094,CONTROLLER://localhost:9093"},
            {"advertised.listeners", "PLAINTEXT://broker.example:19092,TC-0://[::1]:9094"},
            {"listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,TC-0:PLAINTEXT"}}));
  ASSERT_TRUE(options) << options.error().message;
  EXPECT_EQ(options->listeners[0].address, (io::Endpoint{"", 9092}));
  EXPECT_EQ(options->listeners[1].name, "TC-0");
  EXPECT_EQ(options->listeners[1].address, (io::Endpoint{"::1", 9094}));
  EXPECT_EQ(options->advertised[0].address, (io::Endpoint{"broker.example", 19092}));
}

TEST(NodeOptions, AControllerAloneHasNoListenersForClients) {
  const auto options = parse_node_options(
      with({{"process.roles", "controller"}, {"listeners", "CONTROLLER://127.0.0.1:9093"}}));
  ASSERT_TRUE(options) << options.error().message;
  EXPECT_FALSE(options->is_broker);
  EXPECT_EQ(options->listeners.size(), 1u);
  EXPECT_TRUE(options->advertised.empty());
}

TEST(NodeOptions, ABrokerAloneKnowsWhereTheControllersAre) {
  const auto options = parse_node_options(with({{"process.roles", "broker"},
                                                {"listeners", "PLAINTEXT://h:9092"},
                                                {"controller.quorum.voters", ""},
                                                {"controller.quorum.bootstrap.servers", "a:1,[::1]:2"},
                                                {"controller.listener.names", "CONTROLLER,OTHER"}}));
  ASSERT_TRUE(options) << options.error().message;
  EXPECT_FALSE(options->is_controller || options->is_only_voter());
  EXPECT_EQ(options->bootstrap_controllers, (std::vector<io::Endpoint>{{"a", 1}, {"::1", 2}}));
  ASSERT_EQ(options->warnings.size(), 1u);
  EXPECT_NE(options->warnings[0].find("a broker uses the first"), std::string::npos);
}

TEST(NodeOptions, SeveralControllers) {
  const auto options = parse_node_options(with({{"controller.quorum.voters", "1@a:1,2@b:2,3@c:3"},
                                                {"listeners", "PLAINTEXT://h:9092,CONTROLLER://0.0.0.0:9093"},
                                                {"advertised.listeners", "PLAINTEXT://h:9092"}}));
  ASSERT_TRUE(options) << options.error().message;
  EXPECT_FALSE(options->is_only_voter());
  EXPECT_EQ(options->voters.size(), 3u);
  ASSERT_EQ(options->advertised_controllers.size(), 1u);
  EXPECT_EQ(options->advertised_controllers[0].address, (io::Endpoint{"a", 1})) << "its entry";
  ASSERT_EQ(options->advertised.size(), 1u);
}

TEST(NodeOptions, AVoterDoesNotAnnounceALoopbackEntryWhereItDoesNotListen) {
  const auto options = parse_node_options(with({{"controller.quorum.voters", "1@localhost:9093"},
                                                {"listeners", "PLAINTEXT://h:9092,CONTROLLER://h:9093"}}));
  ASSERT_TRUE(options) << options.error().message;
  EXPECT_EQ(options->advertised_controllers.at(0).address, (io::Endpoint{"h", 9093}));
}

struct Refusal {
  config::Properties given;
  const char* says;
};

TEST(NodeOptions, a_voter_that_is_named_twice_is_refused) {
  const auto refused = parse_node_options(with({{"controller.quorum.voters", "1@a:1,2@b:2,1@c:3"}}));
  ASSERT_FALSE(refused);
  EXPECT_NE(refused.error().message.find("has node 1 twice"), std::string::npos) << refused.error().message;
}

TEST(NodeOptions, ARefusalNamesTheKeyTheValueAndTheWayOut) {
  const Refusal cases[] = {
      {with({{"num.partitions", "0"}}), "num.partitions: Value must be at least 1"},
      {with({{"listeners", "PLAINTEXT://127.0.0.1"}}), "a port is missing"},
      {with({{"listeners", "127.0.0.1:9092"}}), "NAME://host:port"},
      {with({{"listeners", "PLAINTEXT://h:9092,PLAINTEXT://h:9093"}}), "different name"},
      {with({{"listeners", "PLAINTEXT://h:9092,CONTROLLER://h:9092"}}), "different port"},
      {with({{"listeners", "PLAINTEXT://h:9092"}}),
       "controller.listener.names=CONTROLLER has CONTROLLER, which listeners=PLAINTEXT://h:9092 lacks"},
      {with({{"listeners", "OTHER://h:9092,CONTROLLER://h:1"}}), "no security protocol is given for OTHER"},
      {with({{"listeners", "SSL://h:9092,CONTROLLER://h:1"}, {"inter.broker.listener.name", "SSL"}}),
       "no security protocol is given for CONTROLLER"},
      {with({{"listeners", "PLAINTEXT://::1:9092,CONTROLLER://h:1"}}), "an IPv6 address must be in brackets"},
      {with({{"remote.log.storage.system.enable", "true"}}), "must be set as the store"},
      {with({{"metadata.log.dir", ""}}), "metadata.log.dir is empty"},
      {with({{"listener.name.plaintext.max.connections", "many"}}),
       "listener.name.plaintext.max.connections"},
      {{{"broker.id", "0"}, {"zookeeper.connect", "zk:2181"}}, "ZooKeeper mode"},
      {{{"proces.roles", "broker"}}, "did you mean process.roles?"},
      {with({{"listeners", "PLAINTEXT://0.0.0.0:9092,CONTROLLER://h:1"}}),
       "advertised.listeners can't be 0.0.0.0:9092"},
      {with({{"controller.quorum.voters", "2@h:1"}}), "node.id=1 is not in controller.quorum.voters"},
      {with({{"controller.quorum.voters", "x@h:1"}}), "id@host:port"},
      {with({{"controller.quorum.voters", ""}}), "controller.quorum.bootstrap.servers are empty"},
      {with({{"controller.quorum.bootstrap.servers", "h"}}), "controller.quorum.bootstrap.servers"},
      {with({{"controller.listener.names", "CONTROLLER,OTHER"}}),
       "controller.listener.names=CONTROLLER,OTHER has OTHER"},
      {with({{"process.roles", "controller"}}), "names a listener that isn't in controller.listener.names"},
      {with({{"process.roles", "broker"}, {"controller.quorum.voters", "2@h:1"}}),
       "has a controller listener"},
      {with({{"process.roles", "broker"}, {"listeners", "PLAINTEXT://h:9092"}}),
       "node.id=1 is in controller.quorum.voters"},
      {with({{"process.roles", "broker"},
             {"listeners", "PLAINTEXT://h:9092"},
             {"controller.quorum.voters", "2@h:1"},
             {"controller.listener.names", ""}}),
       "controller.listener.names: the list must have at least one element"},
      {with({{"process.roles", "broker"},
             {"listeners", "PLAINTEXT://h:9092"},
             {"controller.quorum.voters", "2@h:1"},
             {"listener.security.protocol.map", "PLAINTEXT:PLAINTEXT"}}),
       "Add CONTROLLER:PLAINTEXT there"},
      {with({{"log.dirs", ""}}), "log.dirs"},
      {{}, "process.roles is missing"},
      {{{"process.roles", "broker"}}, "node.id is missing"},
      {with({{"process.roles", "boss"}}), "String must be one of: broker, controller"},
      {with({{"offsets.topic.compression.codec", "5"}}), "names no codec"},
      {with({{"authorizer.class.name", "org.x.Authorizer"}}), "Moldau cannot load Java classes"},
      {with({{"authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"},
             {"super.users", "User:a;b"}}),
       "not a principal"},
      {with({{"authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"},
             {"early.start.listeners", "other"}}),
       "neither in listeners"},
  };
  for (const Refusal& c : cases) {
    const auto options = parse_node_options(c.given);
    ASSERT_FALSE(options) << c.says;
    EXPECT_NE(options.error().message.find(c.says), std::string::npos) << options.error().message;
  }
}

TEST(NodeOptions, AValueThatOnlyKafkaRefusesIsAWarning) {
  const auto options = parse_node_options(with({{"log.retention.hours", "0"}}));
  ASSERT_TRUE(options);
  ASSERT_EQ(options->warnings.size(), 1u);
  EXPECT_TRUE(options->warnings[0].contains("log.retention.hours=0 must be at least 1"));
}

TEST(NodeOptions, AdminListenerErrorsShowItsOwnForm) {
  for (const char* value : {"9404", "PLAINTEXT://localhost:9404"}) {
    const auto options = parse_node_options(with({{"moldau.admin.listener", value}}));
    ASSERT_FALSE(options) << value;
    EXPECT_TRUE(options.error().message.ends_with(" host:port")) << options.error().message;
  }
}

TEST(NodeOptions, ChecksTheKeysOfTheConsole) {
  EXPECT_TRUE(parse_node_options(with({{"moldau.console.hosts", "kafka.example.com, Node_1"},
                                       {"moldau.console.listener.name", "plaintext"}})));
  for (const auto& [key, value] : {std::pair{"moldau.console.hosts", "a:9404"},
                                   {"moldau.console.hosts", "http://a"},
                                   {"moldau.console.hosts", "*"},
                                   {"moldau.console.listener.name", "CONTROLLER"},
                                   {"moldau.console.listener.name", "OTHER"},
                                   {"moldau.console.enable", "maybe"}}) {
    const auto options = parse_node_options(with({{key, value}}));
    ASSERT_FALSE(options) << value;
    EXPECT_TRUE(options.error().message.contains(key)) << options.error().message;
  }
}

TEST(NodeOptions, TheAdminPortMustDifferFromTheListeners) {
  for (const char* value : {"127.0.0.1:9092", ":9093", "0.0.0.0:9092"})
    EXPECT_FALSE(parse_node_options(with({{"moldau.admin.listener", value}}))) << value;
  EXPECT_TRUE(parse_node_options(with({{"moldau.admin.listener", "127.0.0.2:9092"}})));
  const auto by_default =
      parse_node_options(with({{"listeners", "PLAINTEXT://127.0.0.1:9404,CONTROLLER://127.0.0.1:9093"}}));
  ASSERT_TRUE(by_default) << by_default.error().message;
  ASSERT_EQ(by_default->warnings.size(), 1U);
  EXPECT_TRUE(by_default->warnings[0].contains("the same port as the listener PLAINTEXT"));
}

TEST(NodeOptions, ADefaultReplicationFactorOfZeroIsAWarning) {
  const auto options = parse_node_options(with({{"default.replication.factor", "0"}}));
  ASSERT_TRUE(options);
  ASSERT_EQ(options->warnings.size(), 1U);
  EXPECT_TRUE(options->warnings[0].contains("default.replication.factor=0 is less than 1"));
}

TEST(NodeOptions, ATopicKeySuggestsItsBrokerKey) {
  for (const auto& [key, meant] : {std::pair{"retention.ms", "mean log.retention.ms?"},
                                   std::pair{"max.message.bytes", "mean message.max.bytes?"}}) {
    const auto options = parse_node_options(with({{key, "1000"}}));
    ASSERT_TRUE(options);
    ASSERT_EQ(options->warnings.size(), 1U);
    EXPECT_TRUE(options->warnings[0].ends_with(meant)) << options->warnings[0];
  }
}

TEST(NodeOptions, IndependentErrorsAreAllReported) {
  const CheckedOptions checked = check_node_options(with({{"broker.session.timeout.ms", "soon"},
                                                          {"num.partitions", "0"},
                                                          {"controller.quorum.voters", "2@localhost:9093"},
                                                          {"moldau.admin.listener", "no port"},
                                                          {"log.retention.hour", "1"}}));
  ASSERT_EQ(checked.errors.size(), 4U);
  EXPECT_TRUE(checked.errors[0].contains("broker.session.timeout.ms"));
  EXPECT_TRUE(checked.errors[1].contains("num.partitions"));
  EXPECT_TRUE(checked.errors[2].contains("is not in controller.quorum.voters"));
  EXPECT_TRUE(checked.errors[3].contains("moldau.admin.listener"));
  ASSERT_EQ(checked.options.warnings.size(), 1U);
  EXPECT_TRUE(checked.options.warnings[0].contains("did you mean log.retention.hours?"));
}

TEST(NodeOptions, OneInvalidValueCausesOneError) {
  for (const config::Key& key : config::broker_keys()) {
    for (const char* value : {"", "?"}) {
      if (config::validate(key, value)) continue;
      EXPECT_EQ(check_node_options(with({{std::string(key.name), value}})).errors.size(), 1U)
          << key.name << "=" << value;
    }
  }
}

}  // namespace
}  // namespace moldau::server

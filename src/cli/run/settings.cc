#include "cli/run/settings.h"

#include <fmt/format.h>

#include <charconv>

#include "cli/context/jaas_login.h"
#include "metadata/topic_names.h"

namespace moldau::cli::test_run {

Result<WantedTopic> parse_wanted_topic(std::string_view text) {
  const size_t colon = text.find(':');
  WantedTopic topic{std::string(text.substr(0, colon))};
  if (const Status legal = validate_topic_name(topic.name); !legal)
    return invalid_request(fmt::format("--topic {}: {}", text, legal.error().message));
  if (colon == std::string_view::npos) return topic;
  const char* end = text.data() + text.size();
  if (std::from_chars(text.data() + colon + 1, end, topic.partitions).ptr != end || topic.partitions < 1)
    return invalid_request(fmt::format("--topic {}: must be NAME or NAME:PARTITIONS, as in orders:3", text));
  return topic;
}

std::string test_properties(int nodes) {
  std::string text =
      "log.flush.interval.messages=9223372036854775807\n"  // the folder is deleted anyway
      "group.initial.rebalance.delay.ms=0\n"
      "moldau.deleted.topic.retention.ms=0\n"
      "group.streams.initial.rebalance.delay.ms=0\n"
      "moldau.disk.reserve.bytes=0\n"
      "moldau.fetch.max.wait.ms=100\n"  // librdkafka's first fetch names only one partition
      "moldau.lanes=2\n";
  for (const char* topic : {"offsets.topic", "transaction.state.log", "share.coordinator.state.topic"})
    text += fmt::format("{}.num.partitions={}\n", topic, nodes);
  for (const char* kind : {"consumer", "share", "streams"})
    text += fmt::format(
        "group.{0}.heartbeat.interval.ms=200\n"
        "group.{0}.min.heartbeat.interval.ms=200\n"
        "group.{0}.assignment.interval.ms=0\n",
        kind);
  return text;
}

std::string login_properties(const playground::Login& admin) {
  std::string entry = jaas_login(admin.mechanism, admin.user, admin.password);
  entry.insert(entry.size() - 1, fmt::format(R"( user_{}="{}")", admin.user, admin.password));
  return fmt::format(
      "listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT\n"
      "inter.broker.listener.name=PLAINTEXT\n"
      "sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512\n"
      "sasl.mechanism.inter.broker.protocol=PLAIN\n"
      "listener.name.plaintext.plain.sasl.jaas.config={0}\n"
      "listener.name.plaintext.scram-sha-256.sasl.jaas.config={1}\n"
      "listener.name.plaintext.scram-sha-512.sasl.jaas.config={1}\n",
      entry, std::string(kScramEntry) + ";");
}

std::vector<std::string> authorizer_settings(std::string_view super_users) {
  // The controllers' listener has no login.
  return {"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
          fmt::format("super.users=User:ANONYMOUS;User:{}{}{}", playground::kRunAdmin,
                      super_users.empty() ? "" : ";", super_users)};
}

}  // namespace moldau::cli::test_run

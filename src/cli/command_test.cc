// The commands, whole, against a simulated node: what is printed, and with which exit code.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <sstream>

#include "cli/client_command.h"
#include "client/socket_wire.h"
#include "sim/cluster/node_process.h"
#include "sim/sim_world.h"

namespace moldau::cli {
namespace {

struct Outcome {
  int code;
  std::string out, err;
};

class Commands : public ::testing::Test {
 protected:
  Commands() : world_(sim::WorldOptions{}) {
    broker_ = &world_.add_node("broker", [](io::Runtime& runtime) {
      auto properties = sim::single_node_properties("broker");
      properties["moldau.admin.listener"] = "broker:9404";
      return std::make_unique<sim::NodeProcess>(runtime, std::move(properties));
    });
    client_ = &world_.add_node("client");
    world_.run_until([this] { return broker_->process<sim::NodeProcess>().is_running(); },
                     std::chrono::minutes(1));
  }

  Outcome run(const std::string& line, const std::string& input = "", const std::string& at = "broker:9092") {
    std::istringstream words(line), in(input);
    std::string name;
    words >> name;
    std::vector<std::string> args;
    for (std::string word; words >> word;) args.push_back(word == "''" ? "" : word);
    if (!at.empty()) args.insert(args.end(), {"--bootstrap-server", at});
    std::ostringstream out, err;
    if (output_fails_) out.setstate(std::ios::badbit);
    const ClientCommand* command = find_client_command(name);
    EXPECT_NE(command, nullptr) << name;
    const Surroundings surroundings{
        .connect = [this](const config::Properties&) -> Result<std::unique_ptr<Wire>> {
          return std::make_unique<SocketWire>(client_->runtime(), ClientSecurity(client_->runtime()),
                                              [this](const std::function<bool()>& done) {
                                                ASSERT_TRUE(world_.run_until(done, std::chrono::minutes(10)));
                                              });
        },
        .wall_ms = [this] { return client_->runtime().clock().wall_ms(); },
        .read_file = [this](const std::string& path) -> Result<std::string> {
          if (const auto at = files_.find(path); at != files_.end()) return at->second;
          return fail(ErrorCode::kInvalidRequest, path + ": there is none");
        },
        .version = "1",
        .in = in,
        .out = out,
        .err = err,
        .interactive = interactive_,
        .select_context = [this](const std::string&) { return context_; },
        .catch_stop_signals =
            [this] { return [this] { return client_->runtime().clock().now() >= stop_at_; }; },
        .resolve_providers = [](const config::Properties& given) -> Result<config::Properties> {
          return given;
        }};
    const int code = run_client_command(*command, args, surroundings);
    return {code, out.str(), err.str()};
  }
  Outcome done(const std::string& line, const std::string& input = "") {
    Outcome outcome = run(line, input);
    EXPECT_EQ(outcome.code, 0) << line << ": " << outcome.err;
    if (line.contains("--dry-run") || (line.contains("reset-offsets") && !line.contains("--execute"))) {
      EXPECT_TRUE(outcome.err.contains("dry run: nothing was changed")) << line;
    } else if (!line.contains("reset-offsets") || !outcome.err.ends_with("did not exist and was created\n")) {
      EXPECT_EQ(outcome.err, "") << line;
    }
    return outcome;
  }
  void refused(const std::string& line, int code, const std::string& says, const std::string& input = "",
               const std::string& at = "broker:9092") {
    const Outcome outcome = run(line, input, at);
    EXPECT_EQ(outcome.code, code) << line;
    EXPECT_NE(outcome.err.find(says), std::string::npos) << line << ": " << outcome.err;
  }

  sim::SimWorld world_;
  sim::SimNode* broker_;
  sim::SimNode* client_;
  std::map<std::string, std::string> files_;
  bool interactive_ = false, output_fails_ = false;
  std::optional<Context> context_;
  Instant stop_at_ = Instant::max();
};

std::string without_ids(std::string text) {
  for (size_t at = 0; (at = text.find("\"id\":\"", at)) != text.npos; at += 7) text.replace(at + 6, 22, "-");
  return text;
}

TEST_F(Commands, ATopicFromCreationToDeletion) {
  EXPECT_EQ(
      without_ids(done("topic create orders --partitions 2 --config retention.ms=5000 --format json").out),
      R"([{"topic":"orders","id":"-","partitions":2,"replication_factor":1}])"
      "\n");
  EXPECT_EQ(done("topic list").out,
            "TOPIC   PARTITIONS  REPLICATION-FACTOR  INTERNAL\n"
            "orders           2                   1  no\n");
  done("produce orders --partition 1", "a\nb\n");
  EXPECT_EQ(
      without_ids(done("topic describe orders --format json").out),
      R"([{"topic":"orders","id":"-","internal":false,"partition_count":2,"replication_factor":1,)"
      R"("vacant_replicas":0,"configs":["retention.ms=5000"],"partitions":[)"
      R"({"partition":0,"leader":1,"leader_epoch":0,"replicas":[1],"isr":[1],"offline":[],"start_offset":0,"end_offset":0},)"
      R"({"partition":1,"leader":1,"leader_epoch":0,"replicas":[1],"isr":[1],"offline":[],"start_offset":0,"end_offset":2}]}])"
      "\n");
  EXPECT_EQ(done("topic describe --under-replicated --format json").out, "[]\n");
  EXPECT_EQ(done("topic delete orders --format json").out, "[{\"topic\":\"orders\"}]\n");
  EXPECT_EQ(done("topic list --format json").out, "[]\n");
}

TEST_F(Commands, ProduceReadsInputAsEditorsSaveIt) {
  using namespace std::string_literals;
  const std::pair<std::string, std::string> inputs[] = {
      {"-k :", "\xef\xbb\xbfk:1\r\nk:2\r\n"},
      {"-k :", "k:1\rk:2\r"},
      {"-k :", "\nk:1\n \nk:2\n\n"},
      {"-k :",
       "\xff\xfek\0:\0"
       "1\0\r\0\n\0k\0:\0"
       "2\0"s},
      {"--input json",
       "\xef\xbb\xbf{\"key\":\"k\",\"value\":\"1\"}\r\n\r\n\xef\xbb\xbf{\"key\":\"k\",\"value\":\"2\"}"}};
  done("topic create t");
  std::string expected;
  for (const auto& [options, input] : inputs) {
    done("produce t " + options, input);
    EXPECT_EQ(done("consume t -e --fields key,value").out, expected += "k\t1\nk\t2\n");
  }
}

TEST_F(Commands, ProduceKeepsOddBytesAndWarnsOnce) {
  done("topic create t");
  const std::string input = "a\rb\n\n\nz\xfcrich\n\xff\n";
  const Outcome sent = run("produce t", input);
  EXPECT_EQ(sent.code, 0);
  EXPECT_EQ(std::ranges::count(sent.err, '\n'), 2) << sent.err;
  EXPECT_NE(sent.err.find("line 2 is empty"), std::string::npos);
  EXPECT_NE(sent.err.find("line 4 is not UTF-8"), std::string::npos);
  EXPECT_EQ(done("consume t -e").out, input);
  refused("produce t", 1, "line 2: the text begins as UTF-16", std::string("\xff\xfek\0\n\0k", 7));
}

TEST_F(Commands, APlanMayBeUtf16OrHaveAByteOrderMark) {
  done("topic create t");
  const std::string plan = R"({"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[1]}]})";
  std::string utf16 = "\xff\xfe";
  for (const char c : plan) utf16 += {c, '\0'};
  const std::string clean = done("reassign plan --file -", plan).out;
  for (const std::string& file : {"\xef\xbb\xbf" + plan, utf16, utf16.substr(2)}) {
    files_["plan"] = file;
    EXPECT_EQ(done("reassign plan --file plan").out, clean);
    EXPECT_EQ(done("reassign plan --file -", file).out, clean);
  }
}

TEST_F(Commands, ControlCharactersAreEscapedInTablesAndErrors) {
  done("topic create t");
  done("group reset-offsets g\x1b[2J\xc2\x9b --topic t --to-earliest --execute");
  EXPECT_NE(done("group list").out.find(R"(g\x1b[2J\u009b)"), std::string::npos);
  refused("topic describe x\x1b\xff", 1, R"(x\x1b\xff)");
  refused("topic list --format \x1b", 2, R"(\x1b)");
}

TEST_F(Commands, ExtremeNumbersAreRefusedOrKeepTheirMeaning) {
  done("topic create t");
  done("produce t", "a\nb\n");
  for (const char* from : {"-9223372036854775808", "1969-12-31T23:59:59.999", "0001-01-01"})
    EXPECT_EQ(done(std::string("consume t -e --from=") + from).out, "a\nb\n") << from;
  refused("consume t -e --from 9223372036854775807", 0, "is beyond the end offset 2");
  for (const char* timeout : {"nan", "inf", "1e300", "0"})
    refused(std::string("topic list --timeout ") + timeout, 2, "--timeout");
  refused("topic create wrapped -r 65537", 2, "--replication-factor");
  EXPECT_EQ(done("group reset-offsets g --topic t --by-duration P100000D --format json").out,
            R"([{"topic":"t","partition":0,"before":null,"after":0}])"
            "\n");
}

TEST_F(Commands, ASilentBootstrapServerDoesNotUseUpTheTimeout) {
  sim::SimNode& silent = world_.add_node("silent");
  std::vector<std::unique_ptr<io::Socket>> sockets;
  std::unique_ptr<io::Listener> listener;
  silent.post([&] {
    const auto keep = [&](io::Lane&, std::unique_ptr<io::Socket> socket) {
      sockets.push_back(std::move(socket));
    };
    listener =
        std::move(*silent.runtime().transport().listen({"", 9092}, silent.runtime().lanes().first(1), keep));
  });
  ASSERT_TRUE(world_.run_until([&] { return listener != nullptr; }, std::chrono::seconds(1)));
  const Instant before = client_->runtime().clock().now();
  EXPECT_EQ(run("topic list", "", "silent:9092,broker:9092").code, 0);
  EXPECT_EQ(sockets.size(), 1u);
  EXPECT_LT(client_->runtime().clock().now() - before, std::chrono::seconds(3));
  const Outcome waited = run("topic list", "", "silent:9092");  // two attempts, one notice
  EXPECT_TRUE(
      waited.err.starts_with("moldau topic list: waiting for silent:9092 to respond to ApiVersions\n"))
      << waited.err;
  EXPECT_EQ(waited.err.find("waiting"), waited.err.rfind("waiting"));
  refused("controller status --admin silent:9092", 1, "waiting for the admin port silent:9092", "", "");
  silent.post([&] { sockets.clear(), listener.reset(); });
  world_.run_until([&] { return !listener; }, std::chrono::seconds(1));
}

TEST_F(Commands, WhatSomeTopicsAreRefusedForDoesNotConcernTheOthers) {
  done("topic create there");
  const Outcome some = run("topic create there fresh .. --format json");
  EXPECT_EQ(some.code, 1);
  EXPECT_EQ(some.err.substr(0, 47), "moldau topic create: there: TOPIC_ALREADY_EXIST");
  EXPECT_NE(some.err.find("\nmoldau topic create: ..: INVALID_TOPIC_EXCEPTION"), std::string::npos)
      << some.err;
  EXPECT_NE(some.out.find("fresh"), std::string::npos);
  done("topic create there --if-not-exists");
  done("topic alter there -p 2 --dry-run");
  done("config alter topic there --set retention.ms=1 --dry-run");
  EXPECT_EQ(done("topic create only-checked --dry-run --format json").out.substr(0, 25),
            R"([{"topic":"only-checked",)");
  refused("topic describe only-checked", 1, "`moldau topic create only-checked` creates it");
  done("topic delete only-checked --if-exists");
  refused("topic delete only-checked", 1, "only-checked: UNKNOWN_TOPIC_OR_PARTITION");
  done("topic create placed --replica-assignment 1,1");
  refused("topic create misplaced --replica-assignment 1;1", 2, "as in 1:2,2:3");
  refused("topic create x --config retention.ms", 2, "must be key=value");
}

TEST_F(Commands, WhatIsProducedIsConsumed) {
  done("topic create t --partitions 2");
  EXPECT_EQ(done("produce t -k : -H a=b --null-value NULL", "k1:v1\na:NULL\nk1:v3:x\n").out,
            "TOPIC  PARTITION  RECORDS  FIRST-OFFSET  LAST-OFFSET\n"
            "t              0        1             0            0\n"
            "t              1        2             0            1\n");
  EXPECT_EQ(done("consume t:1 --exit --fields partition,offset,key,value,headers --separator |").out,
            "1|0|k1|v1|a=b\n1|1|k1|v3:x|a=b\n");
  const std::string json = done("consume t:0 --exit --format json").out;
  EXPECT_TRUE(json.starts_with(R"({"topic":"t","partition":0,"offset":0,"timestamp":1767)")) << json;
  EXPECT_TRUE(json.ends_with(R"("key":"a","value":null,"headers":[{"key":"a","value":"b"}]})"
                             "\n"))
      << json;
  done("produce t --input json -z zstd", json + json);
  EXPECT_EQ(done("consume t:0 --exit --fields offset,key").out, "0\ta\n1\ta\n2\ta\n");
  refused("produce t -k :", 1, "line 2: the key separator : is missing", "a:b\nc\n");
  EXPECT_EQ(done("consume t --from -1 -e").out, "b\nv3:x\n");
}

TEST_F(Commands, ConsumingBeginsWhereItIsTold) {
  done("topic create t");
  std::string lines;
  for (int i = 0; i < 50; ++i) lines += "line-" + std::to_string(i) + "\n";
  for (const char* codec : {"none", "gzip", "snappy", "lz4", "zstd"})
    done(std::string("produce t -z ") + codec, lines);
  EXPECT_EQ(done("consume t -n 2").out, "line-0\nline-1\n");
  EXPECT_EQ(done("consume t --from 248 -e").out, "line-48\nline-49\n");
  EXPECT_EQ(done("consume t --from -3 -n 1").out, "line-47\n");
  EXPECT_EQ(done("consume t --from end -e").out, "");
  EXPECT_EQ(done("consume t --from 2000-01-01 -n 1").out, "line-0\n");
  EXPECT_EQ(done("consume t --from 2100-01-01 -e").out, "");
  EXPECT_EQ(done("consume t -e --fields offset --isolation read_committed").out.size(),
            10u * 2 + 90 * 3 + 150 * 4);
  refused("consume t --from 1000", 1, "t-0: offset 1000 is out of range");
  refused("consume t --from soon", 2, "must be earliest, latest");
  refused("consume t:7", 1, "topic t has no partition 7, only 0 to 0");
  refused("consume t --fields colour", 2, "must be a list of topic");
  refused("consume nothing", 1, "topic nothing does not exist");
}

TEST_F(Commands, ConsumeStartsAtAnAge) {
  done("topic create t");
  done("produce t", "old\n");
  world_.run_for(std::chrono::seconds(90));
  done("produce t", "new\n");
  EXPECT_EQ(done("consume t -e --from -1m").out, "new\n");
  for (const char* from : {"-1h", "-1m45s500ms", "-4294967295w", "earliest"})
    EXPECT_EQ(done(std::string("consume t -e --from ") + from).out, "old\nnew\n") << from;
  EXPECT_EQ(done("consume t -e --from latest").out, "");
  for (const char* from : {"1h", "-h", "-1s1h", "-1.5h", "-1h1", "-99999999999s"})
    refused(std::string("consume t -e --from=") + from, 2, "an age such as");
}

TEST_F(Commands, ConsumePrintsByAFormatString) {
  using namespace std::string_literals;
  done("topic create t --config retention.ms=-1");
  done("produce t --input json",
       R"({"value":"abc","timestamp":7,"headers":[{"key":"a","value":"b"},{"key":"c"}]})");
  EXPECT_EQ(done(R"(consume t -e -f %t/%p/%o@%T\t%k|%K|%s|%S|%h|%R%%\x41\\\n)").out,
            "t/0/0@7\t|-1|abc|3|a=b,c=NULL|\0\0\0\3%A\\\n"s);
  for (const char* format : {"%z", "a%", "\\q", "a\\"})
    refused(std::string("consume t -e -f ") + format, 2, "--format-string: unknown");
  for (const char* format : {"\\x", "\\x4", "\\x4g"})
    refused(std::string("consume t -e -f ") + format, 2, "needs two hexadecimal digits");
  refused("consume t -e -f %s --format json", 2, "excludes");
}

TEST_F(Commands, AGroupCommitsExactlyWhatWasPrinted) {
  done("topic create t");
  done("produce t", "a\nb\nc\nd\n");
  EXPECT_EQ(run("consume t -g g -n 1").out, "a\n");
  output_fails_ = true;
  EXPECT_EQ(run("consume t -g g").code, 1);
  output_fails_ = false;
  EXPECT_EQ(run("consume t -g g -n 2 --from latest").out, "b\nc\n");
  stop_at_ = client_->runtime().clock().now() + std::chrono::seconds(60);  // longer than a session
  const Outcome stopped = run("consume t -g g");
  EXPECT_EQ(stopped.code, 0);
  EXPECT_EQ(stopped.out, "d\n");
  EXPECT_EQ(stopped.err,
            "moldau consume: waiting for broker:9092 to respond to JoinGroup (the group is rebalancing)\n"
            "moldau consume: group g: assigned t:0\n");
  stop_at_ = Instant::max();
  EXPECT_TRUE(done("group list").out.contains("Empty"));
  EXPECT_EQ(run("consume t -g g -e").out, "");
  EXPECT_EQ(run("consume t -g late -e --from latest").out, "");
  done("produce t", "e\n");
  EXPECT_EQ(run("consume t -g late -e --from latest").out, "e\n");
  refused("consume t:0 -g g", 2, "name whole topics");
  refused("consume t -g g --from 3", 2, "excludes --from OFFSET");
}

TEST_F(Commands, DescribesTheGroupWithTheEmptyId) {
  done("topic create t");
  done("group reset-offsets '' --topic t --to-earliest --execute");
  EXPECT_TRUE(done("group describe").out.contains("classic"));
}

TEST_F(Commands, AStopSignalEndsTheWaitForARebalance) {
  done("topic create t");
  done("group reset-offsets g --topic t --to-earliest --execute");
  // The first rebalance of a group waits for group.initial.rebalance.delay.ms.
  stop_at_ = client_->runtime().clock().now() + std::chrono::milliseconds(500);
  done("consume t -g g");
  EXPECT_LT(client_->runtime().clock().now() - stop_at_, std::chrono::milliseconds(500));
  EXPECT_TRUE(done("group describe g --format json").out.contains(R"("members":[])"));
}

TEST_F(Commands, DeletingAnInternalTopicNeedsConsent) {
  const auto create_offsets_topic = [this] {
    done("group reset-offsets g --topic t --to-earliest --execute");
  };
  done("topic create t");
  create_offsets_topic();
  interactive_ = true;
  for (const char* reply : {"", "\n", "no\n"})
    refused("topic delete t __consumer_offsets", 1, "nothing was changed", reply);
  done("topic describe t __consumer_offsets");
  refused("topic delete __consumer_offsets", 0, "cannot be undone. [y/N]", "Y\n");
  create_offsets_topic();
  interactive_ = false;
  refused("topic delete __consumer_offsets", 1, "Add --yes");
  refused("topic delete __consumer_offsets --yes", 0, "is an internal topic");
  EXPECT_FALSE(done("topic list").out.contains("__consumer_offsets"));
}

TEST_F(Commands, FlagsWinOverTheContext) {
  context_ = Context{"c", "broker:9092"};
  EXPECT_EQ(run("topic list", "", "").code, 0);
  EXPECT_TRUE(run("controller status", "", "").out.contains("active brokers"));
  refused("topic list --context c", 1, "broker:1", "", "broker:1");
  context_ = Context{"c", "broker:1", "broker:2"};
  refused("controller status", 1, "broker:2", "", "");
  EXPECT_EQ(run("controller status --context c --admin broker:9404", "", "").code, 0);
  done("controller status --context c");
}

TEST_F(Commands, ShortRunsOfProduceUseEveryPartition) {
  done("topic create t --partitions 2");
  for (int i = 0; i < 40; ++i) done("produce t", "a\n");
  EXPECT_NE(done("consume t:0 -e").out, "");
  EXPECT_NE(done("consume t:1 -e").out, "");
}

TEST_F(Commands, AnInvalidTopicNameIsExplained) {
  for (const char* command : {"consume a/b", "produce a/b", "topic describe a/b"})
    refused(command, 1, "INVALID_TOPIC_EXCEPTION: a name has 1 to 249");
}

TEST_F(Commands, ALargeInputLeavesInSeveralRounds) {
  done("topic create t --partitions 3");
  std::string lines;
  for (int i = 0; i < 3000; ++i) lines += std::to_string(i) + std::string(1000, 'x') + "\n";
  done("produce t", lines);
  // The simulated network may take seconds for these megabytes.
  const Outcome consumed = run("consume t -e");
  EXPECT_EQ(consumed.code, 0);
  EXPECT_TRUE(consumed.err.empty() ||
              consumed.err == "moldau consume: waiting for broker:9092 to respond to Fetch\n")
      << consumed.err;
  const std::string out = consumed.out;
  EXPECT_EQ(out.size(), lines.size());
  refused("produce t", 1, "MESSAGE_TOO_LARGE", std::string(2 << 20, 'x') + "\n");
}

TEST_F(Commands, TheClusterAndItsConfiguration) {
  done("topic create t --config retention.ms=5000");
  EXPECT_EQ(done("config describe topic t").out,
            "NAME  KEY           VALUE  SOURCE                READ-ONLY  SENSITIVE\n"
            "t     retention.ms  5000   DYNAMIC_TOPIC_CONFIG  no         no\n");
  EXPECT_NE(done("config describe topic t --all").out.find("cleanup.policy"), std::string::npos);
  EXPECT_NE(done("config describe broker 1").out.find("STATIC_BROKER_CONFIG"), std::string::npos);
  refused("config describe topic nothing", 1, "nothing: UNKNOWN_TOPIC_OR_PARTITION");
  refused("config describe broker one", 2, "must be a broker id");
  refused("config describe broker 7", 1, "the broker id is unknown");
  refused("config alter topic t", 2, "nothing to do");
  EXPECT_EQ(done("cluster brokers").out,
            "ID  HOST    PORT  RACK  CONTROLLER  FENCED  LEADERS  REPLICAS  VERSION\n"
            " 1  broker  9092  -     yes         no            1         1  unknown\n");
  const std::string described = done("cluster describe --format json").out;
  EXPECT_NE(described.find(R"("topics":1,"partitions":1,"under_replicated_partitions":0,)"),
            std::string::npos);
  EXPECT_NE(described.find(R"({"feature":"metadata.version","level":)"), std::string::npos) << described;
  EXPECT_NE(done("cluster api-versions").out.find("Metadata"), std::string::npos);
  refused("cluster api-versions --broker 5", 1, "broker 5 is unknown");
}

TEST_F(Commands, ReassignmentsAreCheckedStartedAndShown) {
  done("topic create t --partitions 2");
  EXPECT_EQ(done("reassign plan --to 1").out, "nothing has to move\n");
  refused("reassign start --to 1", 0, "nothing has to move");
  EXPECT_EQ(done("reassign plan t --to 1 --format json").out, R"({"version":1,"partitions":[]})"
                                                              "\n");
  refused("reassign plan t", 2, "no moves were given");
  refused("reassign plan --from 1", 1, "t-0: 1 replicas need as many brokers, but only 0 can be used");
  refused("reassign plan --to 7", 1, "broker 7 is unknown");
  refused("reassign plan nothing --to 1", 1, "topic nothing does not exist");
  files_["plan"] = R"({"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[1]},)"
                   R"({"topic":"t","partition":1,"replicas":[7]}]})";
  EXPECT_EQ(done("reassign plan --file plan").out,
            "TOPIC  PARTITION  REPLICAS  TARGET\n"
            "t              0  1         1\n"
            "t              1  1         7\n\n"
            "BROKER  REPLICAS  PREFERRED-LEADERS  SIZE\n"
            "     1  2 -> 1    2 -> 1             0 B\n"
            "     7  0 -> 1    0 -> 1             0 B\n\n"
            "The plan copies 1 replica(s), 0 B, and changes 1 preferred leader(s).\n");
  const Outcome some = run("reassign start --file plan --format json");
  EXPECT_EQ(some.out, "");  // a plan is checked whole
  EXPECT_EQ(some.code, 1);
  EXPECT_NE(some.err.find("t-1: INVALID_REPLICA_ASSIGNMENT"), std::string::npos) << some.err;
  refused("reassign start --file other", 2, "other: there is none");
  refused("reassign start --file -", 2, "a plan looks like", "{}");
  EXPECT_EQ(done("reassign list --format json").out, "[]\n");
  EXPECT_EQ(done("reassign progress").out, "nothing runs\n");
  EXPECT_EQ(
      done("reassign progress --file plan").out,
      "TOPIC  PARTITION  STATE        ADDING  REMOVING  IN-SYNC  BYTES  OF-BYTES  PERCENT  SECONDS-LEFT  "
      "WAITS-FOR\n"
      "t              0  complete     -       -         -        -      -         -        -             -\n"
      "t              1  not running  -       -         -        -      -         -        -             "
      "its replicas are 1, and nothing runs\n");
  refused("reassign cancel", 2, "nothing to cancel");
  EXPECT_EQ(done("reassign cancel --all --format json").out, "[]\n");
  refused("reassign cancel t", 0, "no reassignment of topic t is in progress");
  refused("reassign cancel mistyped", 1, "mistyped");
  refused("reassign cancel --file plan", 1, "t-0: NO_REASSIGNMENT_IN_PROGRESS");
}

TEST_F(Commands, TheControllerSaysWhatItDoes) {
  done("topic create t --partitions 2");
  const auto asked = [&](const std::string& line) { return run(line + " --admin broker:9404", "", ""); };
  const Outcome shown = asked("controller status");
  EXPECT_EQ(shown.code, 0) << shown.err;
  EXPECT_NE(shown.out.find("active controller               1\n"), std::string::npos) << shown.out;
  EXPECT_NE(shown.out.find("OnlinePartition       2\n"), std::string::npos) << shown.out;
  const Outcome json = asked("controller status --watch --updates 3 --interval 0.5 --format json");
  EXPECT_EQ(json.code, 0) << json.err;
  EXPECT_TRUE(json.out.starts_with(R"({"active":true,"node_id":1,"leader":1,)")) << json.out;
  EXPECT_EQ(std::ranges::count(json.out, '\n'), 3);
  const Outcome partition = asked("controller partition t 1");
  EXPECT_EQ(partition.code, 0) << partition.err;
  EXPECT_NE(partition.out.find("NonExistentPartition -> NewPartition -> OnlinePartition"), std::string::npos)
      << partition.out;
  EXPECT_NE(partition.out.find("onNewTopicCreation"), std::string::npos) << partition.out;
  refused("controller partition nothing 0 --admin broker:9404", 1, "the partition does not exist", "", "");
  refused("controller status --admin broker:1", 1, "no active controller was found", "", "");
  refused("controller status --admin broker:9092", 1, "is not an admin port", "", "");
  refused("controller status --admin broker:port", 2, "--admin broker:port: the port must be a number", "",
          "");
  EXPECT_EQ(run("controller status --admin broker:1,broker:9404", "", "").code, 0);
}

TEST_F(Commands, HelpAndWrongUse) {
  for (const char* line :
       {"topic --help", "topic create --help", "produce --help", "group reset-offsets --help"}) {
    const Outcome help = run(line, "", "");
    EXPECT_EQ(help.code, 0) << line;
    EXPECT_NE(help.out.find("--help"), std::string::npos) << line;
  }
  EXPECT_NE(run("topic create --help", "", "").out.find("--bootstrap-server"), std::string::npos);
  for (const char* line :
       {"topic", "topic creat x", "topic create", "topic create x --partitions many", "config alter",
        "config describe tpic x", "topic list --format yaml", "group reset-offsets g"})
    EXPECT_EQ(run(line).code, 2) << line;
  refused("topic list", 2, "the port must be a number", "", "broker:port");
  refused("topic list", 2, "must be host:port", "", ":9092");
}

TEST_F(Commands, NamesTheUnknownWordAndTheNearestOne) {
  refused("topic craete x", 2, "moldau topic: unknown command craete; did you mean create?");
  refused("topic frobnicate", 2, "the commands are create, list");
  refused("topic alter t --partition=3", 2, "unknown option --partition; did you mean --partitions?");
  refused("topic list extra", 2, "moldau topic list: unexpected argument extra");
  refused("topic list --format jsno", 2, "--format jsno: must be table or json; did you mean json?");
  refused("topic list --format", 2, "--format needs a value", "", "");
  refused("topic list -b other", 2, "--bootstrap-server may be given only once");
  refused("topic create t -p many", 2, "--partitions many: is not a whole number");
  refused("consume t -n -1", 2, "--max-messages -1: must be a number, at least 0");
  refused("config describe tpic t", 2, "did you mean topic?");
  refused("produce t -z zsdt", 2, "did you mean zstd?");
  refused("consume t --fields key,vlaue", 2, "did you mean value?");
  refused("features upgrade --feature group.verison=1", 1, "did you mean group.version?");
  EXPECT_TRUE(run("group list --state stabel").err.contains("did you mean Stable?"));
}

TEST_F(Commands, AcceptsUnitsAndTheOptionsOfOtherTools) {
  done("topic create --topic t -p 2 --timeout 1m");
  done("produce t -p 0", "a\n");
  done("produce t -p 1", "b\nc\n");
  EXPECT_EQ(done("consume -p 1 t --from-beginning -e").out, "b\nc\n");
  EXPECT_EQ(done("consume --topic t -p 1 -o -1 -e").out, "c\n");
  EXPECT_EQ(done("group reset-offsets --group g --topic t --by-duration 1h").out,
            done("group reset-offsets g --topic t --to-earliest").out);
  refused("consume t:0 -p 1", 2, "name whole topics");
  refused("topic list --timeout 2d", 2, "--timeout 172800: must be a number, from 0.001 to 86400");
  refused("topic list --timeout soon", 2, "a duration such as 90s");
  refused("reassign start --throttle 0MB", 2, "--throttle 0: must be a number, from 1");
}

TEST_F(Commands, ConfigAlterReportsChangesAndUnknownKeys) {
  done("topic create t -c retention.ms=5");
  const Outcome altered = run("config alter topic t --set retention.ms=7 --append cleanup.policy=compact");
  EXPECT_EQ(altered.out, "NAME\nt\n");
  EXPECT_EQ(altered.err,
            "moldau config alter: topic t: set retention.ms=7 (was 5)\n"
            "moldau config alter: topic t: append cleanup.policy=compact (was delete by default)\n");
  const auto notes = [this](const std::string& change) { return run("config alter " + change).err; };
  EXPECT_TRUE(notes("topic t --delete retension.ms").contains("did you mean retention.ms?"));
  EXPECT_TRUE(notes("broker default --set retention.ms=1").contains("did you mean log.retention.ms?"));
  for (const std::string key :
       {"leader.replication.throttled.rate", "listener.name.a.plain.sasl.jaas.config"})
    EXPECT_FALSE(notes("broker 1 --delete " + key).contains("not known")) << key;
  for (const std::string key : {"listener.name.a.ssl.key.password", "plugin.token"})
    EXPECT_TRUE(notes("broker 1 --set " + key + "=secret").contains(key + "=[hidden]")) << key;
  refused("topic create u -c log.retention.ms=1", 1, "did you mean retention.ms?");
}

TEST_F(Commands, WarnsOfPlaceholderReplicas) {
  ASSERT_EQ(run("config alter broker default --set enable.under.replicated.topic.creation=true").code, 0);
  EXPECT_TRUE(run("topic create t -r 3 --dry-run").err.contains("t would have placeholder replicas"));
  EXPECT_TRUE(run("topic create t -p 1 -r 3").err.contains("t has 2 placeholder replicas"));
  EXPECT_TRUE(run("topic alter t -p 2").err.contains("t has 4 placeholder replicas"));
}

TEST_F(Commands, SaysWhyItGetsNoAnswer) {
  refused("topic list", 1, "Start a broker there, or name another one with --bootstrap-server.", "",
          "broker:1");
  const Outcome second = run("topic list", "", "broker:1,broker:9092");
  EXPECT_EQ(second.code, 0) << second.err;

  // Servers that do what brokers don't.
  sim::SimNode& odd = world_.add_node("odd");
  std::vector<std::unique_ptr<io::Socket>> sockets;
  std::vector<std::unique_ptr<io::Listener>> listeners;
  std::string answer;
  odd.post([&] {
    const auto listen = [&](uint16_t port, io::Transport::Accepted accepted) {
      auto lanes = odd.runtime().lanes();
      listeners.push_back(
          std::move(*odd.runtime().transport().listen({"", port}, lanes.first(1), std::move(accepted))));
    };
    listen(1, [](io::Lane&, std::unique_ptr<io::Socket>) {});  // closes
    listen(2, [&](io::Lane&, std::unique_ptr<io::Socket> s) { sockets.push_back(std::move(s)); });
    listen(4, [&](io::Lane&, std::unique_ptr<io::Socket> s) {
      const Bytes alert = as_bytes(std::string_view("\x15\x03\x03\x00\x02\x02\x50", 7));
      EXPECT_TRUE(s->write_some(std::span(&alert, 1)));
      sockets.push_back(std::move(s));
    });
    listen(3, [&](io::Lane&, std::unique_ptr<io::Socket> s) {
      const Bytes text = as_bytes("HTTP/1.1 400 Bad Request\r\n\r\n");
      EXPECT_TRUE(s->write_some(std::span(&text, 1)));
      sockets.push_back(std::move(s));
    });
  });
  world_.run_for(std::chrono::seconds(1));
  refused("topic list", 1, "The listener may require TLS or SASL", "", "odd:1");
  refused("topic list --timeout 2.5", 1, "did not respond in time", "", "odd:2");
  refused("topic list", 1, "isn't the Kafka protocol", "", "odd:3");
  refused("topic list", 1, "speaks TLS", "", "odd:4");
  odd.post([&] { sockets.clear(), listeners.clear(); });
  world_.run_for(std::chrono::seconds(1));
}

TEST_F(Commands, features_are_shown_and_set) {
  const std::string shown = done("features describe").out;
  EXPECT_NE(shown.find("moldau-1.0-IV0"), std::string::npos) << shown;
  const std::string json = done("features describe --format json").out;
  EXPECT_NE(json.find(R"({"feature":"eligible.leader.replicas.version","level":1,"name":"1")"),
            std::string::npos)
      << json;
  EXPECT_NE(json.find(R"("supported_from":"3.3-IV3","supported_to":"moldau-1.0-IV0")"), std::string::npos)
      << json;
  EXPECT_EQ(done("features disable --feature eligible.leader.replicas.version --dry-run").out,
            "eligible.leader.replicas.version can be set to 0.\n");
  EXPECT_EQ(done("features downgrade --feature eligible.leader.replicas.version=0").out,
            "eligible.leader.replicas.version is set to 0.\n");
  EXPECT_EQ(done("features upgrade --feature eligible.leader.replicas.version=1").out,
            "eligible.leader.replicas.version is set to 1.\n");
  EXPECT_EQ(done("features upgrade --feature metadata.version=moldau-1.0-IV0").out,
            "metadata.version is set to moldau-1.0-IV0.\n");
  EXPECT_EQ(done("features upgrade --metadata 1000 --dry-run").out,
            "metadata.version can be set to moldau-1.0-IV0.\n");
  refused("features downgrade --release-version 4.4-IV2", 1, "Refusing to perform the requested downgrade");
  refused("features downgrade --release-version 4.4-IV2 --unsafe", 1,
          "Unsafe metadata downgrade is not supported");
  refused("features upgrade --release-version 9.9", 2, "unknown metadata.version");
  refused("features upgrade --release-version 4.4 --feature metadata.version=33", 2, "not both");
  refused("features upgrade --feature group.version", 2, "must be key=value");
  refused("features upgrade", 2, "no feature was given");
  refused("features upgrade --feature later.version=1", 1, "does not support this feature");
}

}  // namespace
}  // namespace moldau::cli

// For tests: what the controller's description asks for, by number (S1-S23: creation with too few brokers, KIP-409;
// S24-S49: starting without formatting, KIP-1262; S50-S62: quorum acknowledgements, KIP-250; S63-S114: the controller), and which tests show it. A test names what it shows: TEST(..., S73_...), a story
// S93_S105_….txt, a story's line "# S91: …", or a case with real clients and nodes, "def s12_…".
#pragma once
#include <filesystem>
#include <fstream>
#include <map>
#include <regex>
#include <set>
#include <string>
#include <vector>

namespace moldau::test {

struct Requirement {
  int id;
  const char* what;
  const char* with_nodes = "";  // what of it only brokers that replicate can show: a case with real nodes does
};

inline constexpr Requirement kRequirements[] = {
    {1, "topics can be created while brokers are fewer than replicas"},
    {2, "such topics serve producers and consumers", "acks=all and a consumer on an under-replicated topic"},
    {3, "creation works at every moment of a rolling restart of three"},
    {4, "likewise of four with one down"},
    {5, "a dark zone gets the third replica, expected back"},
    {6, "the same for CreatePartitions"},
    {7, "everything stays available over rolling restarts",
     "a soak with all APIs over five rolling restarts"},
    {8, "min.insync.replicas active brokers are required"},
    {9, "placeholders -1, -2, … for what is missing"},
    {10, "a broker that joins is assigned"},
    {11, "not where it is a replica already"},
    {12, "the partition appears under-replicated until then"},
    {13, "off by default"},
    {14, "enable.under.replicated.topic.creation, static and dynamic"},
    {15, "its definition as a configuration key"},
    {16, "answers have NONE"},
    {17, "off is exactly Kafka's behaviour"},
    {18, "no migration, readable by Kafka"},
    {19, "nothing is assigned to brokers that are down"},
    {20, "requests are unchanged"},
    {21, "the answer has the replication factor that was asked for"},
    {22, "no new error code"},
    {23, "it can be switched while running"},
    {24, "nothing has to be formatted before the start", "three nodes with empty directories"},
    {25, "each directory has the cluster's id in the end"},
    {26, "node.id is the configuration's, a directory's id random and its own"},
    {27, "files are made by the start"},
    {28, "a voter's directory id may be the one that it is named by"},
    {29, "a metadata record has the cluster's id"},
    {30, "a level of metadata.version has the record, others don't", "Apache Kafka's nodes at that level"},
    {31, "formatting writes the id into the checkpoint only at such a level"},
    {32, "formatting always resolves a level"},
    {33, "the first leader writes the id in the transaction of the bootstrap records"},
    {34, "the start writes meta.properties where it is missing", "a directory that is added"},
    {35, "at such a level there is an id, and only one"},
    {36, "every controller that is formatted has it in its checkpoint"},
    {37, "no formatting without a level"},
    {38, "an id that was formatted is written by the first leader"},
    {39, "a level that has the record comes with it, in one batch", "raised by tools"},
    {40, "as kraft.version with its voters"},
    {41, "a leader that knows no id", "all voters without"},
    {42, "most voters without an id"},
    {43, "an election needs no id"},
    {44, "the active controller makes the id"},
    {45, "nodes find it in the metadata log, or at the leader, and keep it", "a broker that comes later"},
    {46, "who knows no id is answered by the leader"},
    {47, "not before the node has the log up to it"},
    {48, "who needs the id waits for it", "a broker without controllers"},
    {49, "nodes of other clusters stay out", "a broker with another id"},
    {50, "with quorum.required.acks the slowest replica doesn't set the latency", "a follower is stopped"},
    {51, "no produce waits for a follower that stalls again and again", "followers stall in turn under load"},
    {52, "acks=N is refused on a topic without quorum.required.acks", "INVALID_REQUIRED_ACKS"},
    {53, "a record is acknowledged only with the copies that were asked for", "librdkafka's acks=3"},
    {54, "no acknowledgement with k - 1 copies, and one with k", "followers are stopped and one resumes"},
    {55, "k and N are at most the replication factor", "librdkafka's acks=4"},
    {56, "the replica with the longest log is elected", "for every order of replicas"},
    {57, "the election fences first and waits for enough log ends", "all brokers are killed"},
    {58, "without quorum.required.acks one failure loses nothing, as before", "its leader is killed"},
    {59, "an acknowledged record is on k brokers", "in their files"},
    {60, "one failure loses nothing that was acknowledged or read", "Java and librdkafka"},
    {61, "off by default; no new request or version", "ApiVersions with and without the feature"},
    {62, "waiting acknowledgements, lag and elections can be watched", "metrics and `moldau topic describe`"},
    {63, "one active controller", "the sum of ActiveControllerCount over a cluster"},
    {64, "NonExistentPartition"},
    {65, "NewPartition is never seen"},
    {66, "OnlinePartition has a leader"},
    {67, "OfflinePartition has none"},
    {68, "NonExistent to New: the assignment"},
    {69, "New to Online: the first active replica leads, the active ones are the ISR"},
    {70, "Online or Offline to Online: leader and ISR"},
    {71, "to Offline: nothing but a mark"},
    {72, "Offline to NonExistent: nothing but a mark"},
    {73, "illegal transitions are refused, the rest goes on"},
    {74, "NewReplica only follows"},
    {75, "OnlineReplica may lead"},
    {76, "OfflineReplica: its broker or directory is down", "OfflineReplicas in Metadata of another broker"},
    {77, "NonExistentReplica: deleted", "the directory is gone from the disk"},
    {78, "a new replica learns its leader", "it fetches from the leader"},
    {79, "New to Online: the assignment stays consistent"},
    {80, "Online or Offline to Online: the replica learns the leader",
     "a restarted follower goes on in the current epoch"},
    {81, "to Offline: out of the ISR, data kept"},
    {82, "Offline to NonExistent: deletion", "files of a replica that was reassigned away vanish"},
    {83, "the three states of a deletion", "a log that was deleted while its broker was down is removed"},
    {84, "onNewTopicCreation"},
    {85, "onNewPartitionCreation in one batch"},
    {86, "onBrokerFailure: partitions go offline"},
    {87, "… and online again elsewhere"},
    {88, "… and its replicas leave the ISRs"},
    {89, "onBrokerStartup: full metadata first", "the port opens when it has caught up"},
    {90, "… its replicas come online"},
    {91, "… partitions that only it can lead are led"},
    {92, "… reassignments to it complete"},
    {93, "reassignment: all replicas are stored first"},
    {94, "… all of them learn it"},
    {95, "… new ones are NewReplica"},
    {96, "… it waits for the ISR"},
    {97, "… new ones are OnlineReplica"},
    {98, "… the target in memory"},
    {99, "… the leader moves if it has to, in a new epoch"},
    {100, "… old ones leave the ISR"},
    {101, "… and are deleted", "their directories are gone"},
    {102, "… the target is stored last"},
    {103, "… it is no longer listed"},
    {104, "… everybody learns it", "Metadata of every broker"},
    {105, "… as the six rows say"},
    {106, "… and a crash at any step leaves what is needed to go on"},
    {107, "cancellation and replacement (KIP-455)"},
    {108, "onControllerFailover: nothing is lost", "no error of producers while the controller is killed"},
    {109, "… partitions without leader are led"},
    {110, "… reassignments and elections go on"},
    {111, "election of preferred leaders, asked for and not"},
    {112, "controlled shutdown"},
    {113, "leader selectors"},
    {114, "deletion with a dead broker, and while it is reassigned"},
};

inline std::string contents_of(const std::filesystem::path& path) {
  std::ifstream in(path);
  return {std::istreambuf_iterator<char>(in), {}};
}

// By number, the names of the controller's tests and stories, and of cases with real clients. `root`: the project's folder.
inline std::map<int, std::set<std::string>> tests_by_requirement(const std::filesystem::path& root) {
  std::map<int, std::set<std::string>> found;
  const std::regex number("S([0-9]+)"), test("TEST(?:_[FP])?\\(\\s*(\\w+),\\s*(\\w+)\\)"),
      told("# (S[0-9][^:]*):"), range("S([0-9]+) to S([0-9]+)");
  const auto note = [&](const std::string& text, const std::string& name) {
    for (auto i = std::sregex_iterator(text.begin(), text.end(), range); i != std::sregex_iterator(); ++i)
      for (int n = std::stoi((*i)[1]); n <= std::stoi((*i)[2]); ++n) found[n].insert(name);
    for (auto i = std::sregex_iterator(text.begin(), text.end(), number); i != std::sregex_iterator(); ++i)
      found[std::stoi((*i)[1])].insert(name);
  };
  for (const auto& entry : std::filesystem::recursive_directory_iterator(root / "src/controller")) {
    const std::filesystem::path& path = entry.path();
    const bool story = path.extension() == ".txt";
    if (!story && !path.filename().string().ends_with("_test.cc")) continue;
    const std::string text = contents_of(path), name = path.stem().string();
    if (story) note(name, name + ".txt");
    const std::regex& pattern = story ? told : test;
    for (auto i = std::sregex_iterator(text.begin(), text.end(), pattern); i != std::sregex_iterator(); ++i)
      story ? note((*i)[1], name + ".txt") : note((*i)[2], (*i)[1].str() + "." + (*i)[2].str());
  }
  // Of the start without formatting many parts have a share.
  const std::regex named("TEST(?:_[FP])?\\(\\s*(\\w+),\\s*(S[0-9]\\w*)\\)");
  for (const char* folder : {"metadata", "raft", "replication", "api", "server", "sim/cluster"}) {
    for (const auto& entry : std::filesystem::recursive_directory_iterator(root / "src" / folder)) {
      if (!entry.path().filename().string().ends_with("_test.cc")) continue;
      const std::string text = contents_of(entry.path());
      for (auto i = std::sregex_iterator(text.begin(), text.end(), named); i != std::sregex_iterator(); ++i)
        note((*i)[2], (*i)[1].str() + "." + (*i)[2].str());
    }
  }
  const std::regex of_case("def ((?:s[0-9]+_)+)(\\w+)"), case_number("[0-9]+");
  for (const auto& entry : std::filesystem::recursive_directory_iterator(root / "tests/compat")) {
    if (entry.path().extension() != ".py") continue;
    const std::string text = contents_of(entry.path());
    for (auto i = std::sregex_iterator(text.begin(), text.end(), of_case); i != std::sregex_iterator(); ++i) {
      const std::string numbers = i->str(1);
      for (auto n = std::sregex_iterator(numbers.begin(), numbers.end(), case_number);
           n != std::sregex_iterator(); ++n)
        found[std::stoi(n->str())].insert(numbers + i->str(2) + " in " + entry.path().filename().string());
    }
  }
  return found;
}

}  // namespace moldau::test

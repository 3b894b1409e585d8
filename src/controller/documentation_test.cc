// The pages in kPages contain tables that are generated from the code. MOLDAU_REWRITE=1 writes them.
#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <sstream>

#include "controller/election/decision.h"
#include "controller/partition/leader_selectors.h"
#include "controller/partition/partition_states.h"
#include "controller/partition/replica_states.h"
#include "controller/state/broker_states.h"
#include "controller/testdata/crash_table.h"
#include "controller/testdata/requirements.h"

namespace moldau {
namespace {

constexpr const char* kPath = MOLDAU_TESTDATA "/../../../docs/internals/controller.md";
constexpr const char* kPages[] = {kPath, MOLDAU_TESTDATA "/../../../docs/internals/controller-crashes.md",
                                  MOLDAU_TESTDATA "/../../../docs/internals/elections.md",
                                  MOLDAU_TESTDATA "/../../../tests/REQUIREMENTS.md"};

std::string row(std::initializer_list<std::string_view> cells) {
  std::string line = "|";
  for (std::string_view cell : cells) line += " " + std::string(cell) + (cell.empty() ? "|" : " |");
  return line + "\n";
}

template <class Table>
std::string diagram(const Table& table) {
  std::set<std::string> arrows;
  for (const auto& t : table)
    arrows.insert(std::string(name_of(t.from)) + " --> " + std::string(name_of(t.to)));
  std::string text = "\n```mermaid\nstateDiagram-v2\n";
  for (const std::string& arrow : arrows) text += "  " + arrow + "\n";
  return text + "```\n";
}

template <class Table>
std::string transitions(const Table& table) {
  std::string text =
      row({"from", "to", "when", "records", "replaces"}) + row({"---", "---", "---", "---", "---"});
  for (const auto& t : table) text += row({name_of(t.from), name_of(t.to), t.when, t.records, t.replaces});
  return text + diagram(table);
}

std::string election_waits(std::initializer_list<ElectionConsent> consents) {
  // In the order of ElectionRule::Limit.
  constexpr std::string_view kLimits[] = {"no limit", "the session timeout", "the recovery timeout",
                                          "ten recovery timeouts",
                                          "a session timeout after the two limits above"};
  std::string text =
      row({"row", "when", "the election waits for", "at most"}) + row({"---", "---", "---", "---"});
  int number = 0;
  for (const ElectionConsent consent : consents)
    for (const ElectionRule& rule : election_rules(consent))
      text += row({consent == ElectionConsent::kNone ? std::to_string(++number)
                                                     : std::string(1, "abcdefgh"[number++]),
                   rule.when, rule.waits_for, kLimits[static_cast<size_t>(rule.limit)]});
  return text;
}

std::string table(const std::string& name) {
  if (name == "election waits") return election_waits({ElectionConsent::kNone});
  if (name == "election waits with consent")
    return election_waits({ElectionConsent::kConfigured, ElectionConsent::kRequested});
  if (name == "partitions") return transitions(kPartitionTransitions);
  if (name == "replicas") return transitions(kReplicaTransitions);
  std::string text;
  if (name == "brokers") {
    text = row({"from", "to", "when", "records"}) + row({"---", "---", "---", "---"});
    for (const BrokerTransition& t : kBrokerTransitions)
      text += row({name_of(t.from), name_of(t.to), t.when, t.records});
  }
  if (name == "selectors") {
    text = row({"election", "first", "then", "last resort", "replaces"}) +
           row({"---", "---", "---", "---", "---"});
    for (const LeaderSelector& s : kLeaderSelectors)
      text += row({s.name, s.first, s.then, s.at_last, s.replaces});
  }
  if (name == "requirements") {
    text = row({"id", "requirement", "tests", "checked with real nodes"}) + row({"---", "---", "---", "---"});
    const auto tests = test::tests_by_requirement(MOLDAU_TESTDATA "/../../..");
    for (const test::Requirement& r : test::kRequirements) {
      std::string names;
      if (const auto found = tests.find(r.id); found != tests.end())
        for (const std::string& test : found->second) names += (names.empty() ? "" : ", ") + test;
      text += row({"S" + std::to_string(r.id), r.what, names, r.with_nodes});
    }
  }
  if (name == "crashes") {
    text = row({"operation", "batch", "crash before commit", "crash after commit"}) +
           row({"---", "---", "---", "---"});
    test::CrashExploration exploration;
    for (const test::CrashOperation& operation : test::crash_operations()) {
      int number = 0;
      for (const test::CrashRow& r : exploration.explore(operation))
        text += row({number++ ? std::string_view() : std::string_view(r.operation), r.step, r.before_commit,
                     r.after_commit});
    }
  }
  return text;
}

// The page with each table between its marks as the code has it.
std::string filled(const std::string& page) {
  std::istringstream in(page);
  std::string out;
  bool inside = false;
  for (std::string line; std::getline(in, line);) {
    if (line == "<!-- end -->") inside = false;
    if (!inside) out += line + "\n";
    if (line.starts_with("<!-- ") && line != "<!-- end -->") {
      out += table(line.substr(5, line.size() - 9));
      inside = true;
    }
  }
  return out;
}

TEST(Documentation, the_page_about_the_controller_has_the_codes_tables) {
  for (const char* path : kPages) {
    const std::string page = test::contents_of(path);
    ASSERT_TRUE(page.contains("<!-- end -->")) << path;
    if (std::getenv("MOLDAU_REWRITE"))
      std::ofstream(path) << filled(page);
    else
      EXPECT_EQ(page, filled(page)) << path << ": run with MOLDAU_REWRITE=1";
  }
}

TEST(Documentation, the_functions_and_stories_that_the_steps_name_are_there) {
  const std::string page = test::contents_of(kPath);
  const std::regex step(R"(\| `([\w/]+\.cc)` (\w+)\(\) \| (\w+\.txt) \|)");
  int steps = 0;
  for (auto i = std::sregex_iterator(page.begin(), page.end(), step); i != std::sregex_iterator();
       ++i, ++steps) {
    EXPECT_TRUE(test::contents_of(MOLDAU_TESTDATA "/../" + i->str(1)).contains(i->str(2) + "(")) << i->str();
    EXPECT_TRUE(std::filesystem::exists(MOLDAU_TESTDATA "/" + i->str(3))) << i->str();
  }
  EXPECT_GT(steps, 20);
}

}  // namespace
}  // namespace moldau

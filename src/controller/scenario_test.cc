// The stories in testdata/*.txt.
#include <regex>

#include "base/testdata/stories.h"
#include "controller/testdata/admin_scenario.h"

namespace moldau {
namespace {

class ScenarioTest : public testing::TestWithParam<std::string> {};

TEST_P(ScenarioTest, is_as_it_is_told) {
  test::check_story<test::AdminScenario>(std::filesystem::path(MOLDAU_TESTDATA) / (GetParam() + ".txt"));
}

struct ScenarioAtLevel : test::AdminScenario {
  static inline int16_t level = 0;
  ScenarioAtLevel() : AdminScenario(level) {}
};

// The error codes of a story's responses, and whatever the controller finds wrong with its own records.
std::vector<std::string> outcomes_of(const std::string& played) {
  static const std::regex kOutcome(
      "^=> .*?\\b([A-Z][A-Z_]{3,})\\b|^(refused: .*|replay refuses.*|the index .*)");
  std::vector<std::string> outcomes;
  std::istringstream lines(played);
  std::smatch found;
  for (std::string line; std::getline(lines, line);)
    if (std::regex_search(line, found, kOutcome)) outcomes.push_back(found.str(1) + found.str(2));
  return outcomes;
}

// Whether a story needs no more than this level has.
bool fits(const std::string& story, const MetadataVersion& version) {
  const auto uses = [&](const char* pattern) { return std::regex_search(story, std::regex(pattern)); };
  if (uses("\n(feature|upgrade) .*metadata.version|\ncontroller |levels=")) return false;
  return (version.controller_registration || !uses("log_end=")) &&
         (version.eligible_leader_replicas || !uses("eligible.leader.replicas.version")) &&
         (version.directory_assignment || !uses("\ndirectory |offline=|dirs=")) &&
         (version.cordoned_log_dirs || !uses("cordoned="));
}

TEST_P(ScenarioTest, HasTheSameOutcomesAtOlderLevels) {
  std::ifstream in(std::filesystem::path(MOLDAU_TESTDATA) / (GetParam() + ".txt"));
  const std::string story(std::istreambuf_iterator<char>(in), {});
  const std::vector<std::string> expected = outcomes_of(story);
  for (const int16_t level : test::older_levels()) {
    ScenarioAtLevel::level = level;
    const std::string played = test::play<ScenarioAtLevel>(story);
    EXPECT_EQ(played.contains("replay refuses"), story.contains("replay refuses")) << "level " << level;
    if (!fits(story, *find_metadata_version(level))) continue;
    EXPECT_EQ(outcomes_of(played), expected) << "level " << level;
  }
}

INSTANTIATE_TEST_SUITE_P(Stories, ScenarioTest, testing::ValuesIn(test::stories(MOLDAU_TESTDATA)),
                         [](const auto& info) { return info.param; });

}  // namespace
}  // namespace moldau

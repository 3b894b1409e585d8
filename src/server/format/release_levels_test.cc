#include "server/format/release_levels.h"

#include <gtest/gtest.h>

#include "server/format/format_storage.h"

namespace moldau::server {
namespace {

using Lines = std::vector<std::string>;

TEST(ReleaseLevels, S32_a_release_stands_for_levels) {
  EXPECT_EQ(*version_mapping("4.4"),
            (Lines{"metadata.version=33 (4.4-IV2)", "eligible.leader.replicas.version=1", "group.version=1",
                   "kraft.version=1", "share.version=2", "streams.version=1", "transaction.version=2"}));
  EXPECT_EQ(*version_mapping("4.0-IV3"),
            (Lines{"metadata.version=25 (4.0-IV3)", "eligible.leader.replicas.version=0", "group.version=1",
                   "kraft.version=1", "share.version=0", "streams.version=0", "transaction.version=2"}));
  EXPECT_EQ(*version_mapping("moldau-1.0-IV0"),
            (Lines{"metadata.version=1000 (moldau-1.0-IV0)", "eligible.leader.replicas.version=1",
                   "group.version=1", "kraft.version=1", "quorum.acks.version=1", "share.version=2",
                   "streams.version=1", "transaction.version=2"}));
  EXPECT_EQ(version_mapping("4.9").error().message,
            "--release-version 4.9: this release supports 3.3-IV3 to 4.4-IV2, and moldau-1.0-IV0");
}

TEST(ReleaseLevels, what_a_level_needs) {
  const Lines asked{"eligible.leader.replicas.version=1", "metadata.version=1000", "kraft.version=1"};
  EXPECT_EQ(*feature_dependencies(asked),
            (Lines{"eligible.leader.replicas.version=1 requires:", "    metadata.version=23 (4.0-IV1)",
                   "metadata.version=1000 (moldau-1.0-IV0) has no dependencies.",
                   "kraft.version=1 has no dependencies."}));
  for (const char* wrong :
       {"kraft.version", "kraft.version=x", "kraft.version=2", "metadata.version=36", "no=1"})
    EXPECT_FALSE(feature_dependencies(Lines{wrong})) << wrong;
}

TEST(ReleaseLevels, S32_S37_formatting_always_resolves_a_level) {
  const auto chosen = [](const std::string& release, ChosenLevels features = {}) {
    FormatRequest request;
    request.release = release;
    request.features = std::move(features);
    const auto name = choose_metadata_version(request);
    return name ? *name + " " + std::to_string(request.features.at("metadata.version"))
                : name.error().message;
  };
  EXPECT_EQ(chosen(""), "4.4-IV2 33");
  EXPECT_EQ(chosen("moldau-1.0-IV0"), "moldau-1.0-IV0 1000");
  EXPECT_EQ(chosen("", {{"metadata.version", 1000}}), "moldau-1.0-IV0 1000");
  EXPECT_EQ(chosen("4.4", {{"metadata.version", 33}}),
            "give --release-version or --feature metadata.version, not both");
  EXPECT_NE(chosen("5.0").find("this release supports 3.3-IV3 to 4.4-IV2, and moldau-1.0-IV0"),
            std::string::npos);
  EXPECT_NE(chosen("", {{"metadata.version", 34}}).find("this release supports 7 to 33 and 1000"),
            std::string::npos);
}

}  // namespace
}  // namespace moldau::server

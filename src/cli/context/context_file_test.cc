#include "cli/context/context_file.h"

#include <gtest/gtest.h>

namespace moldau::cli {
namespace {

TEST(ContextFile, EditsKeepTheCommentsOfOtherSections) {
  auto file = ContextFile::parse(
      "\xef\xbb\xbf# mine\r\ncurrent = a\r\n\r\n; old\r\n[a]\r\nbootstrap.servers=a:1\r\n\r\n"
      "# production\r\n[ b ] # careful\r\n  bootstrap.servers: \"b:1\"\r\nadmin=b:2");
  ASSERT_TRUE(file) << file.error().message;
  EXPECT_EQ(file->current(), "a");
  EXPECT_EQ(file->find("b")->bootstrap_servers, "b:1");
  EXPECT_TRUE(file->remove("a"));
  EXPECT_EQ(file->current(), "");
  EXPECT_TRUE(file->add({"c", "c:1"}));
  EXPECT_TRUE(file->use("c"));
  EXPECT_EQ(file->text(),
            "# mine\ncurrent=c\n\n# production\n[ b ] # careful\n  bootstrap.servers: \"b:1\"\nadmin=b:2\n\n"
            "[c]\nbootstrap.servers=c:1\n");
  EXPECT_FALSE(file->add({"c", "other:1"}));
  EXPECT_FALSE(file->add({"none", "other:1"}));
  EXPECT_FALSE(file->add({"x]\n[y", "other:1"}));
  EXPECT_FALSE(file->use("a"));
}

TEST(ContextFile, MistakesAreNamed) {
  const std::pair<const char*, const char*> cases[] = {
      {"bootstrap.servers=a:1", "above the first section"},
      {"[a\nbootstrap.servers=a:1", "line 1: a section header must be [NAME]"},
      {"[a]\nadmin=a:1", "bootstrap.servers is missing"},
      {"[a]\nbootstrap.servers=a:1\nsecurity.protocol=SSL", "unknown key 'security.protocol'"},
      {"[a]\nbootstrap.servers=a:1\ncurrent=a", "belongs above the first section"},
      {"[a]\nbootstrap.servers=a:1\nbootstrap.servers=b:1", "set twice, on lines 2 and 3"},
      {"[a]\nbootstrap.servers=a:1\n[a]\nbootstrap.servers=b:1", "line 3: context a is defined twice"}};
  for (const auto& [text, message] : cases) {
    const auto file = ContextFile::parse(text);
    ASSERT_FALSE(file) << text;
    EXPECT_TRUE(file.error().message.contains(message)) << file.error().message;
  }
}

}  // namespace
}  // namespace moldau::cli

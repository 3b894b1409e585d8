#include "console/assets/assets.h"

#include <gtest/gtest.h>

#include <fstream>
#include <set>
#include <sstream>

namespace moldau::console {
namespace {

std::string read_source_file(const char* path) {
  std::ostringstream content;
  content << std::ifstream(path).rdbuf();
  return content.str();
}

std::string content_of(std::string_view path) {
  const Asset* asset = find_asset(path);
  return asset != nullptr ? gunzip(*asset) : "no asset";
}

TEST(AssetsTest, UnbundledFilesAreUnchanged) {
  EXPECT_EQ(content_of("/"), read_source_file("console/src/index.html"));
  EXPECT_EQ(content_of("/console/icon.svg"), read_source_file("console/src/icon.svg"));
  EXPECT_EQ(content_of("/api/v1/openapi.yaml"), read_source_file("console/openapi.yaml"));
}

TEST(AssetsTest, BundlesHaveTheLicencesOfTheirLibraries) {
  EXPECT_TRUE(content_of("/console/app.js").contains("Jason Miller"));  // Preact
  EXPECT_TRUE(content_of("/console/app.js").contains("Leon Sorokin"));  // uPlot
  EXPECT_TRUE(content_of("/console/app.css").contains("Leon Sorokin"));
}

TEST(AssetsTest, EachAssetHasItsOwnEtag) {
  std::set<std::string_view> etags;
  for (const char* path :
       {"/", "/console/app.js", "/console/app.css", "/console/icon.svg", "/api/v1/openapi.yaml"}) {
    const Asset* asset = find_asset(path);
    ASSERT_NE(asset, nullptr) << path;
    EXPECT_TRUE(asset->etag.starts_with("W/\"") && asset->etag.ends_with('"')) << asset->etag;
    EXPECT_TRUE(etags.insert(asset->etag).second) << path;
  }
}

TEST(AssetsTest, OnlyExactPathsAreFound) {
  for (const char* path : {"", "/console", "/console/", "/console/app.js/", "/console/../console/app.js"}) {
    EXPECT_EQ(find_asset(path), nullptr) << path;
  }
}

}  // namespace
}  // namespace moldau::console

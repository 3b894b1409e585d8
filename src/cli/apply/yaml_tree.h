// YAML as a tree that knows its lines, through libyaml. Every scalar is text, so `no` and `007` stay what they are.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace moldau::cli {

struct SourceLine {
  size_t number = 0;           // 0: it is from no file
  std::string_view file = {};  // the path; it outlives this

  auto operator<=>(const SourceLine&) const = default;
  std::string text(
      const SourceLine& from) const;  // for a message about the line `from`: "line 3", or "line 3 of a.yaml"
};

struct YamlNode {
  enum class Kind : uint8_t { kNull, kText, kList, kMap };

  YamlNode& add(std::string name, Kind of_kind) {
    return children.emplace_back(YamlNode{of_kind, std::move(name)});
  }
  void add(std::string name, std::string value) { add(std::move(name), Kind::kText).text = std::move(value); }

  Kind kind = Kind::kNull;
  std::string key{};  // in its parent, if that is a map
  std::string text{};
  std::vector<YamlNode> children{};
  SourceLine line{};  // of its key, if it has one
};

std::unexpected<Error> error_at_line(const SourceLine& line, std::string_view message);

// One document, in any encoding that decode_text() knows. Resolves aliases and merge keys. Errors name the line.
Result<YamlNode> parse_yaml(std::string_view bytes, std::string_view file = {});
Result<std::string> format_yaml(const YamlNode& root);

}  // namespace moldau::cli

// YAML as a tree that knows its lines, through libyaml. Every scalar is text, so `no` and `007` stay what they are.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace moldau::cli {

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
  size_t line = 0;  // of its key, if it has one
};

std::unexpected<Error> error_at_line(size_t line, std::string_view message);

// One document, in any encoding that decode_text() knows. Resolves aliases and merge keys. Errors name the line.
Result<YamlNode> parse_yaml(std::string_view bytes);
Result<std::string> format_yaml(const YamlNode& root);

}  // namespace moldau::cli

#include "cli/apply/yaml_tree.h"

#include <fmt/format.h>
#include <yaml.h>

#include <algorithm>
#include <map>
#include <set>

#include "base/ascii.h"
#include "base/text_decoder.h"
#include "config/value.h"

namespace moldau::cli {
namespace {

class YamlReader {
 public:
  YamlReader(const std::string& text, std::string_view file) : text_(text), file_(file) {
    yaml_parser_initialize(&parser_);
    yaml_parser_set_input_string(&parser_, reinterpret_cast<const yaml_char_t*>(text.data()), text.size());
  }
  ~YamlReader() {
    yaml_event_delete(&event_);
    yaml_parser_delete(&parser_);
  }
  YamlReader(const YamlReader&) = delete;
  YamlReader& operator=(const YamlReader&) = delete;

  Result<YamlNode> read_stream() {
    YamlNode root;
    while (event_.type != YAML_STREAM_END_EVENT) {
      TRY(next());
      if (event_.type != YAML_DOCUMENT_START_EVENT) continue;
      TRY(next());
      TRY_ASSIGN(YamlNode document, read_node(0));
      if (document.kind == Kind::kNull) continue;
      if (root.kind != Kind::kNull)
        return error_at_line(document.line, "the file has a second document; merge the two");
      root = std::move(document);
    }
    return root;
  }

 private:
  using Kind = YamlNode::Kind;
  static constexpr size_t kMaxBytes = 256 << 20, kMaxDepth = 16;

  static std::string name_of(const yaml_char_t* name) {
    return name ? reinterpret_cast<const char*>(name) : "";
  }
  SourceLine line() const { return {event_.start_mark.line + 1, file_}; }

  Status next() {
    yaml_event_delete(&event_);
    if (yaml_parser_parse(&parser_, &event_) != 0) return {};
    size_t at = parser_.problem_mark.line;
    if (parser_.error == YAML_READER_ERROR)
      at = static_cast<size_t>(std::ranges::count(text_.substr(0, parser_.problem_offset), '\n'));
    std::string message =
        fmt::format("this is not YAML: {}", parser_.problem ? parser_.problem : "out of memory");
    if (parser_.context)
      message += fmt::format(" {} from line {}", parser_.context, parser_.context_mark.line + 1);
    if (message.contains("an alias")) message += ". Put * in quotes";
    if (message.contains("cannot start any token"))
      message += ". Indent with spaces, and put special characters in quotes";
    if (text_.contains("\u00a0")) message += ". The file has non-breaking spaces; replace them with spaces";
    return error_at_line({at + 1, file_}, message);
  }

  // Aliases can make a small file huge or deep.
  Status charge(const YamlNode& node, size_t depth) {
    bytes_ += sizeof(node) + node.key.size() + node.text.size();
    if (bytes_ > kMaxBytes || depth > kMaxDepth)
      return error_at_line(line(), "the file is too large or too deeply nested");
    for (const YamlNode& child : node.children) TRY(charge(child, depth + 1));
    return {};
  }

  void read_scalar(YamlNode& node) const {
    const auto& scalar = event_.data.scalar;
    node.text.assign(reinterpret_cast<const char*>(scalar.value), scalar.length);
    // `>` and `|` end the text with a line break, which is not meant as a part of a name or value of one line.
    const bool is_block =
        scalar.style == YAML_FOLDED_SCALAR_STYLE || scalar.style == YAML_LITERAL_SCALAR_STYLE;
    if (is_block && !node.text.empty() && node.text.find('\n') == node.text.size() - 1) node.text.pop_back();
    const bool is_null = node.text.empty() || node.text == "~" || equal_ignoring_case(node.text, "null");
    node.kind = is_null && scalar.plain_implicit != 0 ? Kind::kNull : Kind::kText;
  }

  // The current event begins it.
  Result<YamlNode> read_node(size_t depth) {
    const auto& data = event_.data;
    if (event_.type == YAML_ALIAS_EVENT) {
      const auto at = anchors_.find(name_of(data.alias.anchor));
      if (at == anchors_.end()) return error_at_line(line(), "this alias has no anchor before it");
      TRY(charge(at->second, depth));
      return at->second;
    }
    // The three kinds of event begin with the same two members.
    const std::string anchor = name_of(data.scalar.anchor), tag = name_of(data.scalar.tag);
    if (!tag.empty() && tag != YAML_STR_TAG)
      return error_at_line(line(), "tags are not supported; put text with ! in quotes");
    YamlNode node{.kind = event_.type == YAML_MAPPING_START_EVENT ? Kind::kMap : Kind::kList, .line = line()};
    if (event_.type == YAML_SCALAR_EVENT) read_scalar(node);
    TRY(charge(node, depth));
    if (node.kind >= Kind::kList) TRY(read_children(node, depth + 1));
    if (node.kind == Kind::kMap) TRY(pair_up(node));
    if (anchor.empty()) return node;
    TRY(charge(node, depth));
    return anchors_[anchor] = std::move(node);
  }

  Status read_children(YamlNode& parent, size_t depth) {
    while (true) {
      TRY(next());
      if (event_.type == YAML_SEQUENCE_END_EVENT || event_.type == YAML_MAPPING_END_EVENT) return {};
      TRY_ASSIGN(parent.children.emplace_back(), read_node(depth));
    }
  }

  // The children alternate between keys and values.
  static Status pair_up(YamlNode& map) {
    std::vector<YamlNode> items = std::exchange(map.children, {}), merged;
    std::set<std::string> keys;
    for (size_t i = 0; i + 1 < items.size(); i += 2) {
      YamlNode &key = items[i], &value = items[i + 1];
      if (key.text.empty()) return error_at_line(key.line, "a key must be a name");
      if (!keys.insert(key.text).second) return error_at_line(key.line, key.text + " is given twice");
      value.key = key.text, value.line = key.line;
      if (key.text != "<<")
        map.children.push_back(std::move(value));
      else
        merged = value.kind == Kind::kList ? value.children : std::vector{value};
    }
    for (YamlNode& source : merged) {
      if (source.kind != Kind::kMap) return error_at_line(source.line, "<< takes maps");
      for (YamlNode& entry : source.children)
        if (keys.insert(entry.key).second) map.children.push_back(std::move(entry));
    }
    return {};
  }

  std::string_view text_, file_;
  yaml_parser_t parser_{};
  yaml_event_t event_{};
  std::map<std::string, YamlNode> anchors_;
  size_t bytes_ = 0;
};

// Whether a reader with types, such as Helm, would give the same text back.
bool survives_unquoted(std::string_view text) {
  constexpr size_t kExactDigits = 15;
  if (const auto number = config::parse_integer(text))
    return std::to_string(*number) == text && text.size() <= kExactDigits;
  if (text == "true" || text == "false") return true;
  for (const char* word : {"", "y", "n", "yes", "no", "on", "off", "null", "true", "false"})
    if (equal_ignoring_case(text, word)) return false;
  return std::isalpha(static_cast<unsigned char>(text.front())) != 0;
}

// These return the node's index, or 0 for text that is not UTF-8.
int add_yaml_text(yaml_document_t& document, const std::string& text) {
  return yaml_document_add_scalar(
      &document, nullptr, reinterpret_cast<const yaml_char_t*>(text.data()), static_cast<int>(text.size()),
      survives_unquoted(text) ? YAML_ANY_SCALAR_STYLE : YAML_DOUBLE_QUOTED_SCALAR_STYLE);
}

int add_yaml_node(yaml_document_t& document, const YamlNode& node) {
  using enum YamlNode::Kind;
  if (node.kind < kList) return add_yaml_text(document, node.text);
  const bool is_flat = std::ranges::count(node.children, kMap, &YamlNode::kind) == 0;
  const int index =
      node.kind == kMap
          ? yaml_document_add_mapping(&document, nullptr, YAML_BLOCK_MAPPING_STYLE)
          : yaml_document_add_sequence(&document, nullptr,
                                       is_flat ? YAML_FLOW_SEQUENCE_STYLE : YAML_BLOCK_SEQUENCE_STYLE);
  for (const YamlNode& child : node.children) {
    const int key = node.kind == kMap ? add_yaml_text(document, child.key) : index,
              value = add_yaml_node(document, child);
    if (key == 0 || value == 0) return 0;
    if (node.kind == kMap)
      yaml_document_append_mapping_pair(&document, index, key, value);
    else
      yaml_document_append_sequence_item(&document, index, value);
  }
  return index;
}

}  // namespace

std::string SourceLine::text(const SourceLine& from) const {
  return file == from.file ? fmt::format("line {}", number) : fmt::format("line {} of {}", number, file);
}

std::unexpected<Error> error_at_line(const SourceLine& line, std::string_view message) {
  return invalid_request(fmt::format("{}{}{}{}", line.file, line.file.empty() ? "" : ": ",
                                     line.number > 0 ? line.text(line) + ": " : "", message));
}

Result<YamlNode> parse_yaml(std::string_view bytes, std::string_view file) {
  const auto text = decode_text(bytes);
  if (!text) return error_at_line({0, file}, text.error().message);
  return YamlReader(*text, file).read_stream();
}

Result<std::string> format_yaml(const YamlNode& root) {
  yaml_document_t document;
  yaml_document_initialize(&document, nullptr, nullptr, nullptr, 1, 1);
  if (add_yaml_node(document, root) == 0) {
    yaml_document_delete(&document);
    return fail(ErrorCode::kInvalidConfig, "a name or a value is not UTF-8, which YAML needs");
  }
  std::string text;
  yaml_emitter_t emitter;
  yaml_emitter_initialize(&emitter);
  yaml_emitter_set_width(&emitter, -1);
  // NOLINTNEXTLINE(readability-non-const-parameter): libyaml's signature
  const auto append = [](void* out, unsigned char* bytes, size_t size) {
    static_cast<std::string*>(out)->append(bytes, bytes + size);
    return 1;
  };
  yaml_emitter_set_output(&emitter, append, &text);
  const bool written = yaml_emitter_dump(&emitter, &document) != 0;  // it deletes the document
  yaml_emitter_delete(&emitter);
  if (!written) return fail(ErrorCode::kUnknownServerError, "cannot write YAML");
  return text;
}

}  // namespace moldau::cli

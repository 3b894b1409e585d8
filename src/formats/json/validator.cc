#include "formats/json/validator.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include <algorithm>
#include <vector>

#include "base/quote.h"
#include "base/utf8.h"
#include "formats/codec/payload_fault.h"
#include "formats/json/assertions.h"
#include "formats/json/value_types.h"

namespace moldau::registry::json_schema {
namespace {

using json::find;
using json::Value;

// A $ref or a branch is a level too.
constexpr size_t kMaxValidationDepth = 4 * kMaxValueDepth;
constexpr size_t kUnitsPerSubschema = 4;
constexpr size_t kUnitsPerPattern = 2000;
constexpr size_t kMaxPatternBytes = 4096;
constexpr int64_t kMaxPatternMemory = 1 << 20;

// ECMAScript writes a code point as \uXXXX, and RE2 as \x{XXXX}.
std::string to_re2_syntax(std::string_view pattern) {
  std::string out;
  while (!pattern.empty()) {
    const bool code_point = pattern.starts_with("\\u");
    const std::string_view part = pattern.substr(0, code_point ? 6 : pattern[0] == '\\' ? 2 : 1);
    out += code_point ? fmt::format("\\x{{{}}}", part.substr(2)) : std::string(part);
    pattern.remove_prefix(part.size());
  }
  return out;
}

const RE2& add_pattern(Patterns& patterns, std::string_view pattern) {
  RE2::Options options(RE2::Quiet);
  options.set_max_mem(kMaxPatternMemory);
  options.set_never_capture(true);
  return patterns.try_emplace(pattern, to_re2_syntax(pattern), options).first->second;
}

// Most subschemas only name a type. That spares the search for each other keyword.
bool has_the_only_type(const Value& node, const Value& value) {
  constexpr size_t kMaxMembers = 4;
  const auto members = members_of(&node);
  return node.is_object() && members.size() <= kMaxMembers &&
         std::ranges::all_of(members, [&](const auto& member) {
           const std::string_view keyword = member.key();
           if (keyword == "type")
             return (types_named(json::as_string(&member.value()).value_or("")) & type_of(value)) != 0;
           return keyword == "description" || keyword == "title" || keyword == "default";
         });
}

// A value, and which of its elements or members a subschema has evaluated.
struct Instance {
  explicit Instance(const Value& of)
      : value(of), evaluated(json::elements(&of).size() + members_of(&of).size()) {}
  const Value& value;
  std::vector<bool> evaluated;
};

class Validator {
 public:
  Validator(const Schema& schema, Traversal& traversal, bool assumes_match,
            const Patterns* compiled = nullptr)
      : schema_(schema), assumes_match_(assumes_match), traversal_(traversal), compiled_(compiled) {}

  bool has_assumed() const { return assumptions_ > 0; }

  Status run(const Value& node, const Value& value) {
    Status status = check_child({}, node, value);
    TRY(traversal_.check_not_aborted());  // `not` and `anyOf` take any error for a mismatch
    return status;
  }

  Result<bool> matches(std::string_view pattern, std::string_view text) {
    TRY(traversal_.check_not_aborted());
    const Patterns& known = compiled_ && compiled_->contains(pattern) ? *compiled_ : patterns_;
    if (!known.contains(pattern) && pattern.size() <= kMaxPatternBytes) TRY(compile_pattern(pattern));
    if (!known.contains(pattern) || !known.at(pattern).ok()) {
      TRY(traversal_.spend_on_bytes(pattern.size()));
      if (traversal_.note().empty())
        traversal_.add_note(
            fmt::format("the pattern {} was not checked: RE2 cannot compile it", quote(pattern)));
      ++assumptions_;
      return assumes_match_;
    }
    const RE2& regex = known.at(pattern);
    TRY(traversal_.spend_on_bytes(pattern.size() +
                                  text.size() * static_cast<size_t>(regex.ProgramSize()) / 4));
    return RE2::PartialMatch({text.data(), text.size()}, regex);
  }

 private:
  Status check_child(Traversal::Step step, const Value& node, const Value& value) {
    if (has_the_only_type(node, value)) return traversal_.spend(1);
    return traversal_.descend(step, [&] {
      Instance child(value);
      return check(node, child);
    });
  }

  // Applies another schema to the same value. What it evaluates counts only if it matches.
  Status apply(const Value& node, Instance& instance) {
    return traversal_.descend({}, [&]() -> Status {
      Instance inner(instance.value);
      TRY(check(node, inner));
      for (size_t index = 0; index < inner.evaluated.size(); ++index)
        if (inner.evaluated[index]) instance.evaluated[index] = true;
      return {};
    });
  }

  Status check(const Value& node, Instance& instance) {
    const Value& value = instance.value;
    TRY(traversal_.spend(kUnitsPerSubschema + instance.evaluated.size()));
    if (node.is_bool()) return node.get_bool() ? Status() : traversal_.error("the schema does not allow it");
    if (!node.is_object()) return traversal_.abort(describe_json(node) + " is not a schema");
    if (find(&node, "$dynamicRef") || find(&node, "$recursiveRef"))
      return traversal_.abort("$dynamicRef and $recursiveRef are not supported");
    if (const auto found = schema_.references.find(&node); found != schema_.references.end()) {
      const Reference& reference = found->second;
      if (!reference.target)
        return traversal_.abort(fmt::format("the $ref {} is not in the schema or its references",
                                            describe_json(*find(&node, "$ref"))));
      TRY(apply(*reference.target, instance));
      if (reference.hides_siblings) return {};
    }
    TRY(check_assertions(node, value, traversal_));
    TRY(check_combinations(node, instance));
    if (value.is_string()) return check_pattern(node, value.get_string());
    if (value.is_array()) return check_elements(node, instance);
    return value.is_object() ? check_members(node, instance) : Status();
  }

  Status check_combinations(const Value& node, Instance& instance) {
    for (const Value& part : json::elements(find(&node, "allOf"))) TRY(apply(part, instance));
    if (const Value* branches = find(&node, "anyOf")) TRY(count_matches(*branches, instance));
    if (const Value* branches = find(&node, "oneOf")) {
      const size_t assumed = assumptions_;
      TRY_ASSIGN(const size_t count, count_matches(*branches, instance));
      if (count > 1 && assumed == assumptions_)
        return traversal_.error(fmt::format("the value matches {} schemas of oneOf", count));
    }
    if (const Value* excluded = find(&node, "not"); excluded && check_child({}, *excluded, instance.value))
      return traversal_.error("the value matches the schema of \"not\"");
    const Value* condition = find(&node, "if");
    const Value* consequence =
        condition ? find(&node, apply(*condition, instance) ? "then" : "else") : nullptr;
    return consequence ? apply(*consequence, instance) : Status();
  }

  // An error if no branch matches.
  Result<size_t> count_matches(const Value& branches, Instance& instance) {
    constexpr size_t kMaxReasonBytes = 600;
    size_t count = 0;
    std::string reasons;
    for (const Value& branch : json::elements(&branches)) {
      const Status status = apply(branch, instance);
      TRY(traversal_.check_not_aborted());
      if (status)
        ++count;
      else if (reasons.size() + status.error().message.size() < kMaxReasonBytes)
        reasons += (reasons.empty() ? ": " : "; ") + status.error().message;
    }
    if (count == 0) return traversal_.error("no alternative matches" + reasons);
    return count;
  }

  Status compile_pattern(std::string_view pattern) {
    const RE2& regex = add_pattern(patterns_, pattern);
    const int64_t size = regex.error_code() == RE2::ErrorPatternTooLarge ? kMaxPatternMemory / 64
                                                                         : std::max(regex.ProgramSize(), 0);
    return traversal_.spend(kUnitsPerPattern + 16 * pattern.size() + static_cast<size_t>(size));
  }

  Status check_pattern(const Value& node, std::string_view text) {
    const auto pattern = json::as_string(find(&node, "pattern"));
    if (!pattern) return {};
    TRY_ASSIGN(const bool matched, matches(*pattern, text));
    if (!matched)
      return traversal_.error(fmt::format("{} does not match the pattern {}", quote(text), quote(*pattern)));
    return {};
  }

  Status check_elements(const Value& node, Instance& instance) {
    TRY(check_contains(node, instance));
    const Items items(node);
    for (size_t index = 0; index < instance.evaluated.size(); ++index) {
      const Value* child = items.at(index);
      if (!child && !instance.evaluated[index]) child = find(&node, "unevaluatedItems");
      if (!child) continue;
      TRY(check_child(index, *child, instance.value.get_array()[index]));
      instance.evaluated[index] = true;
    }
    return {};
  }

  Status check_contains(const Value& node, Instance& instance) {
    const Value* wanted = find(&node, "contains");
    if (!wanted) return {};
    long double count = 0;
    for (size_t index = 0; index < instance.evaluated.size(); ++index) {
      if (!check_child(index, *wanted, instance.value.get_array()[index])) continue;
      instance.evaluated[index] = true;
      ++count;
    }
    if (count < number_of(find(&node, "minContains")).value_or(1))
      return traversal_.error("too few items match \"contains\"");
    if (count > number_of(find(&node, "maxContains")).value_or(count))
      return traversal_.error("too many items match \"contains\"");
    return {};
  }

  Status check_members(const Value& node, Instance& instance) {
    TRY(check_dependencies(node, instance));
    const Value* names = find(&node, "propertyNames");
    const Value* unevaluated = find(&node, "unevaluatedProperties");
    const auto members = members_of(&instance.value);
    for (size_t index = 0; index < members.size(); ++index) {
      const std::string_view name = members[index].key();
      if (names) TRY(check_child(name, *names, Value(name)));
      TRY_ASSIGN(auto children, schemas_of_member(node, name));
      if (children.empty() && unevaluated && !instance.evaluated[index]) children.push_back(unevaluated);
      for (const Value* child : children) TRY(check_child(name, *child, members[index].value()));
      if (!children.empty()) instance.evaluated[index] = true;
    }
    return {};
  }

  Result<std::vector<const Value*>> schemas_of_member(const Value& node, std::string_view name) {
    TRY(traversal_.spend_on_bytes(name.size()));
    std::vector<const Value*> out;
    if (const Value* property = find(find(&node, "properties"), name)) out.push_back(property);
    for (const auto& pattern : members_of(find(&node, "patternProperties"))) {
      TRY_ASSIGN(const bool matched, matches(pattern.key(), name));
      if (matched) out.push_back(&pattern.value());
    }
    if (const Value* other = find(&node, "additionalProperties"); other && out.empty()) out.push_back(other);
    return out;
  }

  Status check_dependencies(const Value& node, Instance& instance) {
    for (const std::string_view keyword : {"dependencies", "dependentRequired", "dependentSchemas"}) {
      for (const auto& rule : members_of(find(&node, keyword))) {
        TRY(traversal_.spend_on_bytes(rule.key().size()));
        if (!find(&instance.value, rule.key())) continue;
        const bool lists_names = rule.value().is_array() || keyword == "dependentRequired";
        TRY(lists_names ? check_required(&rule.value(), instance.value, traversal_)
                        : apply(rule.value(), instance));
      }
    }
    return {};
  }

  const Schema& schema_;
  const bool assumes_match_;  // of a pattern that RE2 cannot compile
  size_t assumptions_ = 0;
  Traversal& traversal_;
  const Patterns* compiled_;
  Patterns patterns_;  // not in the schema: a cached one would hold their memory
};

Status validate_value(const Schema& schema, const Patterns* compiled, const Value& value,
                      Traversal& traversal) {
  const Value& root = schema.documents.front();
  const Status status = Validator(schema, traversal, true, compiled).run(root, value);
  // Under `not` or `if`, the assumed match may be the only fault. Otherwise both assumptions fail.
  if (status || (!traversal.note().empty() && Validator(schema, traversal, false, compiled).run(root, value)))
    return {};
  return status;
}

}  // namespace

Result<std::string> validate(const Schema& schema, const JsonDocument& document) {
  Traversal traversal(document.compact.size(), kMaxValidationDepth);
  TRY(validate_value(schema, nullptr, document.value, traversal));
  return traversal.note();
}

Patterns compile_patterns(const Schema& schema) {
  constexpr size_t kMaxKept = 32;
  constexpr int kMaxKeptProgram = 2000;
  Patterns patterns;
  size_t tried = 0;
  const auto keep = [&](std::string_view pattern) {
    if (patterns.contains(pattern) || pattern.size() > kMaxPatternBytes || ++tried > kMaxKept) return;
    if (add_pattern(patterns, pattern).ProgramSize() > kMaxKeptProgram) patterns.erase(pattern);
  };
  for (const Value* node : schema.subschemas) {
    if (const auto pattern = json::as_string(find(node, "pattern"))) keep(*pattern);
    for (const auto& member : members_of(find(node, "patternProperties"))) keep(member.key());
  }
  return patterns;
}

Status check_text(const Schema& schema, const Patterns& compiled, std::string_view text, WorkBudget& work) {
  constexpr size_t kWorkPerByte = 2, kWorkPerUnit = 8;
  TRY(check_value_size(text.size()));
  if (!work.spend(kWorkPerByte * text.size())) return invalid_request(std::string(kTooMuchWork));
  if (!is_utf8(text)) return invalid_request("not JSON: the text is not UTF-8");
  if (text.size() > 2 * kMaxJsonValues) TRY(compact_json(text));
  TRY_ASSIGN(const Value value, json::parse(text, json::kMaxDepth, {.last_counts = true}));
  Traversal traversal(text.size(), kMaxValidationDepth);
  traversal.limit_work((static_cast<size_t>(work.left()) / kWorkPerUnit) + 1);
  const size_t before = traversal.work_left();
  Status status = validate_value(schema, &compiled, value, traversal);
  work.spend(kWorkPerUnit * (before - traversal.work_left()));
  return status;
}

const Value* first_refused(const Schema& schema, const Value& node, std::span<const Value* const> values,
                           Traversal& traversal) {
  Validator validator(schema, traversal, false);
  for (const Value* value : values)
    if (!validator.run(node, *value) || validator.has_assumed()) return value;
  return nullptr;
}

std::optional<bool> pattern_matches(const Schema& schema, std::string_view pattern, std::string_view text,
                                    Traversal& traversal) {
  Validator validator(schema, traversal, true);
  const Result<bool> matched = validator.matches(pattern, text);
  return matched && !validator.has_assumed() ? std::optional(*matched) : std::nullopt;
}

bool surely_refuses(const Schema& schema, const Value& node, const Value& value, Traversal& traversal) {
  Validator validator(schema, traversal, true);
  return !validator.run(node, value) && !validator.has_assumed() && traversal.check_not_aborted();
}

}  // namespace moldau::registry::json_schema

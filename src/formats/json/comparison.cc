#include "formats/json/comparison.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <tuple>

#include "base/quote.h"
#include "formats/codec/pair_walk.h"
#include "formats/json/assertions.h"
#include "formats/json/limits.h"
#include "formats/json/schema_pair.h"
#include "formats/json/validator.h"

namespace moldau::registry::json_schema {
namespace {

using json::find;
using json::Value;

// Keywords that are not compared by their meaning. If the reader has the first, the writer must have the same group.
struct KeywordGroup {
  Types types;
  std::array<std::string_view, 3> keywords;
};

constexpr KeywordGroup kKeywordGroups[] = {
    {kAllTypes, {"if", "then", "else"}}, {kStrings, {"pattern"}}, {kObjects, {"propertyNames"}}};
// Subschemas of these keywords can evaluate the items or properties of the same value.
constexpr std::string_view kInPlaceKeywords[] = {
    "$ref", "allOf", "anyOf", "contains", "dependencies", "dependentSchemas", "if", "oneOf"};

bool has_parts(const Value& node) {
  return std::ranges::any_of(kInPlaceKeywords,
                             [&](std::string_view keyword) { return find(&node, keyword) != nullptr; });
}

// Without parts, "unevaluated" means the same as "additional".
const Value* or_unevaluated(const Value* additional, const Value& node, std::string_view keyword) {
  return additional || has_parts(node) ? additional : find(&node, keyword);
}

Items items_of(const Value& node) {
  Items items(node);
  items.rest = or_unevaluated(items.rest, node, "unevaluatedItems");
  return items;
}

// A missing subschema allows everything.
const Value& or_anything(const Value* node) {
  static const Value kAnything(true);
  return node ? *node : kAnything;
}

const Value& item_at(const Items& items, size_t index) {
  return or_anything(items.at(index));
}

struct Members {
  explicit Members(const Value& node)
      : named(find(&node, "properties")),
        patterns(find(&node, "patternProperties")),
        others(
            or_anything(or_unevaluated(find(&node, "additionalProperties"), node, "unevaluatedProperties"))) {
  }

  const Value* named;
  const Value* patterns;
  const Value& others;
};

// In each method, `types` are those that the writer's value can still have.
class Comparison {
 public:
  Comparison(const Schema& reader, const Schema& writer, Roles roles)
      : reader_(reader), writer_(writer), walk_(roles), pair_(reader, writer, walk_.traversal()) {}

  Result<Findings> run() {
    return walk_.finish(compare(reader_.documents.front(), writer_.documents.front()));
  }

 private:
  Findings compare(const Value& reader, const Value& writer, Types types = kAllTypes) {
    return walk_.visit({&reader, &writer, types}, [&] {
      if (is_only_reference(writer_, writer)) return compare(reader, *target_of(writer_, writer), types);
      if (is_only_reference(reader_, reader)) return compare(*target_of(reader_, reader), writer, types);
      return compare_new_pair(reader, writer, types & declared_types(writer));
    });
  }

  Findings compare_new_pair(const Value& reader, const Value& writer, Types types) {
    if (types == 0 || reader == true || pair_.are_same(&reader, &writer)) return {};
    if (reader == false) return walk_.error("{writer} allows it, but {reader} does not");
    if (const auto values = listed_values(writer, types)) return compare_values(reader, writer, *values);
    Findings findings = compare_own_keywords(reader, writer, types);
    if (const Value* target = target_of(reader_, reader)) findings.add(compare(*target, writer, types));
    for (const Value& part : json::elements(find(&reader, "allOf")))
      findings.add(compare(part, writer, types));
    findings.add(compare_branches(reader, "anyOf", writer, types));
    findings.add(compare_branches(reader, "oneOf", writer, types));
    return findings.is_compatible() ? findings
                                    : try_parts_of_writer(reader, writer, types, std::move(findings));
  }

  Findings compare_values(const Value& reader, const Value& writer, std::span<const Value* const> values) {
    if (!walk_.spend(json::elements(find(&writer, "enum")).size())) return {};
    const Value* refused = first_refused(reader_, reader, values, walk_.traversal());
    return refused ? walk_.error("{writer} allows {}, but {reader} does not", describe_json(*refused))
                   : Findings();
  }

  // The writer's values are also valid for its $ref, for each part of its allOf, and for a branch of its anyOf and oneOf.
  // So it is enough that the reader accepts one of these.
  Findings try_parts_of_writer(const Value& reader, const Value& writer, Types types, Findings reasons) {
    const auto is_enough = [&](Findings findings, bool explains_better) {
      if (findings.is_compatible() || explains_better) reasons = std::move(findings);
      return reasons.is_compatible();
    };
    const bool has_only_parts = !find(&writer, "type") && !find(&writer, "properties");
    if (const Value* target = target_of(writer_, writer);
        target && is_enough(compare(reader, *target, types), has_only_parts))
      return reasons;
    const auto parts = json::elements(find(&writer, "allOf"));
    for (const Value& part : parts)
      if (is_enough(compare(reader, part, types),
                    (has_only_parts && parts.size() == 1) || shares_a_property(reader, part)))
        return reasons;
    for (const Value* branches : {find(&writer, "anyOf"), find(&writer, "oneOf")}) {
      Findings findings;
      for (const Value& branch : json::elements(branches)) findings.add(compare(reader, branch, types));
      if (branches && is_enough(std::move(findings), has_only_parts)) break;
    }
    return reasons;
  }

  // With allOf as inheritance, every other part would only say that it lacks the reader's properties.
  bool shares_a_property(const Value& reader, const Value& part) {
    const Value* target = target_of(writer_, part);
    const Value* written = find(target ? target : &part, "properties");
    const auto read = members_of(find(&reader, "properties"));
    return walk_.spend(read.size()) && std::ranges::any_of(read, [&](const auto& member) {
             return find(written, member.key()) != nullptr;
           });
  }

  // Each type may go to another branch, as with ["null", "string"].
  Findings compare_branches(const Value& reader, std::string_view keyword, const Value& writer, Types types) {
    const Value* branches = find(&reader, keyword);
    if (!branches || pair_.are_same(branches, find(&writer, keyword))) return {};
    Findings findings;
    for (const Types group : {kNulls, kBooleans, kNumbers, kStrings, kArrays, kObjects})
      if ((types & group) != 0)
        findings.add(find_branch(json::elements(branches), keyword, writer, types & group));
    return findings;
  }

  Findings find_branch(std::span<const Value> branches, std::string_view keyword, const Value& writer,
                       Types types) {
    std::vector<const Value*> candidates;
    for (const Value& branch : branches)
      if (!pair_.are_disjoint(branch, writer, types)) candidates.push_back(&branch);
    if (candidates.size() == 1) return compare(*candidates.front(), writer, types);
    if (candidates.size() > 1 && keyword == "oneOf")
      return walk_.error(
          "a value of {writer} may match several branches of oneOf in {reader}; "
          "tell them apart by a required property with a constant");
    for (const Value* branch : candidates)
      if (Findings findings = compare(*branch, writer, types); findings.is_compatible()) return findings;
    return walk_.error("{writer} allows {}, and no branch of {} in {reader} accepts all such values",
                       describe_types(types), keyword);
  }

  Findings compare_own_keywords(const Value& reader, const Value& writer, Types types) {
    if (const Types refused = types & ~declared_types(reader); refused != 0)
      return walk_.error("{writer} allows {}, but {reader} allows only {}", describe_types(types),
                         describe_types(declared_types(reader)));
    Findings findings = compare_groups(reader, writer, types);
    findings.add(compare_negations(find(&reader, "not"), find(&writer, "not")));
    if ((types & kArrays) != 0) findings.add(compare_contains(reader, writer));
    for (const std::string_view keyword : {"dependencies", "dependentRequired", "dependentSchemas"})
      for (const auto& rule : members_of((types & kObjects) != 0 ? find(&reader, keyword) : nullptr))
        if (!ensures_dependency(rule.value(), find(find(&writer, keyword), rule.key())))
          findings.add(differs(keyword));
    if (find(&reader, "const") || find(&reader, "enum"))
      findings.add(walk_.error("{reader} lists the values that it allows, but {writer} does not"));
    for (const std::string& limit : limits_not_kept(reader, writer, types))
      findings.add(walk_.error("{reader} sets {}, which {writer} does not ensure", limit));
    if (const Value* format = find(&reader, "format");
        format && !pair_.are_same(format, find(&writer, "format")))
      findings.add(
          walk_.warning("the format {} of {reader} is not that of {writer}, and some validators check it",
                        describe_json(*format)));
    if ((types & kArrays) != 0) findings.add(compare_items(items_of(reader), items_of(writer)));
    if ((types & kObjects) != 0) {
      findings.add(compare_required(reader, writer));
      findings.add(compare_named_members(Members(reader), Members(writer)));
      findings.add(compare_other_members(Members(reader), Members(writer)));
    }
    return findings;
  }

  Findings differs(std::string_view keyword) {
    return walk_.error("{} is new or different in {reader}, so it may refuse values of {writer}",
                       quote(keyword));
  }

  // The writer must exclude all that the reader does. That is the comparison with the roles exchanged, which does not exchange them again.
  Findings compare_negations(const Value* reader, const Value* writer) {
    if (!reader || pair_.are_same(reader, writer)) return {};
    if (!writer || is_exchanged_) return differs("not");
    Comparison exchanged(writer_, reader_, {"", ""});
    exchanged.is_exchanged_ = true;
    Traversal& inner = exchanged.walk_.traversal();
    const size_t before = inner.work_left();
    const bool holds = exchanged.compare(*writer, *reader).is_compatible() && inner.check_not_aborted();
    return walk_.spend(before - inner.work_left()) && holds ? Findings() : differs("not");
  }

  Findings compare_contains(const Value& reader, const Value& writer) {
    const Value *wanted = find(&reader, "contains"), *written = find(&writer, "contains");
    if (!wanted) return {};
    const auto least = [](const Value& node) { return number_of(find(&node, "minContains")).value_or(1); };
    const auto most = number_of(find(&reader, "maxContains")),
               most_written = number_of(find(&writer, "maxContains"));
    const bool holds = written && least(reader) <= least(writer) &&
                       (most ? most_written && *most_written <= *most && pair_.are_same(wanted, written)
                             : compare(*wanted, *written).is_compatible());
    return holds ? Findings() : differs("contains");
  }

  // Each is a list of required names, or a schema.
  bool ensures_dependency(const Value& reader, const Value* writer) {
    if (!walk_.spend(1) || !writer || reader.is_array() != writer->is_array()) return false;
    if (!reader.is_array()) return compare(reader, *writer, kObjects).is_compatible();
    const auto written = json::elements(writer);
    return std::ranges::all_of(reader.get_array(), [&](const Value& name) {
      return walk_.spend(written.size()) && std::ranges::count(written, name) > 0;
    });
  }

  Findings compare_groups(const Value& reader, const Value& writer, Types types) {
    Findings findings;
    const auto is_same = [&](std::string_view keyword) {
      return keyword.empty() || pair_.are_same(find(&reader, keyword), find(&writer, keyword));
    };
    for (const auto& [group_types, keywords] : kKeywordGroups)
      if ((types & group_types) != 0 && find(&reader, keywords.front()) &&
          !std::ranges::all_of(keywords, is_same))
        findings.add(differs(keywords.front()));
    // What these two apply to depends on all other keywords.
    for (const auto& [type, keyword] :
         {std::pair(kArrays, "unevaluatedItems"), std::pair(kObjects, "unevaluatedProperties")})
      if ((types & type) != 0 && has_parts(reader) && or_anything(find(&reader, keyword)) != true)
        findings.add(
            walk_.error("{reader} uses {}, so any difference may refuse values of {writer}", quote(keyword)));
    return findings;
  }

  Findings compare_items(const Items& reader, const Items& writer) {
    Findings findings;
    const size_t positions = std::max(reader.prefix.size(), writer.prefix.size());
    for (size_t index = 0; index < positions && walk_.spend(1); ++index)
      findings.add(compare(item_at(reader, index), item_at(writer, index)), fmt::format("[{}]", index));
    findings.add(compare(item_at(reader, positions), item_at(writer, positions)), "[]");
    return findings;
  }

  Findings compare_required(const Value& reader, const Value& writer) {
    std::set<std::string_view> written;
    for (const Value& name : json::elements(find(&writer, "required")))
      if (walk_.spend(4 + name.get_string().size() / 16)) written.insert(name.get_string());
    Findings findings;
    for (const Value& name : json::elements(find(&reader, "required")))
      if (walk_.spend(4 + name.get_string().size() / 16) && !written.contains(name.get_string()))
        findings.add(walk_.error("{reader} requires this field, but {writer} may leave it out"),
                     name.get_string());
    return findings;
  }

  // Nothing: it is not known whether the pattern applies to the name.
  std::optional<bool> matches(std::string_view pattern, std::string_view name) {
    return pattern_matches(reader_, pattern, name, walk_.traversal());
  }

  // The writer's value is valid for each pattern that applies to its name.
  Findings compare_unnamed(const Value& reader, std::string_view name, const Members& writer) {
    Findings findings;
    bool has_pattern = false;
    for (const auto& pattern : members_of(writer.patterns)) {
      const std::optional<bool> applies = matches(pattern.key(), name);
      if (applies == false) continue;
      Findings of_pattern = compare(reader, pattern.value());
      if (applies && of_pattern.is_compatible()) return of_pattern;
      has_pattern |= applies.has_value();
      findings.add(of_pattern);
    }
    if (!has_pattern) findings.add(compare_added(reader, writer.others));
    return findings;
  }

  Findings compare_named_members(const Members& reader, const Members& writer) {
    Findings findings;
    for (const auto& member : members_of(reader.named)) {
      const Value* written = find(writer.named, member.key());
      findings.add(
          written ? compare(member.value(), *written) : compare_unnamed(member.value(), member.key(), writer),
          member.key());
    }
    const auto patterns = members_of(reader.patterns);
    for (const auto& member : members_of(writer.named))
      if (walk_.spend(1) && !find(reader.named, member.key()) &&
          std::ranges::none_of(
              patterns, [&](const auto& pattern) { return matches(pattern.key(), member.key()) == true; }))
        findings.add(compare(reader.others, member.value()), member.key());
    return findings;
  }

  Findings compare_added(const Value& reader, const Value& others) {
    Findings findings = compare(reader, others);
    if (!findings.is_compatible() && others == true)
      return walk_.error(
          "{reader} restricts this field, but {writer} allows any value in it, because it does not set "
          "\"additionalProperties\": false");
    return findings;
  }

  Findings compare_other_members(const Members& reader, const Members& writer) {
    Findings findings = compare(reader.others, writer.others);
    for (const auto& pattern : members_of(writer.patterns))
      if (walk_.spend(1) && !find(reader.patterns, pattern.key()))
        findings.add(compare(reader.others, pattern.value()));
    for (const auto& pattern : members_of(reader.patterns)) {
      if (const Value* written = find(writer.patterns, pattern.key())) {
        findings.add(compare(pattern.value(), *written));
        continue;
      }
      findings.add(compare_added(pattern.value(), writer.others));
      for (const auto& other : members_of(writer.patterns))
        findings.add(compare(pattern.value(), other.value()));
      for (const auto& member : members_of(writer.named)) {
        if (!walk_.spend(1)) break;
        if (Findings of_member = compare(pattern.value(), member.value());
            !of_member.is_compatible() && matches(pattern.key(), member.key()) != false)
          findings.add(of_member);
      }
    }
    Findings located;
    located.add(findings, "*");
    return located;
  }

  const Schema& reader_;
  const Schema& writer_;
  PairWalk<std::tuple<const Value*, const Value*, Types>> walk_;
  SchemaPair pair_;
  bool is_exchanged_ = false;
};

}  // namespace

Result<Findings> compare(const Schema& reader, const Schema& writer, Roles roles) {
  return Comparison(reader, writer, roles).run();
}

}  // namespace moldau::registry::json_schema

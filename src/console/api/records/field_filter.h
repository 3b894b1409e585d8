// Conditions on the fields of a record's JSON key or value. Pure.
// The text is scanned, not parsed: a search builds no tree, and numbers of any length compare exactly.
// console/src/pages/records/fields.ts finds the fields of columns by the same rules.
#pragma once
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "client/text_search.h"
#include "console/api/records/record_page.h"

namespace moldau::console {

struct FieldCondition {
  enum class Operator { kEqual, kNotEqual, kLess, kLessOrEqual, kGreater, kGreaterOrEqual, kContains };

  registry::Part part = registry::Part::kValue;
  std::vector<std::string> path;  // names of members and indexes of arrays; empty: the whole text
  Operator op = Operator::kEqual;
  std::string value;
  client::TextSearch search{};  // of the value, for kContains
};

// The elements of a query's `where`.
Result<std::vector<FieldCondition>> read_field_conditions(std::span<const json::Value> where);

// Whether all conditions hold. None holds for a field that is missing.
bool record_satisfies(const RecordView& record, std::span<const FieldCondition> conditions,
                      const RecordPresentation& presentation = {});

}  // namespace moldau::console

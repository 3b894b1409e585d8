#include "formats/avro/comparison.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "base/quote.h"
#include "formats/codec/pair_walk.h"

namespace moldau::registry::avro {
namespace {

bool is_promoted_to(Kind writer, Kind reader) {
  if (writer == Kind::kBytes) return reader == Kind::kString;
  if (writer == Kind::kString) return reader == Kind::kBytes;
  return Kind::kInt <= writer && writer < reader && reader <= Kind::kDouble;
}

// An alias without a dot is in the namespace of the type that has it.
bool is_alias_of(std::string_view alias, const Type& owner, std::string_view full_name) {
  if (!alias.contains('.'))
    return alias == short_name(full_name) && namespace_of(owner.name) == namespace_of(full_name);
  return alias.substr(alias.starts_with('.') ? 1 : 0) == full_name;
}

std::string describe_type(const Type& type) {
  if (!type.is_named()) return type.name;
  const std::string_view kind = type.kind == Kind::kRecord ? "record"
                                : type.kind == Kind::kEnum ? "enum"
                                                           : "fixed";
  return fmt::format("the {} {}", kind, quote(type.name));
}

std::string describe_logical_type(const Type& type) {
  if (type.logical == Logical::kNone) return describe_type(type);
  if (type.logical == Logical::kDecimal) return fmt::format("a decimal of scale {}", type.scale);
  return std::string(json::as_string(json::find(type.definition, "logicalType")).value_or(""));
}

// Plain numbers often become timestamps with the same meaning. The bytes of a decimal mean nothing without their scale.
bool changes_meaning(const Type& reader, const Type& writer) {
  if (reader.logical == writer.logical) return reader.scale != writer.scale;
  return (reader.logical != Logical::kNone && writer.logical != Logical::kNone) ||
         reader.logical == Logical::kDecimal || writer.logical == Logical::kDecimal;
}

// Both schemas say what the number means, and they disagree. A local timestamp differs only in what it says of the time zone.
bool changes_unit(const Type& reader, const Type& writer) {
  const bool are_timestamps = reader.logical >= Logical::kTimestamp && writer.logical >= Logical::kTimestamp;
  return reader.logical != Logical::kNone && writer.logical != Logical::kNone &&
         (!are_timestamps || reader.scale != writer.scale);
}

// Large integers are rounded, and bytes that are not UTF-8 are replaced.
bool is_lossy_promotion(Kind writer, Kind reader) {
  if (writer == Kind::kLong) return reader == Kind::kFloat || reader == Kind::kDouble;
  return (writer == Kind::kInt && reader == Kind::kFloat) ||
         (writer == Kind::kBytes && reader == Kind::kString);
}

class Comparison {
 public:
  explicit Comparison(Roles roles) : walk_(roles) {}

  Result<Findings> run(const Type& reader, const Type& writer) {
    return walk_.finish(compare(reader, writer));
  }

 private:
  Findings compare(const Type& reader, const Type& writer) {
    return walk_.visit({&reader, &writer}, [&] { return compare_new_pair(reader, writer); });
  }

  Findings compare_new_pair(const Type& reader, const Type& writer) {
    if (writer.kind == Kind::kUnion) {
      Findings findings;
      for (const Member& branch : writer.members) findings.add(compare(reader, *branch.type));
      return findings;
    }
    if (reader.kind == Kind::kUnion) return compare_with_branches(reader, writer);
    if (reader.kind != writer.kind && !is_promoted_to(writer.kind, reader.kind))
      return walk_.error("{writer} writes {}, which {reader} cannot read as {}", describe_type(writer),
                         describe_type(reader));
    Findings findings = compare_meanings(reader, writer);
    if (!names_match(reader, writer))
      findings.add(walk_.error("{writer} writes {}, but {reader} expects {} and has no alias for that name",
                               describe_type(writer), describe_type(reader)));
    findings.add(compare_contents(reader, writer));
    return findings;
  }

  Findings compare_contents(const Type& reader, const Type& writer) {
    Findings findings;
    switch (reader.kind) {
      case Kind::kRecord:
        for (const Member& field : reader.members) findings.add(compare_field(field, writer), field.name);
        break;
      case Kind::kArray:
      case Kind::kMap: findings.add(compare(reader.element(), writer.element()), "[]"); break;
      case Kind::kEnum: return compare_symbols(reader, writer);
      case Kind::kFixed:
        if (reader.size == writer.size) break;
        return walk_.error("{writer} writes {} bytes, but {reader} expects {}", writer.size, reader.size);
      default: break;
    }
    return findings;
  }

  // Any branch may read the value. If none does, the branch with the writer's name gives the best reason.
  Findings compare_with_branches(const Type& reader, const Type& writer) {
    if (const auto same = reader.positions.find(writer.name); same != reader.positions.end())
      if (Findings findings = compare(*reader.members[same->second].type, writer); findings.is_compatible())
        return findings;
    Findings reason;
    for (const Member& branch : reader.members) {
      const Type& type = *branch.type;
      if (!walk_.spend(1)) break;
      if (!is_promoted_to(writer.kind, type.kind) && (type.kind != writer.kind || !names_match(type, writer)))
        continue;
      reason = compare(type, writer);
      if (reason.is_compatible()) return reason;
    }
    if (!reason.is_compatible()) return reason;
    return walk_.error("{writer} writes {}, which no branch of the union in {reader} can read",
                       describe_type(writer));
  }

  bool names_match(const Type& reader, const Type& writer) {
    if (!reader.is_named() || short_name(reader.name) == short_name(writer.name)) return true;
    const auto aliases = json::elements(json::find(reader.definition, "aliases"));
    return walk_.spend(4 * aliases.size()) && std::ranges::any_of(aliases, [&](const json::Value& alias) {
             return is_alias_of(json::as_string(&alias).value_or(""), reader, writer.name);
           });
  }

  Findings compare_field(const Member& field, const Type& writer) {
    std::set<size_t> sources;
    const auto look_for = [&](std::string_view name) {
      if (!walk_.spend(1 + name.size() / 16)) return;
      if (const auto found = writer.positions.find(name); found != writer.positions.end())
        sources.insert(found->second);
    };
    look_for(field.name);
    for (const json::Value& alias : json::elements(field.aliases))
      look_for(json::as_string(&alias).value_or(""));
    if (sources.size() == 1) return compare(*field.type, *writer.members[*sources.begin()].type);
    if (sources.size() > 1)
      return walk_.error("its name and aliases in {reader} match several fields of {writer}");
    if (field.default_value) return {};
    return walk_.error("{writer} lacks this field, and {reader} has no default for it");
  }

  Findings compare_symbols(const Type& reader, const Type& writer) {
    const auto fallback = json::as_string(json::find(reader.definition, "default"));
    if (fallback && reader.positions.contains(*fallback)) return {};
    Findings findings;
    for (const Member& symbol : writer.members)
      if (walk_.spend(1 + symbol.name.size() / 16) && !reader.positions.contains(symbol.name))
        findings.add(
            walk_.error("{reader} lacks the symbol {}, and its enum has no default", quote(symbol.name)));
    return findings;
  }

  // Resolution ignores logical types, so Java's verdict is "compatible" although 1.50 becomes 0.150.
  Findings compare_meanings(const Type& reader, const Type& writer) {
    if (changes_meaning(reader, writer)) {
      constexpr std::string_view kText =
          "{writer} writes {}, and {reader} takes it for {}, so the value changes";
      const std::string from = describe_logical_type(writer), to = describe_logical_type(reader);
      return changes_unit(reader, writer) ? walk_.error(kText, from, to) : walk_.warning(kText, from, to);
    }
    if (!is_lossy_promotion(writer.kind, reader.kind)) return {};
    return walk_.warning("{writer} writes {}, and not every such value fits into {} in {reader}", writer.name,
                         reader.name);
  }

  PairWalk<std::pair<const Type*, const Type*>> walk_;
};

}  // namespace

Result<Findings> compare(const Schema& reader, const Schema& writer, Roles roles) {
  return Comparison(roles).run(*reader.root, *writer.root);
}

}  // namespace moldau::registry::avro

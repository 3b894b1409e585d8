#include "formats/codec/findings.h"

#include <fmt/args.h>
#include <fmt/format.h>

#include <algorithm>

#include "base/quote.h"

namespace moldau::registry {
namespace {

constexpr size_t kMaxFindingPathBytes = 200;

std::string path_below(std::string_view field, std::string_view inner) {
  std::string path(field.substr(0, kMaxFindingPathBytes + 1));
  if (!path.empty() && !inner.empty() && !inner.starts_with('[')) path += '.';
  return path.append(inner).substr(0, kMaxFindingPathBytes + 1);  // the extra byte makes quote() add "..."
}

}  // namespace

void Findings::add(const Findings& inner, std::string_view field) {
  for (const Finding& finding : inner.all_) {
    if (count(finding.severity) == kMaxKept) continue;
    Finding moved{finding.severity, path_below(field, finding.path), finding.text};
    if (std::ranges::find(all_, moved) == all_.end()) all_.push_back(std::move(moved));
  }
}

size_t Findings::bytes() const {
  size_t bytes = 0;
  for (const Finding& finding : all_) bytes += sizeof finding + finding.path.size() + finding.text.size();
  return bytes;
}

std::vector<std::string> Findings::lines(Severity severity) const {
  std::vector<std::string> lines;
  for (const Finding& finding : all_) {
    if (finding.severity != severity) continue;
    lines.push_back(
        finding.path.empty()
            ? finding.text
            : fmt::format("field {}: {}", quote(finding.path, kMaxFindingPathBytes), finding.text));
  }
  return lines;
}

size_t Findings::count(Severity severity) const {
  return static_cast<size_t>(std::ranges::count(all_, severity, &Finding::severity));
}

std::string Roles::fill_in(std::string_view text, const std::vector<std::string>& values) const {
  fmt::dynamic_format_arg_store<fmt::format_context> arguments;
  for (const std::string& value : values) arguments.push_back(value);
  arguments.push_back(fmt::arg("reader", reader));
  arguments.push_back(fmt::arg("writer", writer));
  return fmt::vformat(text, arguments);
}

}  // namespace moldau::registry

#include "formats/codec/traversal.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/quote.h"
#include "formats/codec/payload_fault.h"

namespace moldau::registry {
namespace {

constexpr size_t kMinWorkUnits = 1'000'000;
constexpr size_t kWorkUnitsPerByte = 100;
constexpr size_t kMaxWorkUnits = 10'000'000;
constexpr size_t kMaxFieldPathBytes = 200;

}  // namespace

Traversal::Traversal(size_t input_bytes, size_t max_depth)
    : max_depth_(max_depth),
      budget_(std::min(kMinWorkUnits + kWorkUnitsPerByte * input_bytes, kMaxWorkUnits)) {}

Status Traversal::spend(size_t units) {
  if (aborted_) return std::unexpected(*aborted_);
  if (units > budget_) {
    budget_ = 0;
    return abort(kTooMuchWork);
  }
  budget_ -= units;
  return {};
}

std::unexpected<Error> Traversal::error(std::string_view why) {
  std::string path;
  for (const Step& step : path_) {
    if (path.size() > kMaxFieldPathBytes) break;
    if (const auto* index = std::get_if<size_t>(&step)) path += fmt::format("[{}]", *index);
    if (const auto* name = std::get_if<std::string_view>(&step))
      path.append(path.empty() ? "" : ".").append(name->substr(0, kMaxFieldPathBytes + 1));
  }
  budget_ -=
      std::min(budget_, (path_.size() + path.size() + why.size()) / 8);  // each failed branch makes an error
  if (path.empty()) return invalid_request(std::string(why));
  return invalid_request(fmt::format("field {}: {}", quote(path, kMaxFieldPathBytes), why));
}

std::unexpected<Error> Traversal::abort(std::string_view why) {
  if (!aborted_) aborted_ = error(why).error();
  return std::unexpected(*aborted_);
}

void Traversal::add_note(std::string_view what) {
  if (note_.size() > kMaxFieldPathBytes) return;
  const std::string located = error(what).error().message;
  if (!note_.contains(located)) note_ += (note_.empty() ? "" : "; ") + located;
}

Status Traversal::push(Step step) {
  const auto* name = std::get_if<std::string_view>(&step);
  TRY(spend_on_bytes(name ? name->size() : 0));
  if (path_.size() >= max_depth_) return abort(fmt::format("nested more than {} levels deep", max_depth_));
  path_.push_back(step);
  return {};
}

}  // namespace moldau::registry

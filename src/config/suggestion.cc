#include "config/suggestion.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/ascii.h"
#include "config/keys.h"

namespace moldau::config {
namespace {

constexpr size_t kMinTypedSize = 3;  // a shorter word is near every other short one
constexpr size_t kMaxShortSize = 4;

std::string comparable(std::string_view word) {
  return lower_case(word.substr(std::min(word.find_first_not_of('-'), word.size())));
}

}  // namespace

std::string_view nearest_word(std::string_view typed, const Words& known) {
  const std::string word = comparable(typed);
  if (word.size() < kMinTypedSize) return {};
  std::vector<std::string> names(known.size());
  std::vector<Key> keys;
  for (size_t i = 0; i < known.size(); ++i) {
    names[i] = comparable(known[i]);
    // Two edits turn most short words into each other, so these must also start or end alike.
    const bool plausible =
        word.size() > kMaxShortSize || names[i].starts_with(word.front()) || names[i].ends_with(word);
    if (names[i].size() > 1 && plausible) keys.push_back({.name = names[i]});
  }
  const std::string_view misspelled = nearest(keys, word);
  for (size_t i = 0; i < known.size(); ++i) {
    const bool overlaps =
        names[i].size() >= kMinTypedSize && (names[i].contains(word) || word.starts_with(names[i]));
    if (misspelled.empty() ? overlaps : names[i] == misspelled) return known[i];
  }
  return {};
}

std::string did_you_mean(std::string_view typed, const Words& known) {
  const std::string_view meant = nearest_word(typed, known);
  return meant.empty() ? "" : fmt::format("; did you mean {}?", meant);
}

std::string unknown_choice(std::string_view option, std::string_view typed, const Words& choices) {
  std::string listed;
  for (size_t i = 0; i < choices.size(); ++i) {
    if (i > 0) listed += i + 1 == choices.size() ? " or " : ", ";
    listed += choices[i];
  }
  return fmt::format("{} {}: must be {}{}", option, typed, listed, did_you_mean(typed, choices));
}

}  // namespace moldau::config

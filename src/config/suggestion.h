// Finds the word that a mistyped one probably means.
#pragma once
#include <string>
#include <string_view>
#include <vector>

namespace moldau::config {

using Words = std::vector<std::string_view>;

// Ignores case and leading dashes. Empty if no word is near.
std::string_view nearest_word(std::string_view typed, const Words& known);

// "; did you mean create?" to end a message with, or empty.
std::string did_you_mean(std::string_view typed, const Words& known);

// "--format jsno: must be table or json; did you mean json?"
std::string unknown_choice(std::string_view option, std::string_view typed, const Words& choices);

}  // namespace moldau::config

// Splits and measures JSON text without parsing it. The text need not be valid.
#pragma once
#include <string_view>

namespace moldau::json {

// Removes a string, a word, a comment or one separator from a text that is not empty.
std::string_view take_token(std::string_view& text);
// Removes white space, and then a token or a whole object or array, which it returns. Empty if the text ends first.
std::string_view take_value(std::string_view& text);
// Of the text as a string in the output of serialize(), without the quotes.
size_t escaped_size(std::string_view text);

}  // namespace moldau::json

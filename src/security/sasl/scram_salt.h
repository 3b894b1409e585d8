// Salts in the form that Kafka's tools make: a number of 130 bits in base 36. Real salts and those that are made up for unknown
// users have this one form, so that they cannot be told apart.
#pragma once
#include <string>
#include <string_view>

namespace moldau::sasl {

// The same `secret` gives the same salt, and the salt does not reveal it.
std::string scram_salt(std::string_view secret);

}  // namespace moldau::sasl

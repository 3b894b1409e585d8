// A login as it stands in a file of properties. Pure.
#pragma once
#include <string>
#include <string_view>

namespace moldau::cli {

inline constexpr std::string_view kScramEntry =
    "org.apache.kafka.common.security.scram.ScramLoginModule required";
inline constexpr std::string_view kPlainEntry =
    "org.apache.kafka.common.security.plain.PlainLoginModule required";

std::string as_property(std::string_view value);
// The value of sasl.jaas.config, for PLAIN or SCRAM.
std::string jaas_login(std::string_view mechanism, std::string_view user, std::string_view password);

}  // namespace moldau::cli

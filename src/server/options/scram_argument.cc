#include "server/options/scram_argument.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "config/value.h"
#include "protocol/base64.h"
#include "protocol/metadata/user_scram_credential_record.h"
#include "security/sasl/scram_keys.h"
#include "security/sasl/scram_salt.h"

namespace moldau::server {
namespace {

using ScramFields = std::map<std::string_view, std::string_view>;

std::unexpected<Error> invalid_scram_argument(std::string_view why) {
  return invalid_config(fmt::format("{}. Example: 'SCRAM-SHA-512=[name=alice,password=secret]'", why));
}

// Quotes are removed, but protect no comma.
Result<ScramFields> parse_scram_fields(std::string_view text) {
  constexpr std::string_view kKeys[] = {"name", "password", "iterations", "salt", "saltedpassword"};
  if (!text.starts_with('[') || !text.ends_with(']'))
    return invalid_scram_argument("the fields must be between [ and ]");
  text = text.substr(1, text.size() - 2);
  ScramFields fields;
  while (!text.empty()) {
    const std::string_view field = text.substr(0, text.find(','));
    text.remove_prefix(std::min(field.size() + 1, text.size()));
    const size_t equals = field.find('=');
    const std::string_view key = field.substr(0, equals);
    if (equals == std::string_view::npos || std::ranges::find(kKeys, key) == std::end(kKeys))
      return invalid_scram_argument(
          "each field must start with name=, password=, iterations=, salt= or saltedpassword=, and no value "
          "can contain a comma");
    std::string_view value = field.substr(equals + 1);
    if (value.size() >= 2 && value.starts_with('"') && value.ends_with('"'))
      value = value.substr(1, value.size() - 2);
    fields[key] = value;
  }
  return fields;
}

Result<int32_t> scram_iterations(const ScramFields& fields) {
  if (!fields.contains("iterations")) return sasl::kMinScramIterations;
  const auto number = config::parse_integer(fields.at("iterations"));
  if (number && *number >= sasl::kMinScramIterations && *number <= sasl::kMaxScramIterations)
    return static_cast<int32_t>(*number);
  return invalid_scram_argument(fmt::format("iterations must be a number from {} to {}",
                                            sasl::kMinScramIterations, sasl::kMaxScramIterations));
}

// As in Java, the padding is optional.
Result<std::string> base64_field(const ScramFields& fields, std::string_view key) {
  std::string text(fields.at(key));
  if (!text.contains('=')) text.append((4 - text.size() % 4) % 4, '=');
  auto bytes = protocol::parse_base64(text);
  if (!bytes || bytes->empty())
    return invalid_scram_argument(fmt::format("{} must be base64, and not empty", key));
  return std::move(*bytes);
}

Result<std::string> salted_password_of(const ScramFields& fields, sasl::ScramMechanism mechanism,
                                       std::string_view salt, int32_t iterations) {
  if (fields.contains("password")) {
    if (fields.at("password").empty()) return invalid_scram_argument("the password is empty");
    return sasl::salted_password(mechanism, fields.at("password"), salt, iterations);
  }
  if (!fields.contains("saltedpassword") || !fields.contains("salt"))
    return invalid_scram_argument("give password, or else saltedpassword and salt");
  return base64_field(fields, "saltedpassword");
}

Status add_credential(std::string_view argument, io::Random& random, RecordBuffer& records) {
  argument = config::trim(argument);
  const size_t equals = argument.find('=');
  const auto mechanism = sasl::scram_mechanism_named(argument.substr(0, equals));
  if (!mechanism || equals == std::string_view::npos)
    return invalid_scram_argument("the argument must start with SCRAM-SHA-256= or SCRAM-SHA-512=");
  TRY_ASSIGN(const ScramFields fields, parse_scram_fields(argument.substr(equals + 1)));
  const std::string_view name = fields.contains("name") ? fields.at("name") : "";
  if (name.empty() || name.size() > kMaxRecordStringBytes)
    return invalid_scram_argument("the name is missing, empty or too long");
  TRY_ASSIGN(const int32_t iterations, scram_iterations(fields));
  TRY_ASSIGN(const std::string salt, fields.contains("salt")
                                         ? base64_field(fields, "salt")
                                         : Result<std::string>(sasl::scram_salt(random.uuid().text())));
  TRY_ASSIGN(const std::string salted, salted_password_of(fields, *mechanism, salt, iterations));
  const std::string stored_key = sasl::stored_key(*mechanism, salted),
                    server_key = sasl::server_key(*mechanism, salted);
  records.add(protocol::UserScramCredentialRecord{name, static_cast<int8_t>(*mechanism), as_bytes(salt),
                                                  as_bytes(stored_key), as_bytes(server_key), iterations},
              0);
  return {};
}

Status from_source(std::string_view source, Status status) {
  if (!status) status.error().message.insert(0, std::string(source) + ": ");
  return status;
}

}  // namespace

Status add_scram_argument(std::string_view argument, io::Random& random, RecordBuffer& records) {
  return from_source("--add-scram", add_credential(argument, random, records));
}

// A password may have a semicolon, so only one that follows a bracket separates.
Status add_scram_list(std::string_view key, std::string_view list, io::Random& random,
                      RecordBuffer& records) {
  while (!config::trim(list).empty()) {
    const size_t end = std::min(list.find("];"), list.size() - 1) + 1;
    TRY(from_source(key, add_credential(list.substr(0, end), random, records)));
    list.remove_prefix(std::min(end + 1, list.size()));
  }
  return {};
}

Status check_scram_list(std::string_view key, std::string_view list) {
  struct AnySalt : io::Random {
    uint64_t next() override { return 0x1234'5678'9abc'def0; }
  } random;
  RecordBuffer unused;
  return add_scram_list(key, list, random, unused);
}

}  // namespace moldau::server

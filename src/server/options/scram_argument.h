// The argument of `storage format --add-scram` (KIP-900), as Kafka's tool reads it:
//   SCRAM-SHA-256=[name=alice,password=secret,iterations=8192]
//   SCRAM-SHA-512=[name=alice,salt="BASE64",saltedpassword="BASE64"]
#pragma once
#include <string>
#include <string_view>

#include "base/result.h"
#include "io/random.h"
#include "metadata/record_buffer.h"

namespace moldau::server {

// Adds the credential's record. The error is INVALID_CONFIG. It repeats nothing of the argument, because any part of a
// malformed one may be a password.
Status add_scram_argument(std::string_view argument, io::Random& random, RecordBuffer& records);

// The same for the value of `key`, which has such arguments with semicolons between them.
Status add_scram_list(std::string_view key, std::string_view list, io::Random& random, RecordBuffer& records);
Status check_scram_list(std::string_view key, std::string_view list);

}  // namespace moldau::server

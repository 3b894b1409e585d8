#include "security/sasl/scram_salt.h"

#include <algorithm>
#include <cstdint>

#include "security/sasl/scram_keys.h"

namespace moldau::sasl {

std::string scram_salt(std::string_view secret) {
  constexpr std::string_view kDigits = "0123456789abcdefghijklmnopqrstuvwxyz";
  std::string number = scram_hash(ScramMechanism::kSha256, secret).substr(0, 17);  // big-endian
  number[0] = static_cast<char>(number[0] & 3);
  std::string salt;
  do {
    size_t rest = 0;
    for (char& byte : number) {
      rest = (rest * 256) + static_cast<uint8_t>(byte);
      byte = static_cast<char>(rest / kDigits.size());
      rest %= kDigits.size();
    }
    salt += kDigits[rest];
  } while (number.find_first_not_of('\0') != std::string::npos);
  std::ranges::reverse(salt);
  return salt;
}

}  // namespace moldau::sasl

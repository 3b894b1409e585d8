// A SCRAM nonce or a key: 192 random bits as text.
#pragma once
#include <string>

#include "io/random.h"

namespace moldau::sasl {

inline std::string make_nonce(io::Random& random) {
  std::string nonce;
  for (int i = 0; i < 3; ++i) nonce += std::to_string(random.next());
  return nonce;
}

}  // namespace moldau::sasl

#include "security/sasl/scram_keys.h"

#include <gtest/gtest.h>

namespace moldau::sasl {
namespace {

TEST(ScramKeysTest, TokenHmacIsHmacSha512) {  // RFC 4231, case 2
  const std::string hmac = token_hmac("Jefe", "what do ya want for nothing?");
  EXPECT_EQ(hmac.size(), 64U);
  EXPECT_TRUE(hmac.starts_with("\x16\x4b\x7a\x7b\xfc\xf8\x19\xe2"));
}

TEST(ScramKeysTest, SecretsAreComparedWhole) {
  EXPECT_TRUE(secrets_equal("", ""));
  EXPECT_TRUE(secrets_equal("secret", "secret"));
  EXPECT_FALSE(secrets_equal("secret", std::string_view("secret\0", 7)));
  EXPECT_FALSE(secrets_equal("secret", ""));
}

}  // namespace
}  // namespace moldau::sasl

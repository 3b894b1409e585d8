// The samples were written by Java 17's keytool, java8.p12 with the ciphers of Java 8. Their one certificate is self-signed.
#include "security/tls/stores.h"

#include <gtest/gtest.h>

#include <algorithm>

#include <fstream>
#include <sstream>

#include "security/tls/test_certificates.h"
#include "security/tls/x500_name.h"

namespace moldau::tls {
namespace {

// As X500Principal.getName() printed it.
constexpr std::string_view kSampleSubject =
    R"(UID=7+CN=Jörg \, \"Q\"\+x\=1,1.2.840.113549.1.9.1=#160b6140622e6578616d706c65,OU=\#ops\;\<\>,O=\ Acme\ ,DC=example,C=DE)";

std::string sample(const std::string& name) {
  std::ostringstream bytes;
  bytes << std::ifstream(MOLDAU_TESTDATA "/" + name, std::ios::binary).rdbuf();
  return bytes.str();
}

void expect_sample_key(const Result<StoreContent>& content) {
  ASSERT_TRUE(content) << content.error().message;
  ASSERT_EQ(content->keys.size(), 1u);
  X509* certificate = content->keys[0].chain.at(0).get();
  EXPECT_EQ(X509_check_private_key(certificate, content->keys[0].key.get()), 1);
  EXPECT_EQ(java_name(*X509_get_subject_name(certificate)), kSampleSubject);
}

std::string error_of(const Result<StoreContent>& content) {
  return content ? "no error" : content.error().message;
}

TEST(Stores, JksHasAPasswordForTheStoreAndOneForTheKey) {
  const std::string bytes = sample("sample.jks");
  expect_sample_key(parse_jks(bytes, {"store-secret", true, "key-secret"}));
  EXPECT_EQ(error_of(parse_jks(bytes, {"store-secret", true})), kWrongKeyPassword);
  EXPECT_EQ(error_of(parse_jks(bytes, {"wrong", true, "key-secret"})), kWrongStorePassword);
}

TEST(Stores, EveryTruncatedJksIsRefused) {
  const std::string bytes = sample("sample.jks");
  for (size_t size = 0; size < bytes.size(); ++size)
    EXPECT_FALSE(parse_jks(bytes.substr(0, size), {})) << size;
}

TEST(Stores, Pkcs12OfJava8NeedsNoOpenSslModule) {
  const std::string bytes = sample("java8.p12");
  expect_sample_key(parse_pkcs12(bytes, {"store-secret", true}));
  EXPECT_EQ(error_of(parse_pkcs12(bytes, {"wrong", true})), kWrongStorePassword);
}

TEST(Stores, TrustStoresOfKeytool) {
  EXPECT_EQ(parse_jks(sample("trust.jks"), {})->trusted.size(), 1u);  // needs no password
  EXPECT_EQ(parse_pkcs12(sample("trust.p12"), {"store-secret"})->trusted.size(), 1u);
  EXPECT_TRUE(error_of(parse_pkcs12(sample("trust.p12"), {})).contains("set the store's password"));
}

TEST(Stores, PemMayHaveBlanksForLineBreaks) {
  test::Keys keys = test::Authority().stores("a", "a");
  std::string text = keys["ssl.keystore.key"] + keys["ssl.keystore.certificate.chain"];
  std::ranges::replace(text, '\n', ' ');
  const auto content = parse_pem(text, {.wants_keys = true});
  ASSERT_TRUE(content) << content.error().message;
  EXPECT_EQ(content->keys.size(), 1u);
  EXPECT_EQ(error_of(parse_pem(text.substr(0, text.size() - 30), {})), "a PEM block has no END line");
}

}  // namespace
}  // namespace moldau::tls

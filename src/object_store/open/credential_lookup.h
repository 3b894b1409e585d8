// Chooses the source of S3 credentials as Amazon's SDKs do, and reads its formats. No error contains a secret.
#pragma once
#include "config/tier/tier_options.h"
#include "http/http.h"
#include "http/url.h"
#include "object_store/credentials.h"

namespace moldau::object_store {

struct CredentialSettings {
  config::CredentialOptions options;
  std::string region;
  config::Properties environment;  // HOME and the AWS_* variables
};

struct CredentialRequest {
  http::Url url;
  std::string method = "GET";
  std::vector<http::Header> headers{};
  std::string body{};
};

struct CredentialLookup {
  config::CredentialOptions::Source source{};
  std::optional<Credentials> keys{};  // nullopt: send the request
  CredentialRequest request{};        // for kInstance only the service's URL
};

struct IssuedCredentials {
  Credentials keys;
  std::optional<WallMs> expires_ms{};
};

// Reads files, so it blocks. A source that is set up but broken is an error: the next one may be another identity.
Result<CredentialLookup> look_up_credentials(const CredentialSettings& settings, io::FileSystem& files);

// "credentials from the environment"
std::string describe_source(config::CredentialOptions::Source source);

// The XML of STS for kWebIdentity, otherwise JSON.
Result<IssuedCredentials> parse_issued_credentials(config::CredentialOptions::Source source,
                                                   std::string_view body);

// The status and the error code of STS. Other text is left out, because it may repeat a token.
std::string describe_refusal(const http::Response& response);

}  // namespace moldau::object_store

#include "client/iam/iam_login.h"

#include <fmt/format.h>

#include "base/quote.h"
#include "client/iam/iam_token.h"
#include "config/value.h"
#include "object_store/open/amazon.h"
#include "object_store/open/credential_chain.h"
#include "security/sasl/driver/jvm_settings.h"
#include "security/sasl/driver/layered_transport.h"
#include "security/sasl/mechanisms/oauthbearer.h"

namespace moldau::client {
namespace {

using object_store::CredentialChain;
using object_store::CredentialSettings;

std::string trimmed_value(const config::Properties& properties, std::string_view key) {
  const auto found = properties.find(key);
  return found == properties.end() ? "" : std::string(config::trim(found->second));
}

Result<config::Properties> jaas_options(const config::Properties& client, io::FileSystem& files) {
  if (const auto own = client.find("sasl.jaas.config"); own != client.end()) {
    auto entry = sasl::parse_jaas_config(own->second);
    if (!entry) return invalid_config(fmt::format("sasl.jaas.config is invalid: {}.", entry.error().message));
    return std::move(entry->options);
  }
  TRY_ASSIGN(sasl::JaasFile file, sasl::read_jvm_settings(files).jaas_file);
  const std::vector<sasl::JaasEntry>& entries = file["KafkaClient"];
  return entries.empty() ? config::Properties() : entries.front().options;
}

class IamTransport final : public sasl::LayeredTransport {
 public:
  IamTransport(io::Runtime& runtime, io::Transport& below, CredentialSettings credentials)
      : LayeredTransport(runtime, below), credentials_(std::move(credentials)) {}

  const std::string& mechanism() const override { return mechanism_; }
  void report_failure(std::string_view /*message*/) override {}  // the requests fail with it

  std::shared_ptr<void> start(io::Lane& lane, const io::Endpoint& server, Started started) override {
    CredentialSettings settings = credentials_;
    settings.region = region_of_broker(server.host).value_or(settings.region);
    if (settings.region.empty()) {
      started(sasl::login_failed(
          fmt::format("the name {} shows no region for the IAM login. Set AWS_REGION", quote(server.host))));
      return nullptr;
    }
    auto chain = std::make_shared<CredentialChain>(
        CredentialChain::Parts{runtime(), lane, pool(),
                               object_store::transports_by_url(runtime(), nullptr, ""), false},
        settings);
    chain->get([&clock = lane.clock(), region = settings.region,
                started = std::move(started)](const auto& keys) mutable {
      if (!keys) return started(sasl::login_failed("the IAM login has " + keys.error().message));
      const s3::SigningKeys signing{keys->access_key_id, keys->secret_access_key, keys->session_token};
      started(sasl::oauthbearer_client(iam_token(region, signing, clock.wall_ms()), {}));
    });
    return chain;
  }

 private:
  const CredentialSettings credentials_;
  const std::string mechanism_{sasl::kOAuthBearer};
};

}  // namespace

bool is_iam_login(const config::Properties& client) {
  const std::string mechanism = trimmed_value(client, "sasl.mechanism");
  return mechanism == "AWS_MSK_IAM" ||
         (mechanism == sasl::kOAuthBearer &&
          trimmed_value(client, "sasl.login.callback.handler.class") ==
              "software.amazon.msk.auth.iam.IAMOAuthBearerLoginCallbackHandler");
}

Result<std::unique_ptr<io::Transport>> make_iam_transport(io::Runtime& runtime, io::Transport& below,
                                                          const config::Properties& client) {
  CredentialSettings settings{.environment = object_store::aws_environment()};
  settings.region = trimmed_value(settings.environment, "AWS_REGION");
  if (settings.region.empty()) settings.region = trimmed_value(settings.environment, "AWS_DEFAULT_REGION");
  TRY_ASSIGN(const config::Properties options, jaas_options(client, runtime.files()));
  for (const auto& [name, value] : options) {
    if (name == "awsProfileName") {
      settings.options.source = config::CredentialOptions::Source::kProfile;
      settings.environment["AWS_PROFILE"] = value;
    } else if (name != "awsDebugCreds" && name != "awsMaxRetries" && name != "awsMaxBackOffTimeMs") {
      // Ignoring awsRoleArn would log in with another identity.
      return invalid_config(
          fmt::format("the JAAS option {} is not supported for the IAM login. Use awsProfileName, or give "
                      "the role to the machine or pod.",
                      quote(name)));
    }
  }
  return std::make_unique<IamTransport>(runtime, below, std::move(settings));
}

}  // namespace moldau::client

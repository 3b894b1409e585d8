// The services are mocks on the simulated network, and the environment is a map.
#include "object_store/open/credential_chain.h"

#include <fmt/chrono.h>
#include <gtest/gtest.h>

#include "http/server/server.h"
#include "sim/sim_world.h"

namespace moldau::object_store {
namespace {

using namespace std::chrono_literals;

class CredentialChainTest : public ::testing::Test, public http::Handler {
 protected:
  CredentialChainTest() {
    run([this] {
      server_.emplace(node_.runtime().control_lane(), http::ServerOptions());
      server_->add(*this, http::Traffic::kApplication);
      ASSERT_TRUE(server_->listen(node_.runtime().transport(), {"", 80}));
    });
  }
  ~CredentialChainTest() override {
    run([this] { chain_.reset(), stalled_.clear(), server_.reset(); });
  }

  void handle(http::Request request, Done done) override {
    requests_.push_back(request);
    if (status_ == 0) return stalled_.push_back(std::move(done));
    if (status_ != 200)
      return done(
          {status_, "",
           "<ErrorResponse><Error><Code>Denied</Code><Message>canary</Message></Error></ErrorResponse>"});
    if (request.head.method == "PUT") return done({200, "", "session"});
    if (request.head.path.ends_with("/security-credentials/")) return done({200, "", "role\n"});
    const std::tm expiry = fmt::gmtime(std::time_t{node_.runtime().clock().wall_ms() / 1000 + lifetime_s_});
    const std::string_view form =
        request.head.method == "GET"
            ? R"({{"AccessKeyId": "id{}", "SecretAccessKey": "s", "Token": "t", "Expiration": "{:%FT%TZ}"}})"
            : "<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials><AccessKeyId>"
              "id{}</AccessKeyId>"
              "<SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken><Expiration>{:%FT%TZ}</"
              "Expiration>"
              "</Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>";
    done({200, "", fmt::format(fmt::runtime(form), ++issued_, expiry)});
  }

  void run(io::Task task) {
    node_.post(std::move(task));
    world_.run_for(15s);
  }

  void write(const std::string& path, std::string_view text) {
    run([&] { ASSERT_TRUE(node_.runtime().files().replace(path, as_bytes(text))); });
  }

  void open(config::Properties environment, config::CredentialOptions options = {}) {
    environment.try_emplace("AWS_EC2_METADATA_SERVICE_ENDPOINT", "http://localhost");
    environment.try_emplace("AWS_ENDPOINT_URL_STS", "http://localhost");
    environment.try_emplace("AWS_SHARED_CREDENTIALS_FILE", "/profiles");
    run([&] {
      io::Runtime& runtime = node_.runtime();
      chain_.emplace(CredentialChain::Parts{runtime, runtime.control_lane(), runtime.pool(),
                                            [&runtime](const http::Url&) { return &runtime.transport(); }},
                     CredentialSettings{options, "test", environment});
    });
  }
  void open_container() { open({{"AWS_CONTAINER_CREDENTIALS_FULL_URI", "http://localhost/canary"}}); }

  // "ID/SECRET/TOKEN", or the error.
  std::string get(int callers = 1) {
    std::vector<std::string> results;
    run([&] {
      for (int i = 0; i < callers; ++i)
        chain_->get([&](const StoreResult<Credentials>& keys) {
          results.push_back(keys ? fmt::format("{}/{}/{}", keys->access_key_id, keys->secret_access_key,
                                               keys->session_token)
                                 : keys.error().message);
        });
    });
    EXPECT_EQ(std::ranges::count(results, results.at(0)), callers);
    return results.at(0);
  }

  sim::SimWorld world_{{}};
  sim::SimNode& node_ = world_.add_node("localhost");
  std::optional<http::Server> server_;
  std::optional<CredentialChain> chain_;
  std::vector<http::Request> requests_;
  std::vector<Done> stalled_;
  int status_ = 200;  // 0: no response
  int issued_ = 0, lifetime_s_ = 3600;
};

TEST_F(CredentialChainTest, SourcesAreTriedInOrder) {
  write("/token", "a+b\n");
  write("/profiles",
        "[default]\r\nregion=x\r\n[ops]\r\naws_access_key_id = p # note\r\naws_secret_access_key=q\r\n");
  config::Properties environment{{"AWS_ACCESS_KEY_ID", "a"},
                                 {"AWS_SECRET_ACCESS_KEY", "b"},
                                 {"AWS_WEB_IDENTITY_TOKEN_FILE", "/token"},
                                 {"AWS_ROLE_ARN", "arn"},
                                 {"AWS_PROFILE", "ops"},
                                 {"AWS_CONTAINER_CREDENTIALS_FULL_URI", "http://localhost/keys"},
                                 {"AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", "/token"}};
  const auto without = [&](const std::string& name) {
    environment.erase(name);
    open(environment);
    return get();
  };
  EXPECT_EQ(without(""), "a/b/");
  EXPECT_EQ(without("AWS_ACCESS_KEY_ID"),
            "no credentials from the environment: the access key id is missing");
  ASSERT_EQ(without("AWS_SECRET_ACCESS_KEY"), "id1/s/t");
  EXPECT_TRUE(requests_.back().body.ends_with("&RoleArn=arn&RoleSessionName=moldau&WebIdentityToken=a%2Bb"));
  EXPECT_EQ(without("AWS_WEB_IDENTITY_TOKEN_FILE"), "p/q/");
  EXPECT_EQ(without("AWS_PROFILE"), "id2/s/t");
  EXPECT_EQ(requests_.back().head.header("authorization"), "a+b");
  EXPECT_EQ(without("AWS_CONTAINER_CREDENTIALS_FULL_URI"), "id3/s/t");
  EXPECT_EQ(requests_.back().head.path, "/latest/meta-data/iam/security-credentials/role");
  EXPECT_EQ(requests_.back().head.header("x-aws-ec2-metadata-token"), "session");
}

TEST_F(CredentialChainTest, ADisabledInstanceServiceGetsNoRequest) {
  using enum config::CredentialOptions::Source;
  for (const auto source : {kChain, kInstance}) {
    open({{"AWS_EC2_METADATA_DISABLED", "True"}}, {source});
    EXPECT_TRUE(get().starts_with("no credentials"));
  }
  EXPECT_TRUE(requests_.empty());
}

TEST_F(CredentialChainTest, KeysAreReplacedBeforeTheyExpire) {
  open_container();
  EXPECT_EQ(get(20), "id1/s/t");
  world_.run_for(50min);
  EXPECT_EQ(get(), "id1/s/t");
  world_.run_for(5min);
  EXPECT_EQ(requests_.size(), 1U);
  EXPECT_EQ(get(20), "id1/s/t");
  EXPECT_EQ(get(), "id2/s/t");
  chain_->invalidate();
  EXPECT_EQ(get(), "id3/s/t");
}

TEST_F(CredentialChainTest, OldKeysServeUntilTheyExpireWhileTheSourceFails) {
  open_container();
  get();
  status_ = 403;
  world_.run_for(56min);
  get();
  EXPECT_EQ(get(), "id1/s/t");
  world_.run_for(4min);
  EXPECT_EQ(get(),
            "no credentials from the container endpoint: localhost responded with status 403 (Denied)");
  status_ = 0;
  EXPECT_TRUE(get().ends_with("did not respond in time"));
  status_ = 200;
  EXPECT_EQ(get(), "id2/s/t");
}

TEST_F(CredentialChainTest, KeysThatSeemExpiredOnArrivalAreUsed) {
  lifetime_s_ = -3600;
  open_container();
  EXPECT_EQ(get(), "id1/s/t");
}

TEST_F(CredentialChainTest, AFileIsReadAgain) {
  open({}, {.source = config::CredentialOptions::Source::kFile, .file = "/keys"});
  EXPECT_TRUE(get().starts_with("no credentials from aws.credentials.file"));
  write("/keys", "aws.access.key.id='a'\naws.secret.access.key='b'\n");
  EXPECT_TRUE(get().contains("in quotes"));
  write("/keys", "aws.access.key.id=a\naws.secret.access.key=b\n");
  EXPECT_EQ(get(), "a/b/");
  write("/keys", "rsm.config.storage.aws.access.key.id=c\nrsm.config.storage.aws.secret.access.key=d\n");
  get();
  EXPECT_EQ(get(), "c/d/");
}

TEST_F(CredentialChainTest, AnEmptiedProfileDoesNotLeadToAnotherIdentity) {
  write("/profiles", "[default]\raws_access_key_id=a\raws_secret_access_key=b");
  open({});
  get();
  write("/profiles", "");
  chain_->invalidate();
  EXPECT_EQ(get(), "a/b/");
  EXPECT_TRUE(requests_.empty());
}

}  // namespace
}  // namespace moldau::object_store

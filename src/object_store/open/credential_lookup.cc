#include "object_store/open/credential_lookup.h"

#include <absl/strings/str_split.h>
#include <fmt/format.h>

#include "base/ascii.h"
#include "base/json/json.h"
#include "base/quote.h"
#include "base/text_decoder.h"
#include "config/value.h"
#include "io/ip_address.h"
#include "object_store/s3/timestamp.h"
#include "object_store/s3/xml.h"

namespace moldau::object_store {
namespace {

using KeySource = config::CredentialOptions::Source;
constexpr int64_t kMaxCredentialFileBytes = 1 << 20;

std::string entry_of(const config::Properties& entries, std::string_view name,
                     std::string_view otherwise = {}) {
  const auto at = entries.find(name);
  const std::string_view value = at == entries.end() ? std::string_view() : config::trim(at->second);
  return std::string(value.empty() ? otherwise : value);
}

Status check_keys(const Credentials& keys) {
  if (keys.access_key_id.empty()) return invalid_config("the access key id is missing");
  if (keys.secret_access_key.empty()) return invalid_config("the secret access key is missing");
  if (keys.access_key_id.find_first_of("\"'") == 0)
    return invalid_config("the keys are in quotes; remove them");
  if (!std::ranges::all_of(keys.access_key_id + keys.session_token, absl::ascii_isgraph))
    return invalid_config(
        "the access key id or the session token has a blank or a character that is not ASCII");
  return {};
}

// Adds the entries of one profile. Those that are there already stay.
void add_profile_entries(const std::string& text, const std::string& profile, config::Properties& entries) {
  bool is_inside = false;
  for (std::string line : std::vector<std::string>(absl::StrSplit(text, absl::ByAnyChar("\r\n")))) {
    line = std::string(config::trim(line.substr(0, std::min(line.find(" #"), line.find(" ;")))));
    if (line.starts_with('[')) {
      const std::string_view name = config::trim(std::string_view(line).substr(1, line.find(']') - 1));
      is_inside = name == profile || name == "profile " + profile;
    } else if (const size_t equals = line.find('='); is_inside && equals != std::string::npos) {
      entries.try_emplace(absl::AsciiStrToLower(std::string(config::trim(line.substr(0, equals)))),
                          line.substr(equals + 1));
    }
  }
}

// Loopback, and the agents of ECS and EKS.
bool is_local_agent(const std::string& host) {
  constexpr std::string_view kHosts[] = {"localhost", "::1", "169.254.170.2", "169.254.170.23",
                                         "fd00:ec2::23"};
  return config::contains(kHosts, host) || (host.starts_with("127.") && io::address_bytes(host));
}

class CredentialFinder {
 public:
  using Found = Result<std::optional<CredentialLookup>>;  // nullopt: the source is not set up

  CredentialFinder(const CredentialSettings& settings, io::FileSystem& files)
      : settings_(settings), files_(files) {}

  Found find(KeySource source) const {
    const config::CredentialOptions& options = settings_.options;
    switch (source) {
      case KeySource::kKeys:
        return found({options.access_key_id, options.secret_access_key, options.session_token});
      case KeySource::kFile: return in_file();
      case KeySource::kEnvironment: return in_environment();
      case KeySource::kWebIdentity: return by_web_identity();
      case KeySource::kProfile: return in_profile();
      case KeySource::kContainer: return from_container();
      case KeySource::kInstance: return from_instance();
      case KeySource::kChain: break;
    }
    return std::nullopt;
  }

 private:
  static Found found(Credentials keys) {
    TRY(check_keys(keys));
    return CredentialLookup{.keys = std::move(keys)};
  }

  static Result<http::Url> endpoint(const std::string& text) {
    auto url = http::parse_url(text);
    if (!url || url->scheme == http::Url::Scheme::kFile)
      return invalid_config("the endpoint is not an http or https URL");
    return url;
  }

  std::string variable(std::string_view name, std::string_view otherwise = {}) const {
    return entry_of(settings_.environment, name, otherwise);
  }

  Result<std::string> read(const std::string& path) const {
    auto bytes = files_.read_whole(path, kMaxCredentialFileBytes);
    if (!bytes) return invalid_config(bytes.error().message);
    return *std::move(bytes);
  }

  Result<std::string> read_token(const std::string& path) const {
    TRY_ASSIGN(const std::string bytes, read(path));
    TRY_ASSIGN(const std::string text, decode_text(bytes));
    return std::string(config::trim(text));
  }

  Found in_file() const {
    TRY_ASSIGN(const std::string bytes, read(settings_.options.file));
    const auto file = config::read_properties_file(bytes);
    if (!file) return invalid_config("it is not a properties file");
    const auto value = [&](const std::string& key) {
      return entry_of(file->properties, "rsm.config.storage." + key, entry_of(file->properties, key));
    };
    return found({value("aws.access.key.id"), value("aws.secret.access.key"), value("aws.session.token")});
  }

  Found in_environment() const {
    Credentials keys{variable("AWS_ACCESS_KEY_ID"), variable("AWS_SECRET_ACCESS_KEY"),
                     variable("AWS_SESSION_TOKEN")};
    if (keys == Credentials()) return std::nullopt;
    return found(std::move(keys));
  }

  Found by_web_identity() const {
    const std::string file = variable("AWS_WEB_IDENTITY_TOKEN_FILE"), role = variable("AWS_ROLE_ARN");
    if (file.empty()) return std::nullopt;
    if (role.empty()) return invalid_config("AWS_ROLE_ARN is not set");
    TRY_ASSIGN(const std::string token, read_token(file));
    const std::string regional = config::amazon_endpoint("sts", variable("AWS_REGION", settings_.region));
    TRY_ASSIGN(http::Url url,
               endpoint(variable("AWS_ENDPOINT_URL_STS", variable("AWS_ENDPOINT_URL", regional))));
    std::string form = fmt::format(
        "Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleArn={}&RoleSessionName={}&WebIdentityToken={"
        "}",
        http::form_encode(role), http::form_encode(variable("AWS_ROLE_SESSION_NAME", "moldau")),
        http::form_encode(token));
    return CredentialLookup{.request = {std::move(url),
                                        "POST",
                                        {{"Content-Type", "application/x-www-form-urlencoded"}},
                                        std::move(form)}};
  }

  Found in_profile() const {
    const std::string profile = variable("AWS_PROFILE", "default"), home = variable("HOME");
    config::Properties entries;
    for (const std::string& path : {variable("AWS_SHARED_CREDENTIALS_FILE", home + "/.aws/credentials"),
                                    variable("AWS_CONFIG_FILE", home + "/.aws/config")}) {
      if (!files_.exists(path).value_or(false)) continue;  // a service may have no access to its home
      TRY_ASSIGN(const std::string text, read_token(path));
      add_profile_entries(text, profile, entries);
    }
    for (const std::string_view key : {"role_arn", "sso_session", "sso_start_url", "credential_process"})
      if (entries.contains(key))
        return invalid_config(
            fmt::format("{} uses {}, but Moldau reads only a profile's keys", quote(profile), key));
    if (entries.empty() && profile != "default")
      return invalid_config(fmt::format("there is no profile {}", quote(profile)));
    Credentials keys{entry_of(entries, "aws_access_key_id"), entry_of(entries, "aws_secret_access_key"),
                     entry_of(entries, "aws_session_token")};
    if (keys == Credentials()) return std::nullopt;
    return found(std::move(keys));
  }

  Found from_container() const {
    const std::string relative = variable("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
    const std::string address =
        relative.empty() ? variable("AWS_CONTAINER_CREDENTIALS_FULL_URI")
                         : variable("AWS_CONTAINER_SERVICE_ENDPOINT", "http://169.254.170.2") + relative;
    if (address.empty()) return std::nullopt;
    CredentialRequest request;
    TRY_ASSIGN(request.url, endpoint(address));
    if (request.url.scheme == http::Url::Scheme::kHttp && !is_local_agent(request.url.host))
      return invalid_config("an endpoint on another machine must use https");
    std::string token = variable("AWS_CONTAINER_AUTHORIZATION_TOKEN");
    if (const std::string file = variable("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"); !file.empty()) {
      TRY_ASSIGN(token, read_token(file));
    }
    if (!token.empty()) request.headers.push_back({"Authorization", std::move(token)});
    return CredentialLookup{.request = std::move(request)};
  }

  Found from_instance() const {
    if (equal_ignoring_case(variable("AWS_EC2_METADATA_DISABLED"), "true")) return std::nullopt;
    const bool is_ipv6 = equal_ignoring_case(variable("AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE"), "IPv6");
    TRY_ASSIGN(http::Url url,
               endpoint(variable("AWS_EC2_METADATA_SERVICE_ENDPOINT",
                                 is_ipv6 ? "http://[fd00:ec2::254]" : "http://169.254.169.254")));
    if (!url.path.ends_with('/')) url.path += '/';
    return CredentialLookup{.request = {std::move(url)}};
  }

  const CredentialSettings& settings_;
  io::FileSystem& files_;
};

}  // namespace

std::string describe_source(KeySource source) {
  constexpr std::string_view kNames[] = {
      "the default chain", "the configuration", "aws.credentials.file",   "the environment",
      "a web identity",    "the AWS profile",   "the container endpoint", "the instance metadata service"};
  return fmt::format("credentials from {}", kNames[std::to_underlying(source)]);
}

Result<CredentialLookup> look_up_credentials(const CredentialSettings& settings, io::FileSystem& files) {
  using enum config::CredentialOptions::Source;
  const KeySource wanted = settings.options.source;
  const auto sources = wanted == kChain
                           ? std::vector{kEnvironment, kWebIdentity, kProfile, kContainer, kInstance}
                           : std::vector{wanted};
  for (const KeySource source : sources) {
    auto found = CredentialFinder(settings, files).find(source);
    if (!found)
      return invalid_config(fmt::format("no {}: {}", describe_source(source), found.error().message));
    if (!*found) continue;
    (*found)->source = source;
    return **std::move(found);
  }
  return invalid_config(fmt::format("no {}: {}", describe_source(wanted),
                                    wanted == kChain
                                        ? "there are no keys, web identity, profile or container endpoint, "
                                          "and AWS_EC2_METADATA_DISABLED is true"
                                        : "the source is not set up, or is disabled"));
}

Result<IssuedCredentials> parse_issued_credentials(KeySource source, std::string_view body) {
  const bool is_xml = source == KeySource::kWebIdentity;
  const auto object = json::parse(is_xml ? "{}" : body);
  if (!object) return invalid_config("the response is malformed");
  const auto field = [&](const char* name) {
    if (!is_xml) return std::string(json::as_string(json::find(&*object, name)).value_or(""));
    const std::string path =
        fmt::format("{0}Response/{0}Result/Credentials/{1}", "AssumeRoleWithWebIdentity", name);
    return std::string(config::trim(s3::xml_text(body, path.c_str())));
  };
  IssuedCredentials issued{
      {field("AccessKeyId"), field("SecretAccessKey"), field(is_xml ? "SessionToken" : "Token")},
      s3::parse_timestamp(field("Expiration"))};
  TRY(check_keys(issued.keys));
  return issued;
}

std::string describe_refusal(const http::Response& response) {
  constexpr size_t kMaxCodeLength = 40;
  const std::string code = s3::xml_text(response.body, "ErrorResponse/Error/Code");
  const bool is_code =
      !code.empty() && code.size() <= kMaxCodeLength && std::ranges::all_of(code, absl::ascii_isalpha);
  return is_code ? fmt::format("status {} ({})", response.status, code)
                 : fmt::format("status {}", response.status);
}

}  // namespace moldau::object_store

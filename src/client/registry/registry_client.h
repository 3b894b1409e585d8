// RegistryClient: reads schemas through Confluent's REST API. Any thread may call it.
//
// Invariants
//   own address  Requests go only to the URLs of the settings. Subjects are escaped, and redirects are not followed.
//   short wait   A call ends within kCallTimeout. After all URLs have failed, calls fail at once for kRetryAfter.
//   no secrets   An error contains no error text of the server, which could repeat the login.
//
// Errors: BROKER_NOT_AVAILABLE if the registry does not serve us, otherwise INVALID_REQUEST.
#pragma once
#include <mutex>

#include "base/uuid.h"
#include "client/registry/connection.h"
#include "formats/codec/codec.h"

namespace moldau::registry {

inline constexpr Duration kRequestTimeout = std::chrono::seconds(3);
inline constexpr Duration kCallTimeout = std::chrono::seconds(10);
inline constexpr Duration kRetryAfter = std::chrono::seconds(10);

using Now = std::function<Instant()>;
Instant steady_now();  // of this machine

struct SchemaAddress {
  std::string path;  // escaped
  std::string name;  // for messages
  std::optional<int32_t> id;

  static SchemaAddress of_id(int32_t id);
  static SchemaAddress of_guid(Uuid guid);
  static Result<SchemaAddress> of_subject(std::string_view subject, std::optional<int32_t> version);
};

// A request for `path` below the URL, with the login of the settings.
http::ClientRequest registry_request(const Settings& settings, const http::Url& url, const std::string& path);
// Why the registry has not served the request, as in "cannot be reached". Empty if the response is about what was requested.
std::string describe_outage(const Settings& settings, const http::ClientResult& response);
Result<std::string> escaped_subject(std::string_view subject);  // as one segment of a path

struct Subjects {
  std::vector<std::string> names;
  size_t bytes = 0;  // of the response
};

class RegistryClient {
 public:
  RegistryClient(Settings settings, Connect connect, Now now)
      : settings_(std::move(settings)), connect_(std::move(connect)), now_(std::move(now)) {}

  bool is_configured() const { return settings_.is_configured(); }
  // With its direct and indirect references.
  Result<SchemaSource> schema(const SchemaAddress& address);
  Result<int32_t> id_of(const SchemaAddress& subject);
  Result<Subjects> subjects_of(const SchemaAddress& id_or_guid);

 private:
  struct Call {
    Connection connection;
    Instant deadline;
    size_t url = 0;  // the next to ask
  };

  Result<Call> begin_call(const SchemaAddress& address);
  Result<int32_t> id_of_guid(Call& call, const SchemaAddress& guid);
  Result<http::Response> get(Call& call, const SchemaAddress& address);
  Result<http::Response> get_from_next_url(const Call& call, const SchemaAddress& address) const;

  const Settings settings_;
  const Connect connect_;
  const Now now_;

  std::mutex mutex_;  // for the members below
  size_t first_url_ = 0;
  std::optional<Error> outage_;
  Instant retry_at_;
};

}  // namespace moldau::registry

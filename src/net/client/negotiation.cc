#include "net/client/negotiation.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/endian.h"
#include "protocol/codec.h"
#include "protocol/messages/api_versions.h"

namespace moldau::net {

Result<ServedVersions> read_served_versions(Buffer frame, int16_t asked) {
  constexpr size_t kHeader = 4;  // of version 0, whatever was asked
  ServedVersions out;
  out.frame = std::move(frame);
  out.version = asked;
  protocol::Decoder in(out.frame);
  in.i32();
  if (in.remaining() >= 2 &&
      load_be<int16_t>(out.frame.data() + kHeader) == static_cast<int16_t>(ErrorCode::kUnsupportedVersion))
    out.version = 0;
  if (auto done = protocol::decode(in, out.version, out.message); !done)
    return fail(ErrorCode::kCorruptMessage, std::move(done.error().message));
  return out;
}

std::optional<int16_t> older_api_versions(const protocol::ApiVersionsResponse& answer) {
  if (answer.error_code != static_cast<int16_t>(ErrorCode::kUnsupportedVersion)) return {};
  for (const auto& api : answer.api_keys)
    if (api.api_key == static_cast<int16_t>(protocol::ApiVersionsRequest::kApiKey))
      return std::min(api.max_version, kFirstApiVersions);
  return 0;
}

Result<int16_t> choose_version(const protocol::ApiVersionsResponse& theirs, const protocol::ApiInfo& api,
                               protocol::VersionRange ours) {
  if (protocol::is_own_api(api.key))
    for (const auto& feature : theirs.supported_features)
      if (feature.name == protocol::kFeatureOfOwnApis) return ours.first;
  for (const auto& served : theirs.api_keys) {
    if (served.api_key != static_cast<int16_t>(api.key)) continue;
    const int16_t version = std::min(served.max_version, ours.last);
    if (version >= served.min_version && version >= ours.first) return version;
    return fail(
        ErrorCode::kUnsupportedVersion,
        fmt::format("supports {} in versions {} to {}, but this program needs one of {} to {}. Upgrade "
                    "the older of the two.",
                    api.name, served.min_version, served.max_version, ours.first, ours.last));
  }
  return fail(ErrorCode::kUnsupportedVersion, fmt::format("does not support {} requests.", api.name));
}

}  // namespace moldau::net

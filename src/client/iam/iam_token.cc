#include "client/iam/iam_token.h"

#include <absl/strings/escaping.h>
#include <fmt/format.h>

#include "base/ascii.h"

namespace moldau::client {

std::optional<std::string> region_of_broker(std::string_view host) {
  const std::string name = lower_case(host);
  for (const std::string_view service : {".kafka.", ".kafka-serverless."}) {
    const size_t found = name.rfind(service);
    if (found == std::string::npos) continue;
    const size_t begin = found + service.size(), end = name.find('.', begin);
    if (end != std::string::npos && std::string_view(name).substr(end).starts_with(".amazonaws.com"))
      return name.substr(begin, end - begin);
  }
  return std::nullopt;
}

std::string iam_token(const std::string& region, const s3::SigningKeys& keys, WallMs now_ms) {
  const std::string host = fmt::format("kafka.{}.amazonaws.com", region);
  const std::string target = s3::presign(
      {"kafka-cluster", region, host, {{"Action", "kafka-cluster:Connect"}}, std::chrono::minutes(15)}, keys,
      now_ms);
  return absl::WebSafeBase64Escape(fmt::format("https://{}{}&User-Agent=moldau", host, target));
}

}  // namespace moldau::client

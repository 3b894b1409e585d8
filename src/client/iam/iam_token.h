// The OAUTHBEARER token of Amazon MSK's IAM login: a presigned URL in Base64.
#pragma once
#include <optional>
#include <string>

#include "object_store/s3/signing.h"

namespace moldau::client {

// Of a host name such as b-1.orders.abc123.c2.kafka.eu-west-1.amazonaws.com.
std::optional<std::string> region_of_broker(std::string_view host);
std::string iam_token(const std::string& region, const s3::SigningKeys& keys, WallMs now_ms);

}  // namespace moldau::client

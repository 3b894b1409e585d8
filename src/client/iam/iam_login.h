// Amazon MSK's IAM login. Each login finds credentials as the S3 client does, and signs a new token, so none is ever outdated.
#pragma once
#include <memory>

#include "config/properties.h"
#include "io/runtime.h"

namespace moldau::client {

// Whether a Java client's properties ask for it, with the mechanism AWS_MSK_IAM or with Amazon's handler for OAUTHBEARER.
bool is_iam_login(const config::Properties& client);
// A net::SaslTransport over `below`, which outlives it. It uses OAUTHBEARER in both cases.
Result<std::unique_ptr<io::Transport>> make_iam_transport(io::Runtime& runtime, io::Transport& below,
                                                          const config::Properties& client);

}  // namespace moldau::client

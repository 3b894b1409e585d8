// How DEBUG lines name a request.
#pragma once
#include <string>

#include "base/bytes.h"
#include "ports/request_context.h"

namespace moldau::api {

// Metadata v12 request (correlation id 7) from client "app" at 10.0.0.7:51234. `frame` starts with the request header.
std::string request_text(Bytes frame, std::shared_ptr<const ports::Client> from);

}  // namespace moldau::api

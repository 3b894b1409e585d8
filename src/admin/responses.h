// The JSON responses that several routes of the admin port share.
#pragma once
#include "http/http.h"

namespace moldau::admin {

http::Response json_response(int status, std::string text);
http::Response error_response(int status, std::string_view message);  // {"error":MESSAGE}
http::Response failed_check(std::string_view check,
                            std::string_view reason);  // 503, {CHECK:false,"reason":REASON}

}  // namespace moldau::admin

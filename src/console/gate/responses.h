// The console's HTTP responses: the status for each error code, the format of errors, and the headers that protect the page.
#pragma once
#include <string>

#include "base/result.h"
#include "http/http.h"

namespace moldau::console {

int http_status(ErrorCode code);

http::Response api_response(std::string json);
http::Response api_error(const Error& error);  // {"error":MESSAGE,"code":NAME}
http::Response api_error(int status, const Error& error);
// As plain text, which a browser shows in place of the page.
http::Response page_error(const Error& error);

// Adds the content security policy and the other headers that every response of the console has.
http::Response with_protection(http::Response response);

}  // namespace moldau::console

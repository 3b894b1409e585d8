// For tests: a call that a port was asked to make for somebody, until the test answers it.
#pragma once
#include <string>

#include "ports/request_context.h"

namespace moldau::api::testing {

template <class Request, class Response = typename Request::Response>
struct Asked {
  ports::RequestContext context;
  ports::Kept<Request> request;
  ports::Answer<Response> answer;
  // On the caller's lane, when the runtime settles.
  void succeed(Response response) {
    context.lane->post([answer = std::move(answer),
                        kept = ports::Kept<Response>{std::move(response), request.frame, {}}]() mutable {
      answer(std::move(kept));
    });
  }
  void refuse(ErrorCode error, std::string message = {}) {
    context.lane->post([answer = std::move(answer), error, message = std::move(message)]() mutable {
      answer(fail(error, std::move(message)));
    });
  }
};

}  // namespace moldau::api::testing

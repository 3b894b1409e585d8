// Names the cause of a failed request to S3, and decides whether another attempt can succeed.
#pragma once
#include "http/client/client.h"
#include "object_store/operation.h"

namespace moldau::object_store {

struct S3Failure {
  StoreError error;
  bool is_transient = false;
  bool may_have_effect = true;
  std::string code{};          // S3's, such as NoSuchKey
  bool is_throttling = false;  // the store works, and asks for fewer requests
};

S3Failure classify_failure(const http::ClientError& error);
// For an error status, or a status of 200 without the expected body.
S3Failure classify_failure(const http::Response& response, std::string_view region);

}  // namespace moldau::object_store

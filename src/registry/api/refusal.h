// Refusal: an error of the registry's HTTP API. Clients match Confluent's codes, and the first words of its messages.
#pragma once
#include <expected>
#include <string>

namespace moldau::registry {

// A code of five digits begins with its HTTP status.
enum class Code : int32_t {
  kBadRequest = 400,
  kUnauthorized = 401,
  kNoRoute = 404,
  kWrongMethod = 405,
  kIncompatible = 409,
  kWrongMediaType = 415,
  kUnprocessable = 422,
  kDenied = 40301,
  kNoSubject = 40401,
  kNoVersion = 40402,
  kNoSchema = 40403,
  kSubjectSoftDeleted = 40404,
  kSubjectNotSoftDeleted = 40405,
  kVersionSoftDeleted = 40406,
  kVersionNotSoftDeleted = 40407,
  kNoSubjectConfig = 40408,
  kNoSubjectMode = 40409,
  kInvalidSchema = 42201,
  kInvalidVersion = 42202,
  kInvalidLevel = 42203,
  kInvalidMode = 42204,
  kNotPermitted = 42205,
  kReferenced = 42206,
  kIdMismatch = 42207,
  kInvalidSubject = 42208,
  kSchemaTooLarge = 42209,
  kStoreError = 50001,
  kTimedOut = 50002,
  kOff = 50101,
  kUnavailable = 50301,
};

struct Refusal {
  Code code = Code::kBadRequest;
  std::string message;

  int status() const {
    const auto number = static_cast<int>(code);
    return number < 1000 ? number : number / 100;
  }
  std::string body() const;
};

template <class Value>
using Refusable = std::expected<Value, Refusal>;

inline std::unexpected<Refusal> refuse(Code code, std::string message) {
  return std::unexpected(Refusal{code, std::move(message)});
}

}  // namespace moldau::registry

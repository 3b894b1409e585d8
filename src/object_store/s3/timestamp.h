// The two spellings of a time in Amazon's APIs.
#pragma once
#include <optional>
#include <string>
#include <string_view>

#include "base/time.h"

namespace moldau::s3 {

std::string signing_timestamp(WallMs ms);  // 20260102T030405Z
// 2026-01-02T03:04:05.678Z, or with an offset such as +01:00. The fraction is dropped.
std::optional<WallMs> parse_timestamp(std::string_view text);

}  // namespace moldau::s3

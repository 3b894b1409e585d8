// ChangeDetails: what a request asks of one resource, as JSON without secrets and of a bounded size. Pure.
#pragma once
#include <set>
#include <string>

#include "api/audit/changes.h"
#include "base/json/json.h"

namespace moldau::api {

std::string_view config_resource_type(const json::Value& item);

class ChangeDetails {
 public:
  static constexpr size_t kMaxElements = 200;  // of all arrays together
  static constexpr size_t kMaxBytes = 32 << 10;

  ChangeDetails(const ChangeRule& rule, const protocol::MessageInfo& info, const json::Value& request);
  // `list` is the request's array that has the item.
  std::string of(const json::Value& item, std::string_view list, const json::Value& outcome) const;

 private:
  struct Budget {
    size_t elements = kMaxElements;
    size_t bytes = kMaxBytes;
    bool exceeded = false;
  };
  void omit_bytes(const protocol::StructInfo& info);
  json::Value copy(std::string_view field, const json::Value& value, Budget& budget) const;

  const ChangeRule& rule_;
  std::set<std::string_view> omitted_{"timeoutMs", "validateOnly", "committedMetadata", "errorCode",
                                      "errorMessage"};
  json::Object shared_;  // the request's fields that apply to all items
};

}  // namespace moldau::api

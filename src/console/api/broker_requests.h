// BrokerRequests: the client's, with the lists that coordinators keep.
#pragma once
#include <map>
#include <set>
#include <string>
#include <vector>

#include "client/topics.h"
#include "console/api/warnings.h"
#include "operations/admin/broker_requests.h"

namespace moldau::console {

class BrokerRequests : public client::BrokerRequests {
 public:
  using client::BrokerRequests::BrokerRequests;

  // The leaders of a coordinators' topic, or all brokers if the user may not describe that topic.
  // `listed`: what the coordinators keep, such as "groups", for the warnings.
  Result<std::set<BrokerId>> coordinators(std::string_view topic, std::string_view listed,
                                          Warnings& warnings);
  // Of the coordinators that did not respond, or responded with these errors.
  void warn_of_gaps(const std::set<std::pair<BrokerId, ErrorCode>>& errors, std::string_view listed,
                    Warnings& warnings);
};

}  // namespace moldau::console

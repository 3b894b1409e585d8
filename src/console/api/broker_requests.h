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

  // Sends `request` to the leaders of a coordinators' topic, or to all brokers if the user may not describe that topic.
  // `listed`: what the coordinators keep, such as "groups", for the warnings.
  template <class Request>
  Result<std::map<BrokerId, client::Reply<typename Request::Response>>> list_at_coordinators(
      std::string_view topic, const Request& request, std::string_view listed, Warnings& warnings) {
    TRY_ASSIGN(const std::set<BrokerId> ids, coordinators(topic, listed, warnings));
    std::map<BrokerId, Request> requests;
    for (const BrokerId id : ids) requests.emplace(id, request);
    auto replies = send(std::move(requests));
    warnings.add_unresponsive(unresponsive(), listed);
    for (const auto& [id, reply] : replies)
      if (reply->error_code != 0)
        warnings.add(incomplete_list(id, static_cast<ErrorCode>(reply->error_code), listed));
    return replies;
  }

  // The warning for a coordinator that responded with an error.
  static std::string incomplete_list(BrokerId broker, ErrorCode error, std::string_view listed);

 private:
  Result<std::set<BrokerId>> coordinators(std::string_view topic, std::string_view listed,
                                          Warnings& warnings);
};

}  // namespace moldau::console

// ShareDelivery: what ShareFetch and ShareAcknowledge keep between requests. One for a broker; any data lane may use it.
#pragma once
#include <list>
#include <memory>
#include <vector>

#include "api/call.h"
#include "api/delivery/share_sessions.h"
#include "ports/metrics.h"

namespace moldau::api {

class ShareDelivery : public std::enable_shared_from_this<ShareDelivery> {
 public:
  ShareDelivery(ports::SharesPort& shares, size_t lanes, size_t max_sessions)
      : shares_(shares), sessions_(max_sessions), delayed_(lanes) {}

  ports::SharesPort& shares() const { return shares_; }
  ShareSessions& sessions() { return sessions_; }

  // When the call's connection closes, the session ends and its records are released.
  Result<ShareSessions::View> open_session(Call& call, const ports::ShareMember& member,
                                           ShareSessions::Partitions partitions);
  // For an error after which clients retry without a pause.
  void refuse_after(Duration delay, Call call, ErrorCode error);

  void add_metrics(metrics::Registry& registry) const;

 private:
  ports::SharesPort& shares_;
  ShareSessions sessions_;
  std::vector<std::list<io::Timer>> delayed_;  // by lane
};

}  // namespace moldau::api

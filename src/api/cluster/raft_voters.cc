#include "api/cluster/raft_voters.h"

#include "api/forward.h"
#include "protocol/messages/add_raft_voter.h"
#include "protocol/messages/remove_raft_voter.h"

namespace moldau::api {

void handle_add_raft_voter(Services& services, Call call) {
  forward_whole(services, std::move(call), &ports::ControllerPort::add_raft_voter);
}

void handle_remove_raft_voter(Services& services, Call call) {
  forward_whole(services, std::move(call), &ports::ControllerPort::remove_raft_voter);
}

}  // namespace moldau::api

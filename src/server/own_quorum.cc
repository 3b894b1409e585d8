#include "server/own_quorum.h"

namespace moldau::server {

template <class Tell>
void OwnQuorum::tell_lanes(Tell tell) {
  for (io::Lane* lane : runtime_.all_lanes())
    lane->run([this, lane, tell] { tell(known_[static_cast<size_t>(lane->index())]); });
}

void OwnQuorum::on_leader_change(const LeaderAndEpoch& leader) {
  tell_lanes([id = leader.leader](Known& known) { known.leader = id; });
}

Status OwnQuorum::on_commits_delivered() {
  const int16_t version = raft_.voter_history().kraft_version();
  if (std::exchange(told_kraft_version_, version) != version)
    tell_lanes([version](Known& known) { known.kraft_version = version; });
  return {};
}

void OwnQuorum::describe(io::Lane& from, std::function<void(ports::QuorumState)> done) {
  runtime_.control_lane().run([this, &from, done = std::move(done)]() mutable {
    ports::QuorumState state;
    state.leader = raft_.leader().leader;
    state.epoch = raft_.leader().epoch;
    state.high_watermark = raft_.high_watermark().value_or(Offset(-1));
    const WallMs now = runtime_.clock().wall_ms();
    if (const auto& progress = raft_.quorum().progress()) {
      progress->for_each([&](const ReplicaKey& key, const ReplicaProgress& voter) {
        const bool own = key.id == id_;
        state.voters.push_back({key.id, key.directory_id, own ? raft_.next_offset() : voter.log_end,
                                own ? now : voter.last_fetch_ms, own ? now : voter.last_caught_up_ms});
      });
    }
    raft_.observers().for_each([&](const ReplicaKey& key, const ReplicaProgress& progress) {
      state.observers.push_back(
          {key.id, key.directory_id, progress.log_end, progress.last_fetch_ms, progress.last_caught_up_ms});
    });
    from.run([done = std::move(done), state = std::move(state)]() mutable { done(std::move(state)); });
  });
}

}  // namespace moldau::server

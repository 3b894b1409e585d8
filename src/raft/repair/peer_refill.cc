#include "raft/repair/peer_refill.h"

#include <algorithm>

#include "raft/driver/raft_wire.h"
#include "record/batch_walk.h"

namespace moldau {
namespace {

io::Endpoint refill_address(const VoterNode& voter, const RaftOptions& options) {
  const VoterEndpoint& at = preferred_endpoint(voter.endpoints, options.listener);
  return {at.host, at.port};
}

}  // namespace

std::vector<io::Endpoint> PeerRefill::peers() const {
  const RaftOptions& options = raft_.core.options;
  std::vector<io::Endpoint> out;
  for (const auto& [id, voter] : raft_.core.quorum.voters().nodes())
    if (id != options.node_id && !voter.endpoints.empty()) out.push_back(refill_address(voter, options));
  for (const VoterEndpoint& at : options.bootstrap)
    if (const io::Endpoint address{at.host, at.port}; std::ranges::find(out, address) == out.end())
      out.push_back(address);
  return out;
}

bool PeerRefill::exhausted() const {
  return from_ == raft_.log.end() && std::ranges::all_of(peers(), [this](const io::Endpoint& at) {
           return lacking_.contains(at.text());
         });
}

std::vector<BrokerId> PeerRefill::silent_voters() const {
  const RaftOptions& options = raft_.core.options;
  std::vector<BrokerId> out;
  for (const auto& [id, voter] : raft_.core.quorum.voters().nodes())
    if (id != options.node_id && !voter.endpoints.empty() &&
        !lacking_.contains(refill_address(voter, options).text()))
      out.push_back(id);
  return out;
}

bool PeerRefill::may_append() const {
  return raft_.log.lacks_records() && raft_.log.available() && raft_.log.end() == from_ &&
         !raft_.transfer.active();
}

void PeerRefill::attempt() {
  if (running_) return;
  if (std::exchange(from_, raft_.log.end()) != raft_.log.end()) lacking_.clear();
  if (!may_append()) return;
  running_ = true;
  raft_.core.in_pool([&files = raft_.core.runtime.files(), directory = raft_.log.directory(),
                      from = from_] { return read_salvage(files, directory, from).value_or(Salvage{}); },
                     lifetime_.guard([this](const Salvage& salvage) {
                       raft_.core.enter([this, salvage] {
                         running_ = false;
                         if (!may_append()) return;
                         append(salvage.batches, salvage.gap_end) ? attempt() : fetch(salvage.gap_end);
                       });
                     }));
}

void PeerRefill::fetch(Offset gap_end) {
  RaftCore& core = raft_.core;
  const std::vector<io::Endpoint> candidates = peers();
  if (candidates.empty() || !core.options.peers) return;
  running_ = true;
  ports::ask<protocol::FetchRequest>(
      core.channel.connect(peer_, candidates[turn_++ % candidates.size()]),
      anonymous_metadata_fetch(core, kAnyReplicaEpoch, from_), core.options.request_timeout,
      lifetime_.guard([this, gap_end](Result<ports::Replied<protocol::FetchResponse>> reply) {
        raft_.core.enter([this, gap_end, reply = std::move(reply)] {
          running_ = false;
          if (reply && may_append()) on_response(reply->message, gap_end);
        });
      }),
      kRaftFetchVersions);
}

void PeerRefill::on_response(const protocol::FetchResponse& response, Offset gap_end) {
  if (response.error_code != 0 || response.responses.size() != 1 ||
      response.responses[0].partitions.size() != 1)
    return;
  const auto& partition = response.responses[0].partitions[0];
  if (partition.error_code != 0) return;
  const OffsetAndEpoch snapshot{Offset(partition.snapshot_id.end_offset),
                                LeaderEpoch(partition.snapshot_id.epoch)};
  if (snapshot.offset > from_.offset && snapshot.epoch <= raft_.core.quorum.epoch() &&
      may_replace_committed(raft_.log.committed_end(), snapshot))
    return raft_.transfer.start(*peer_, snapshot, kAnyReplicaEpoch);
  if (!partition.records || !append(partition.records->bytes(), gap_end)) {
    lacking_.insert(peer_->at().text());
    return;
  }
  --turn_;  // this peer may have more
  attempt();
}

// Takes only what this node may have had: later records must come from a leader.
bool PeerRefill::append(Bytes batches, Offset end) {
  const OffsetAndEpoch goal = raft_.log.flushed_end();
  for (BatchWalk walk(batches); raft_.log.lacks_records() && raft_.log.end().offset < end;) {
    const NextBatch next = walk.next();
    if (next.what != BatchFound::kBatch) break;
    const BatchHeader batch = next.header();
    const OffsetAndEpoch at = raft_.log.end();
    if (batch.base_offset() != at.offset || batch.leader_epoch() > goal.epoch ||
        !may_follow_epoch(at.epoch, batch.leader_epoch(), batch.is_control()))
      break;
    if (const Status appended = raft_.log.append_as_follower(next.bytes, goal.epoch); !appended) {
      raft_.core.log_limited(io::Level::kWarn, "cannot repair the metadata log: " + appended.error().message);
      break;
    }
  }
  return raft_.log.end() != from_;
}

}  // namespace moldau

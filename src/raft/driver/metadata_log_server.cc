#include "raft/driver/metadata_log_server.h"

#include <algorithm>

#include "raft/driver/raft_wire.h"

namespace moldau {
namespace {

template <class Done, class Answer>
void reply(io::Lane& lane, Done done, Answer answer) {
  lane.run([done = std::move(done), answer = std::move(answer)]() mutable { done(std::move(answer)); });
}

// What no follower that works as it should would ask.
bool is_valid(const ports::MetadataFetch& fetch) {
  return fetch.max_wait >= Duration{} && fetch.from.offset >= Offset(0) &&
         fetch.from.epoch >= LeaderEpoch(0) &&
         (fetch.leader_epoch == kAnyReplicaEpoch ? fetch.follower.id == kNoBroker
                                                 : fetch.from.epoch <= fetch.leader_epoch);
}

bool is_news(const ports::MetadataFetch& fetch, const ports::MetadataFetched& answer) {
  return answer.error != ErrorCode::kNone || answer.diverging || answer.snapshot ||
         answer.records.length > 0 || answer.high_watermark > fetch.high_watermark;
}

}  // namespace

MetadataLogServer::MetadataLogServer(io::Runtime& runtime, RaftDriver& raft)
    : runtime_(runtime), lane_(runtime.control_lane()), raft_(raft) {}

ports::QuorumLeader MetadataLogServer::leader() const {
  const LeaderAndEpoch leader = raft_.leader();
  ports::QuorumLeader out{leader.leader, leader.epoch, {}};
  if (leader.leader == kNoBroker) return out;
  for (const VoterEndpoint& at : raft_.leader_endpoints())
    out.endpoints.push_back({at.listener, {at.host, at.port}});
  return out;
}

// Once for each request: who waits here doesn't ask again.
void MetadataLogServer::count(Request& request, bool valid) {
  if (request.fetch.follower.id == kNoBroker || std::exchange(request.counted, true)) return;
  const ReplicaKey follower{request.fetch.follower.id, request.fetch.follower.directory_id};
  raft_.on_follower_fetch(follower, request.fetch.from.offset, valid);
}

void MetadataLogServer::fetch(io::Lane& from, ports::MetadataFetch fetch, FetchDone done) {
  lane_.run(lifetime_.guard([this, &from, fetch = std::move(fetch), done = std::move(done)]() mutable {
    if (const ErrorCode error =
            raft_.hear({fetch.follower.id, fetch.cluster.cluster_id, fetch.cluster.of_moldau, fetch.from});
        error != ErrorCode::kNone)
      return reply(from, std::move(done), ports::MetadataFetched{.error = error, .leader = {}});
    auto request = std::make_shared<Request>(&from, std::move(fetch), std::move(done));
    raft_.when_settled(lifetime_.guard([this, request] { serve(request); }));
  }));
}

void MetadataLogServer::serve(const RequestPtr& request) {
  const ports::MetadataFetch& fetch = request->fetch;
  ports::MetadataFetched answer;
  answer.leader = leader();
  answer.log_start = raft_.log_start();
  answer.error = is_valid(fetch) ? check_epoch(fetch.leader_epoch) : ErrorCode::kInvalidRequest;
  if (answer.error == ErrorCode::kNone && is_second_process({fetch.follower.id, fetch.follower.directory_id}))
    answer.error = ErrorCode::kDuplicateVoter;
  if (answer.error != ErrorCode::kNone) return answer_or_wait(request, std::move(answer));
  const FetchPosition position = raft_.check_position(fetch.from);
  count(*request, position.kind == FetchPosition::Kind::kValid);
  if (position.kind == FetchPosition::Kind::kValid) return read(request, std::move(answer));
  answer.high_watermark = raft_.high_watermark().value_or(Offset(-1));
  (position.kind == FetchPosition::Kind::kDiverging ? answer.diverging : answer.snapshot) = position.at;
  answer_or_wait(request, std::move(answer));
}

ErrorCode MetadataLogServer::check_epoch(LeaderEpoch epoch) const {
  if (epoch != kAnyReplicaEpoch || !raft_.takes_part())
    if (const ErrorCode error = raft_.check_leader_request(epoch); error != ErrorCode::kNone) return error;
  return raft_.parts().log.available() ? ErrorCode::kNone : ErrorCode::kNotLeaderOrFollower;
}

bool MetadataLogServer::is_second_process(const ReplicaKey& follower) {
  const RaftCore& core = raft_.parts().core;
  if (!core.quorum.voters().contains(follower)) return false;
  const Duration length = core.options.times.fetch_timeout;
  leases_.renew({core.options.node_id, core.options.directory_id}, core.now(), length);
  return !leases_.renew(follower, core.now(), length);
}

void MetadataLogServer::read(const RequestPtr& request, ports::MetadataFetched answer) {
  const ports::MetadataFetch& fetch = request->fetch;
  RaftLog& log = raft_.parts().log;
  answer.high_watermark = raft_.high_watermark().value_or(Offset(-1));
  if (fetch.from.offset == log.end().offset) return answer_or_wait(request, std::move(answer));
  if (!log.available()) return serve(request);
  log.read_intact({.from = fetch.from.offset,
                   .max_bytes = fetch.max_bytes,
                   .inside_batch = true,
                   .at_once_if_cached = true},
                  lifetime_.guard([this, request,
                                   answer = std::move(answer)](const Result<RaftLog::Intact>& found) mutable {
                    // Meanwhile the leadership or the log's start may have moved.
                    const Offset from = request->fetch.from.offset;
                    if (check_epoch(request->fetch.leader_epoch) != ErrorCode::kNone ||
                        (raft_.log_start() > from && answer.log_start <= from))
                      return serve(request);
                    if (found)
                      answer.records = found->range;
                    else
                      answer.error = found.error().code;
                    answer.high_watermark = raft_.high_watermark().value_or(Offset(-1));
                    answer_or_wait(request, std::move(answer));
                  }));
}

void MetadataLogServer::answer_or_wait(const RequestPtr& request, ports::MetadataFetched answer) {
  if (is_news(request->fetch, answer) || !request->may_wait || request->fetch.max_wait <= Duration{})
    return reply(*request->from, std::move(request->done), std::move(answer));
  if (!request->timer) {
    request->timer = lane_.after(request->fetch.max_wait, [this, weak = std::weak_ptr(request)] {
      const RequestPtr late = weak.lock();
      if (!late) return;
      late->may_wait = false;
      if (waiting_.remove(late) > 0) serve(late);
    });
  }
  waiting_.push_back(request);
}

void MetadataLogServer::serve_waiting() {
  for (const RequestPtr& request : std::exchange(waiting_, {})) serve(request);
}

Status MetadataLogServer::on_commits_delivered() {
  serve_waiting();
  return {};
}

void MetadataLogServer::on_leader_change(const LeaderAndEpoch&) {
  serve_waiting();
}

// ---- snapshots

void MetadataLogServer::fetch_snapshot(io::Lane& from, ports::SnapshotFetch fetch, SnapshotDone done) {
  lane_.run(lifetime_.guard([this, &from, fetch, done = std::move(done)]() mutable {
    answer_snapshot(from, fetch, std::move(done));
  }));
}

void MetadataLogServer::answer_snapshot(io::Lane& from, const ports::SnapshotFetch& fetch,
                                        SnapshotDone done) {
  ports::SnapshotFetched answer;
  answer.error = raft_.hear({kNoBroker, fetch.cluster.cluster_id, fetch.cluster.of_moldau, {}});
  if (answer.error != ErrorCode::kNone) return reply(from, std::move(done), std::move(answer));
  answer.leader = leader();
  answer.error = check_epoch(fetch.leader_epoch);
  const auto& known = raft_.snapshots();
  const auto snapshot = std::ranges::find(known, fetch.id, &SnapshotInfo::id);
  if (answer.error == ErrorCode::kNone && snapshot == known.end())
    answer.error = ErrorCode::kSnapshotNotFound;
  if (answer.error == ErrorCode::kNone && (fetch.position < 0 || fetch.position >= snapshot->size))
    answer.error = ErrorCode::kPositionOutOfRange;
  if (answer.error != ErrorCode::kNone) return reply(from, std::move(done), std::move(answer));
  answer.size = snapshot->size;
  if (fetch.position > 0) return open_snapshot(from, fetch, std::move(answer), std::move(done));
  raft_.parts().log.check_snapshot(fetch.id, PageCache::kUse,
                                   lifetime_.guard([this, &from, fetch, answer = std::move(answer),
                                                    done = std::move(done)](const Status& intact) mutable {
                                     if (intact)
                                       return open_snapshot(from, fetch, std::move(answer), std::move(done));
                                     answer.error = ErrorCode::kSnapshotNotFound;
                                     reply(from, std::move(done), std::move(answer));
                                   }));
}

void MetadataLogServer::open_snapshot(io::Lane& from, const ports::SnapshotFetch& fetch,
                                      ports::SnapshotFetched answer, SnapshotDone done) {
  runtime_.metadata_pool().call(
      lane_,
      [&files = runtime_.files(), path = raft_.directory() + "/" + snapshot_name(fetch.id)] {
        return files.open(path, io::OpenMode::kRead);
      },
      [&from, fetch, answer = std::move(answer),
       done = std::move(done)](const io::IoResult<std::shared_ptr<io::File>>& opened) mutable {
        if (opened)
          answer.records = {*opened, fetch.position,
                            std::min<int64_t>(answer.size - fetch.position, std::max(fetch.max_bytes, 0))};
        else
          answer.error = ErrorCode::kSnapshotNotFound;  // a newer one has just replaced it
        reply(from, std::move(done), std::move(answer));
      });
}

}  // namespace moldau

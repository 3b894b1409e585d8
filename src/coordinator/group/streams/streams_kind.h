// StreamsKind: the requests, records and deadlines of one shard's streams groups (KIP-1071).
//
// Invariant
//   SK1  each member of a loaded group has a session deadline
//
// Owner: the GroupShard.
#pragma once
#include "coordinator/group/common/group_kind.h"
#include "coordinator/group/membership/member_timers.h"
#include "coordinator/group/streams/streams_heartbeat.h"
#include "coordinator/group/streams/topology_descriptions.h"

namespace moldau::streams {

class StreamsKind final : public GroupKind {
 public:
  StreamsKind(GroupMap& groups, const Options& options);

  std::vector<protocol::GroupRecordType> record_types() const override { return streams::record_types(); }
  Status replay(protocol::GroupRecordType /*type*/, Bytes key, std::optional<Bytes> value) override {
    return replay_record(groups_, key, value);
  }
  void on_image(const std::shared_ptr<const ClusterImage>& image, const ClusterDelta& delta) override {
    cluster_.update(image, delta);
  }
  void loaded(Moment now, Effects& out) override;
  std::optional<Instant> next_deadline() const override { return timers_.next(); }
  Effects expire(Moment now) override;

  // The request has passed check_heartbeat().
  Result<HeartbeatOutcome> heartbeat(const HeartbeatRequest& request, const GroupClient& client, Moment now);
  DescribedGroup describe(std::string_view group_id, bool with_description, Arena& arena);
  Status update_description(const DescriptionUpdate& update);

 private:
  enum class Timer : uint8_t { kSession, kRevocation, kInitialDelay };

  Result<const StreamsGroup*> find(std::string_view group_id) const;
  Result<HeartbeatOutcome> create_group(const HeartbeatRequest& request, const GroupClient& client,
                                        Moment now);
  Result<HeartbeatOutcome> join_or_stay(const StreamsGroup& group, const HeartbeatRequest& request,
                                        const GroupClient& client, Moment now);
  void set_timers(const StreamsGroup& group, const Member& member, Instant now);
  void end_initial_delay(StreamsDraft& draft, Moment now);
  void expire_member(StreamsDraft& draft, const MemberTimers<Timer>::Key& due, Instant now);

  GroupMap& groups_;
  StreamsCluster cluster_;
  MemberTimers<Timer> timers_;
  TopologyDescriptions descriptions_;
};

}  // namespace moldau::streams

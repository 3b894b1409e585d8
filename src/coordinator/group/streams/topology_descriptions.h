// TopologyDescriptions: the processor graphs that the streams groups of one shard have sent for display. They are kept in
// memory only, so the next coordinator requests them again.
//
// Owner: the StreamsKind.
#pragma once
#include "coordinator/group/streams/streams_responses.h"
#include "protocol/messages/streams_group_topology_description_update.h"

namespace moldau::streams {

using DescriptionUpdate = protocol::StreamsGroupTopologyDescriptionUpdateRequest;

class TopologyDescriptions {
 public:
  static constexpr size_t kMaxBytes = 1 << 20;  // of all groups together

  // Whether a member should send the description now. Requests that lead to no description become rarer.
  bool request(const std::string& group, Instant now);
  // Errors: INVALID_REQUEST, STREAMS_TOPOLOGY_DESCRIPTION_UPDATE_FAILED.
  Status store(const DescriptionUpdate& update);
  // Sets the description and its status.
  void attach(DescribedGroup& group, Arena& arena) const;
  void forget(std::string_view group);

 private:
  struct Entry {
    std::string update;  // encoded; empty: none yet
    Instant next_request{};
    Duration pause = std::chrono::seconds(30);
  };

  std::map<std::string, Entry, std::less<>> groups_;
  size_t bytes_ = 0;
};

}  // namespace moldau::streams

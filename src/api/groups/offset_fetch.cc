#include "api/groups/offset_fetch.h"

#include <tuple>

#include "api/access.h"
#include "api/groups/group_call.h"
#include "api/repeats.h"

namespace moldau::api {
namespace {

using protocol::OffsetFetchRequest;
using protocol::OffsetFetchResponse;
using Group = OffsetFetchRequest::OffsetFetchRequestGroup;
using AnsweredGroup = OffsetFetchResponse::OffsetFetchResponseGroup;

constexpr int16_t kFirstWithGroupError = 2;
constexpr int16_t kFirstWithGroups = 8;
constexpr int16_t kFirstWithTopicIds = 10;

// The one group of an old request, in today's form.
void make_group(OffsetFetchRequest& request) {
  Group& group = request.groups.emplace_back();
  group.group_id = request.group_id;
  if (!request.topics) return group.topics.reset();
  for (const auto& topic : *request.topics) {
    auto& t = group.topics->emplace_back();
    t.name = topic.name;
    t.partition_indexes = topic.partition_indexes;
  }
}

// A repeat costs a few bytes, and returns all offsets of a group or one offset's metadata again.
void drop_repeated_offsets(OffsetFetchRequest& request) {
  drop_excess_repeats<std::string_view>([&](const auto& drop) {
    std::erase_if(request.groups, [&](const Group& group) { return !group.topics && drop(group.group_id); });
  });
  using Key = std::tuple<int32_t, Uuid, std::string_view, std::string_view>;
  drop_excess_repeats<Key>([&](const auto& drop) {
    for (Group& group : request.groups) {
      if (!group.topics) continue;
      for (auto& topic : *group.topics) {
        std::erase_if(topic.partition_indexes, [&](int32_t index) {
          return drop(Key{index, topic.topic_id, topic.name, group.group_id});
        });
      }
    }
  });
}

// The parts of a request that do not go to the coordinator.
struct Refused {
  struct OfGroup {
    bool wants_all = false;  // so its result has to be filtered
    std::vector<OffsetFetchResponse::OffsetFetchResponseTopics> topics;
  };
  std::vector<OfGroup> of_groups;     // for each group that remains in the request
  std::vector<AnsweredGroup> groups;  // that are forbidden
};

// Finds the names for ids. Takes out forbidden groups, and topics that are forbidden or have an unknown id.
Refused take_refused(const ClusterImage& image, const Access& access, bool by_id,
                     ports::Kept<OffsetFetchRequest>& kept) {
  Refused refused;
  std::erase_if(kept.message.groups, [&](const Group& group) {
    if (access.allows(AclOperation::kDescribe, ResourceType::kGroup, group.group_id)) return false;
    AnsweredGroup& answered = refused.groups.emplace_back();
    answered.group_id = group.group_id;
    answered.error_code = static_cast<int16_t>(ErrorCode::kGroupAuthorizationFailed);
    return true;
  });
  if (!by_id && !access.has_authorizer()) return refused;
  for (Group& group : kept.message.groups) {
    Refused::OfGroup& answered = refused.of_groups.emplace_back();
    answered.wants_all = !group.topics;
    if (!group.topics) continue;
    std::vector<OffsetFetchRequest::OffsetFetchRequestTopics> known;
    for (auto& topic : *group.topics) {
      const TopicImage* found = by_id ? image.topic(topic.topic_id) : nullptr;
      if (found) topic.name = kept.arena.keep(found->name);
      const bool has_name = found || !by_id;
      if (has_name && access.allows(AclOperation::kDescribe, ResourceType::kTopic, topic.name)) {
        known.push_back(std::move(topic));
        continue;
      }
      auto& t = answered.topics.emplace_back();
      if (!by_id) t.name = topic.name;
      t.topic_id = topic.topic_id;
      for (const int32_t partition : topic.partition_indexes) {
        auto& p = t.partitions.emplace_back();
        p.partition_index = partition;
        p.committed_offset = -1;
        p.error_code = static_cast<int16_t>(has_name ? ErrorCode::kTopicAuthorizationFailed
                                                     : ErrorCode::kUnknownTopicId);
      }
    }
    group.topics = std::move(known);
  }
  return refused;
}

// Ids for names, where all of a group's topics were asked for; those that are gone are left out.
void fill_ids(const ClusterImage& image, AnsweredGroup& group) {
  std::erase_if(group.topics, [&](auto& topic) {
    if (!topic.topic_id.is_zero()) return false;
    const TopicImage* found = image.topic(topic.name);
    if (found) topic.topic_id = found->id;
    return !found;
  });
}

// Completes the coordinator's response.
void add_refused(const Services& services, const Call& call, const Refused& refused,
                 OffsetFetchResponse& response) {
  const Access access(services, call);
  for (size_t i = 0; i < std::min(response.groups.size(), refused.of_groups.size()); ++i) {
    AnsweredGroup& group = response.groups[i];
    const Refused::OfGroup& own = refused.of_groups[i];
    if (group.error_code != 0) continue;
    if (own.wants_all) {
      std::erase_if(group.topics, [&](const auto& topic) {
        return !access.allows_quietly(AclOperation::kDescribe, ResourceType::kTopic, topic.name);
      });
    }
    if (call.version() >= kFirstWithTopicIds) fill_ids(services.image(call.lane()), group);
    group.topics.insert(group.topics.end(), own.topics.begin(), own.topics.end());
  }
  response.groups.insert(response.groups.end(), refused.groups.begin(), refused.groups.end());
}

// What was asked for, each partition with the group's error: there is no other place for it in version 1.
void spread_error(const Group& asked, ErrorCode error, OffsetFetchResponse& response) {
  if (!asked.topics) return;
  for (const auto& topic : *asked.topics) {
    auto& t = response.topics.emplace_back();
    t.name = topic.name;
    for (const int32_t partition : topic.partition_indexes) {
      auto& p = t.partitions.emplace_back();
      p.partition_index = partition;
      p.committed_offset = -1;
      p.error_code = static_cast<int16_t>(error);
    }
  }
}

void reply_with_topics(Call& call, const Group& asked, const AnsweredGroup& group) {
  OffsetFetchResponse response;
  if (group.error_code != 0) {
    response.error_code = group.error_code;
    if (call.version() < kFirstWithGroupError)
      spread_error(asked, static_cast<ErrorCode>(group.error_code), response);
    return call.reply(response);
  }
  for (const auto& topic : group.topics) {
    auto& t = response.topics.emplace_back();
    t.name = topic.name;
    for (const auto& p : topic.partitions)
      t.partitions.push_back(
          {p.partition_index, p.committed_offset, p.committed_leader_epoch, p.metadata, p.error_code});
  }
  call.reply(response);
}

}  // namespace

void handle_offset_fetch(Services& services, Call call) {
  auto request = call.decode<OffsetFetchRequest>();
  if (!request) return;
  const bool one = call.version() < kFirstWithGroups;
  if (one) make_group(*request);
  drop_repeated_offsets(*request);
  ports::Kept<OffsetFetchRequest> kept{std::move(*request), call.take_frame(), {}};
  const Group asked = one ? kept.message.groups.front() : Group{};
  Refused refused = take_refused(services.image(call.lane()), Access(services, call),
                                 call.version() >= kFirstWithTopicIds, kept);
  const Buffer frame = kept.frame;
  ports::RequestContext context = call.context();
  services.broker->groups.submit(
      std::move(context), std::move(kept),
      [&services, call = std::move(call), one, asked, frame,
       refused = std::move(refused)](Result<ports::Kept<OffsetFetchResponse>> answer) mutable {
        OffsetFetchResponse response;
        if (answer) response = std::move(answer->message);
        add_refused(services, call, refused, response);
        if (!one) return call.reply(response);
        if (response.groups.empty())
          response.groups.emplace_back().error_code =
              static_cast<int16_t>(answer ? ErrorCode::kUnknownServerError : answer.error().code);
        reply_with_topics(call, asked, response.groups.front());
      });
}

}  // namespace moldau::api

#include "api/data/fetch_topics.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

namespace moldau::api {
namespace {

// The topic that a position means, or why there is none. A session remembers the names of its ids, as Kafka
// does: what is gone is then an unknown topic, and a new topic of the same name isn't the one that is meant.
Result<const TopicImage*> find_topic(const ClusterImage& image, FetchPosition& position, bool by_topic_id) {
  const FetchKey& key = *position.key;
  const bool named = !by_topic_id;
  const TopicImage* topic = named ? image.topic(key.topic.text()) : image.topic(key.topic_id);
  if (topic && topic->partition(PartitionId(key.partition))) {
    if (!named && position.known_as.empty()) position.known_as = topic->name;
    return topic;
  }
  if (topic || named) return fail(ErrorCode::kUnknownTopicOrPartition);
  if (position.known_as.empty()) return fail(ErrorCode::kUnknownTopicId);
  const TopicImage* successor = image.topic(position.known_as);
  const bool replaced = successor && successor->partition(PartitionId(key.partition));
  return fail(replaced ? ErrorCode::kInconsistentTopicId : ErrorCode::kUnknownTopicOrPartition);
}

// A follower needs ClusterAction, and a consumer Read on each topic.
class FetchAccess {
 public:
  FetchAccess(const Access& access, const ClusterImage& image, bool by_topic_id, bool is_follower)
      : access_(access),
        image_(image),
        by_topic_id_(by_topic_id),
        is_follower_(is_follower),
        allowed_(!is_follower || access.allows_on_cluster(AclOperation::kClusterAction)) {}

  // For the topics that are subscribed already. A consumer's denials are logged later, by allows().
  bool allows_all(const absl::btree_map<Uuid, FetchSession::Topic>& topics) const {
    if (is_follower_ || !access_.has_authorizer()) return allowed_;
    return std::ranges::all_of(topics, [&](const auto& entry) {
      const TopicImage* topic = image_.topic(entry.first);
      return topic && access_.allows_quietly(AclOperation::kRead, ResourceType::kTopic, topic->name);
    });
  }

  bool allows(const FetchPosition& position) {
    if (is_follower_ || !access_.has_authorizer()) return allowed_;
    std::string_view name = position.key->topic.text();
    if (by_topic_id_) {
      const TopicImage* topic = image_.topic(position.key->topic_id);
      name = topic ? topic->name : position.known_as;
      if (name.empty()) return true;  // UNKNOWN_TOPIC_ID
    }
    if (!last_ || (name.data() != last_->data() && name != *last_))
      allowed_ = access_.allows(AclOperation::kRead, ResourceType::kTopic, name);
    last_ = name;
    return allowed_;
  }

 private:
  const Access& access_;
  const ClusterImage& image_;
  const bool by_topic_id_, is_follower_;
  bool allowed_;
  std::optional<std::string_view> last_;  // the topic that allowed_ is for
};

// A topic never loses partitions or changes its name.
bool topics_exist(FetchSession& session, const ClusterImage& image) {
  if (std::exchange(session.checked_image, image.offset()) == image.offset()) return true;
  return std::ranges::all_of(session.topics(),
                             [&](const auto& entry) { return image.topic(entry.first) != nullptr; });
}

}  // namespace

void subscribe_positions(FetchSession& session, const ClusterImage& image, const Access& access,
                         bool is_follower) {
  FetchAccess may(access, image, session.by_topic_id, is_follower);
  if (!topics_exist(session, image) || !may.allows_all(session.topics())) session.unsubscribe_all();
  std::vector<std::pair<FetchPosition*, Uuid>> found;
  for (const auto& [turn, position] : session.unsubscribed()) {
    // A full fetch may reuse the positions of the connection's last one, but only a session remembers names.
    if (session.id == 0) position->known_as.clear();
    const Result<const TopicImage*> topic = may.allows(*position)
                                                ? find_topic(image, *position, session.by_topic_id)
                                                : fail(ErrorCode::kTopicAuthorizationFailed);
    if (topic)
      found.emplace_back(position, (*topic)->id);
    else
      position->refusal = topic.error().code;
  }
  for (const auto& [position, topic] : found) session.subscribe(*position, topic);
}

}  // namespace moldau::api

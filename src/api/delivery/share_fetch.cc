#include "api/delivery/share_fetch.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "api/access.h"
#include "api/delivery/acknowledgements.h"
#include "api/delivery/share_delivery.h"
#include "api/delivery/share_response.h"
#include "api/throttling.h"
#include "protocol/messages/share_acknowledge.h"
#include "protocol/messages/share_fetch.h"

namespace moldau::api {
namespace {

constexpr size_t kMaxShareMemberIdBytes = 36;
constexpr size_t kMaxUnknownSharePartitions = 1000;
constexpr int32_t kMaxShareFetchBytes = 1 << 30;  // leaves room in the response's 32-bit length
constexpr int32_t kMaxSessionLimitDelayMs = 5000;
constexpr int8_t kBatchOptimizedMode = 0, kRecordLimitMode = 1;

size_t max_share_session_partitions(const ClusterImage& image) {
  return static_cast<size_t>(image.partition_count()) + kMaxUnknownSharePartitions;
}

// Checks that partitions exist and that the client may read them. Consecutive partitions of a topic share one lookup.
class ReadablePartitions {
 public:
  ReadablePartitions(const Services& services, const Call& call)
      : image_(services.image(call.lane())), access_(services, call) {}

  ErrorCode check(const TopicPartition& id) {
    if (!topic_ || topic_->id != id.topic_id) {
      topic_ = image_.topic(id.topic_id);
      if (!topic_) return ErrorCode::kUnknownTopicId;
      allowed_ = access_.allows(AclOperation::kRead, ResourceType::kTopic, topic_->name);
    }
    if (!allowed_) return ErrorCode::kTopicAuthorizationFailed;
    const bool exists =
        id.partition.value >= 0 && std::cmp_less(id.partition.value, topic_->partitions.size());
    return exists ? ErrorCode::kNone : ErrorCode::kUnknownTopicOrPartition;
  }

 private:
  const ClusterImage& image_;
  Access access_;
  const TopicImage* topic_ = nullptr;
  bool allowed_ = false;
};

// One request until its response. Its acknowledgements are stored while its fetch runs. Owner: the connection's lane.
class DeliveryCall : public std::enable_shared_from_this<DeliveryCall> {
 public:
  template <class Request>
  DeliveryCall(Services& services, Call call, const Request& request)
      : services_(services),
        delivery_(*services.share_delivery),
        call_(std::move(call)),
        member_{std::string(*request.group_id), std::string(*request.member_id)},
        named_(acknowledgements_of(request)),
        highest_type_(request.is_renew_ack ? AcknowledgeType::kRenew : AcknowledgeType::kReject) {
    call_.take_frame();  // the wait may be long
  }

  void run(const protocol::ShareFetchRequest& request) {
    if (request.share_session_epoch == kCloseShareSession) return close_session();
    const auto session = update_session(request);
    if (!session) {
      if (session.error().code != ErrorCode::kShareSessionLimitReached)
        return call_.refuse_whole(session.error());
      return delivery_.refuse_after(from_ms(std::clamp(request.max_wait_ms, 0, kMaxSessionLimitDelayMs)),
                                    std::move(call_), session.error().code);
    }
    for (const auto& part : named_) results_.try_emplace(results_.end(), part.partition);
    acknowledge();
    if (!request.is_renew_ack) fetch(request, *session);
    finish_step();
  }

  void run(const protocol::ShareAcknowledgeRequest& request) {
    if (request.share_session_epoch == kCloseShareSession) return close_session();
    if (request.share_session_epoch == kOpenShareSession)
      return call_.refuse_whole({ErrorCode::kInvalidShareSessionEpoch});
    const auto session = delivery_.sessions().advance(member_, request.share_session_epoch, {});
    if (!session) return call_.refuse_whole(session.error());
    acknowledge();
    finish_step();
  }

 private:
  bool is_fetch() const { return call_.api().key == protocol::ShareFetchRequest::kApiKey; }
  bool has_acknowledgements() const {
    return std::ranges::any_of(named_, [](const auto& part) { return !part.batches.empty(); });
  }

  Result<ShareSessions::View> update_session(const protocol::ShareFetchRequest& request) {
    ShareSessions::Partitions added, forgotten;
    added.reserve(named_.size());
    for (const auto& part : named_) added.push_back(part.partition);
    if (request.share_session_epoch == kOpenShareSession) {
      if (has_acknowledgements())
        return invalid_request("The request that opens a share session cannot acknowledge records.");
      return delivery_.open_session(call_, member_, std::move(added));
    }
    for (const auto& topic : request.forgotten_topics_data)
      for (const int32_t index : topic.partitions) forgotten.push_back({topic.topic_id, PartitionId(index)});
    std::ranges::sort(forgotten);
    return delivery_.sessions().advance(
        member_, request.share_session_epoch,
        {added, forgotten, max_share_session_partitions(services_.image(call_.lane()))});
  }

  void close_session() {
    const Status closed = delivery_.sessions().close(member_);
    if (!closed) return call_.refuse_whole(closed.error());
    closed_ = true;
    acknowledge();
    finish_step();
  }

  void acknowledge() {
    if (is_fetch() && !has_acknowledgements()) return;
    ReadablePartitions readable(services_, call_);
    std::vector<Status*> awaited;
    std::vector<ports::ShareAcknowledgements> valid;
    for (auto& part : named_) {
      Status& status = results_[part.partition].acknowledged;
      const ErrorCode refusal = readable.check(part.partition);
      if (refusal != ErrorCode::kUnknownTopicId)
        status = validate_acknowledgements(part.batches, highest_type_);
      if (status && refusal != ErrorCode::kNone) status = fail(refusal);
      if (!status || part.batches.empty()) continue;
      awaited.push_back(&status);
      valid.push_back(std::move(part));
    }
    named_.clear();
    if (valid.empty()) return;
    ++open_steps_;
    delivery_.shares().acknowledge(
        call_.lane(), member_, std::move(valid),
        [self = shared_from_this(), awaited = std::move(awaited)](std::vector<Status> stored) {
          ASSERT(stored.size() == awaited.size(), "each acknowledged partition has a result");
          for (size_t i = 0; i < stored.size(); ++i) *awaited[i] = std::move(stored[i]);
          self->finish_step();
        });
  }

  ports::ShareFetch fetch_limits(const protocol::ShareFetchRequest& request) const {
    int32_t max_bytes = std::min({request.max_bytes, services_.fetch_limits.max_bytes, kMaxShareFetchBytes});
    if (call_.quotas()) max_bytes = std::min(max_bytes, std::max(max_fetch_bytes(call_), 1));
    return {.member = member_,
            .max_records = request.max_records,
            .batch_size = request.batch_size > 0 ? request.batch_size : request.max_records,
            .record_limit = request.share_acquire_mode == kRecordLimitMode,
            .max_bytes = max_bytes,
            .min_bytes = std::min(request.min_bytes, max_bytes),
            .max_wait = from_ms(std::max(request.max_wait_ms, 0)),
            .client_gone = call_.client().gone,
            .files = services_.fetch_limits.files};
  }

  void fetch(const protocol::ShareFetchRequest& request, const ShareSessions::View& session) {
    ports::ShareFetch wanted = fetch_limits(request);
    ReadablePartitions readable(services_, call_);
    const std::span<const TopicPartition> all(*session.partitions);
    wanted.partitions.reserve(all.size());
    for (const auto half : {all.subspan(session.first), all.first(session.first)}) {
      for (const TopicPartition& id : half) {
        if (const ErrorCode refusal = readable.check(id); refusal == ErrorCode::kNone)
          wanted.partitions.push_back(id);
        else
          results_[id].fetched.status = fail(refusal);
      }
    }
    if (wanted.partitions.empty() || wanted.max_records <= 0 || wanted.max_bytes <= 0) return;
    // Otherwise members would add to the debt without end, and starve the consumers that share their quota.
    if (call_.quotas() && charge_share_fetch(call_, 0)) return;
    if (wanted.partitions.size() > 1) preferred_ = wanted.partitions.front();
    ++open_steps_;
    delivery_.shares().fetch(call_.lane(), std::move(wanted),
                             [self = shared_from_this()](std::vector<ports::ShareFetched> fetched) {
                               for (ports::ShareFetched& each : fetched) {
                                 SharePartitionResult& result = self->results_[each.partition];
                                 result.fetched = std::move(each);
                               }
                               self->rotate();
                               self->finish_step();
                             });
  }

  void rotate() {
    if (!preferred_) return;
    for (const auto& [id, result] : results_)
      if (result.fetched.was_passed_over)
        return delivery_.sessions().rotate_past(member_, {id.topic_id, PartitionId(id.partition.value - 1)});
    const auto has_records = [](const auto& entry) { return !entry.second.fetched.acquired.empty(); };
    auto served = std::find_if(results_.lower_bound(*preferred_), results_.end(), has_records);
    if (served == results_.end()) served = std::ranges::find_if(results_, has_records);
    if (served != results_.end()) delivery_.sessions().rotate_past(member_, served->first);
  }

  void finish_step() {
    if (--open_steps_ > 0) return;
    // Not earlier: the member still holds the records of an acknowledgement that has failed.
    if (closed_) delivery_.shares().release(call_.lane(), member_);
    const int32_t lock_duration_ms = delivery_.shares().lock_duration_ms(call_.lane(), member_.group);
    if (is_fetch())
      reply_to_share_fetch(services_, call_, std::move(results_), lock_duration_ms);
    else
      reply_to_share_acknowledge(services_, call_, results_, lock_duration_ms);
  }

  Services& services_;
  ShareDelivery& delivery_;
  Call call_;
  const ports::ShareMember member_;
  std::vector<ports::ShareAcknowledgements> named_;
  const AcknowledgeType highest_type_;
  bool closed_ = false;
  std::optional<TopicPartition> preferred_;  // the first of several fetched partitions
  SharePartitionResults results_;
  int open_steps_ = 1;  // run(), and each call of the port
};

template <class Request>
Status check_delivery_request(const Services& services, const Call& call, const Request& request) {
  const ClusterImage& image = services.image(call.lane());
  if (!services.share_delivery || image.feature_level(kShareFeature) < 1)
    return fail(ErrorCode::kUnsupportedVersion,
                "Share groups need share.version 1 or higher. Run `moldau features upgrade`.");
  if (!request.group_id) return invalid_request("The group id is null.");
  if (!Access(services, call).allows(AclOperation::kRead, ResourceType::kGroup, *request.group_id))
    return fail(ErrorCode::kGroupAuthorizationFailed);
  if (!request.member_id || request.member_id->empty() || request.member_id->size() > kMaxShareMemberIdBytes)
    return invalid_request("The member id must have 1 to 36 bytes.");
  size_t partitions = 0;
  for (const auto& topic : request.topics) partitions += topic.partitions.size();
  if (partitions > max_share_session_partitions(image))
    return invalid_request("The request names more partitions than the cluster has.");
  return {};
}

Status check_share_fetch(const Services& services, const Call& call,
                         const protocol::ShareFetchRequest& request) {
  TRY(check_delivery_request(services, call, request));
  if (request.share_acquire_mode != kBatchOptimizedMode && request.share_acquire_mode != kRecordLimitMode)
    return invalid_request("ShareAcquireMode must be 0 or 1.");
  if (request.is_renew_ack && (request.max_bytes != 0 || request.min_bytes != 0 || request.max_records != 0 ||
                               request.max_wait_ms != 0))
    return invalid_request("With IsRenewAck, MaxBytes, MinBytes, MaxRecords and MaxWaitMs must be 0.");
  return {};
}

}  // namespace

void handle_share_fetch(Services& services, Call call) {
  const auto request = call.decode<protocol::ShareFetchRequest>();
  if (!request) return;
  if (const Status valid = check_share_fetch(services, call, *request); !valid)
    return call.refuse_whole(valid.error());
  std::make_shared<DeliveryCall>(services, std::move(call), *request)->run(*request);
}

void handle_share_acknowledge(Services& services, Call call) {
  const auto request = call.decode<protocol::ShareAcknowledgeRequest>();
  if (!request) return;
  if (const Status valid = check_delivery_request(services, call, *request); !valid)
    return call.refuse_whole(valid.error());
  std::make_shared<DeliveryCall>(services, std::move(call), *request)->run(*request);
}

}  // namespace moldau::api

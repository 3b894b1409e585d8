#include "api/data/init_producer_id.h"

#include "api/access.h"
#include "api/services.h"
#include "api/transactions/transactions.h"
#include "protocol/messages/init_producer_id.h"

namespace moldau::api {
namespace {

using protocol::InitProducerIdRequest;
using protocol::InitProducerIdResponse;

constexpr int16_t kFirstInitWithProducerFenced = 4;

ErrorCode authorize(const Access& access, const InitProducerIdRequest& request) {
  using enum AclOperation;
  if (const auto& id = request.transactional_id) {
    const bool allowed =
        access.allows(kWrite, ResourceType::kTransactionalId, *id) &&
        (!request.enable2_pc || access.allows(kTwoPhaseCommit, ResourceType::kTransactionalId, *id));
    return allowed ? ErrorCode::kNone : ErrorCode::kTransactionalIdAuthorizationFailed;
  }
  // Write on any topic replaces IdempotentWrite (KIP-679). The last check is for the audit log.
  const bool allowed = access.allows_on_cluster_quietly(kIdempotentWrite) ||
                       access.allows_on_any_topic(kWrite) || access.allows_on_cluster(kIdempotentWrite);
  return allowed ? ErrorCode::kNone : ErrorCode::kClusterAuthorizationFailed;
}

// Id and epoch are given both or not at all.
ErrorCode check(const InitProducerIdRequest& request) {
  if ((request.producer_id == -1) != (request.producer_epoch == -1)) return ErrorCode::kInvalidRequest;
  if (!request.transactional_id) return ErrorCode::kNone;
  if (request.transactional_id->empty()) return ErrorCode::kInvalidRequest;
  // As Kafka without transaction.two.phase.commit.enable.
  if (request.enable2_pc) return ErrorCode::kTransactionalIdAuthorizationFailed;
  return request.keep_prepared_txn ? ErrorCode::kUnsupportedVersion : ErrorCode::kNone;
}

void init_transactional(Services& services, Call call, const InitProducerIdRequest& request) {
  InitProducer init{std::string(*request.transactional_id), request.transaction_timeout_ms};
  if (request.producer_id != -1)
    init.expected =
        ProducerIdAndEpoch{ProducerId(request.producer_id), ProducerEpoch(request.producer_epoch)};
  call.take_frame();
  io::Lane& lane = call.lane();
  services.broker->transactions.init_producer(
      lane, std::move(init), [call = std::move(call)](const Result<ProducerIdAndEpoch>& producer) mutable {
        if (!producer)
          return call.refuse_whole(
              {fenced_as_known(producer.error().code, call.version() >= kFirstInitWithProducerFenced)});
        call.reply(InitProducerIdResponse{.producer_id = producer->id.value,
                                          .producer_epoch = producer->epoch.value});
      });
}

void answer(Call& call, const Result<ProducerId>& id) {
  if (!id) return call.refuse_whole(id.error());
  InitProducerIdResponse response;
  response.producer_id = id->value;
  response.producer_epoch = 0;
  call.reply(response);
}

}  // namespace

void handle_init_producer_id(Services& services, Call call) {
  const auto request = call.decode<InitProducerIdRequest>();
  if (!request) return;
  if (const ErrorCode error = authorize(Access(services, call), *request); error != ErrorCode::kNone)
    return answer(call, fail(error));
  if (const ErrorCode error = check(*request); error != ErrorCode::kNone) return answer(call, fail(error));
  if (request->transactional_id) return init_transactional(services, std::move(call), *request);
  call.take_frame();
  io::Lane& lane = call.lane();
  services.broker->producer_ids.next(
      lane, [call = std::move(call)](Result<ProducerId> id) mutable { answer(call, id); });
}

}  // namespace moldau::api

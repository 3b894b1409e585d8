// TransactionCoordinator: DescribeTransactions and ListTransactions (KIP-664, KIP-994, KIP-1152).
#include <re2/re2.h>

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include "base/java_regex.h"
#include "coordinator/common/regex_cost.h"
#include "coordinator/transaction/driver/transaction_coordinator.h"
#include "coordinator/transaction/owner_search.h"
#include "ports/self_contained.h"

namespace moldau {
namespace {

using protocol::DescribeTransactionsRequest;
using protocol::DescribeTransactionsResponse;
using protocol::ListTransactionsRequest;
using protocol::ListTransactionsResponse;

using DescribedTransaction = DescribeTransactionsResponse::TransactionState;

constexpr size_t kMaxPatternBytes = 4096;
constexpr int64_t kMaxPatternMemory = 1 << 20;

// The result points into the shard.
DescribedTransaction describe_one(const TransactionMetadata* metadata) {
  DescribedTransaction out;
  if (!metadata) {
    out.error_code = static_cast<int16_t>(ErrorCode::kTransactionalIdNotFound);
    return out;
  }
  out.transaction_state = name_of(metadata->state);
  out.transaction_timeout_ms = metadata->timeout_ms;
  out.transaction_start_time_ms = metadata->started_ms;
  out.producer_id = metadata->producer.id.value;
  out.producer_epoch = metadata->producer.epoch.value;
  for (const NamedPartition& partition : metadata->partitions) {
    if (out.topics.empty() || out.topics.back().topic != partition.topic)
      out.topics.emplace_back().topic = partition.topic;
    out.topics.back().partitions.push_back(partition.index);
  }
  return out;
}

// Lanes share it.
class ListFilter {
 public:
  explicit ListFilter(ports::Kept<ListTransactionsRequest> request) : request_(std::move(request)) {
    const ListTransactionsRequest& message = request_.message;
    states_.insert(message.state_filters.begin(), message.state_filters.end());
    producer_ids_.insert(message.producer_id_filters.begin(), message.producer_id_filters.end());
    const std::string_view pattern = message.transactional_id_pattern.value_or("");
    if (pattern.empty()) return;
    valid_ = pattern.size() <= kMaxPatternBytes && is_cheap_to_compile(pattern);
    if (!valid_) return;
    re2::RE2::Options options;
    options.set_log_errors(false);
    options.set_max_mem(kMaxPatternMemory);
    pattern_ = std::make_unique<re2::RE2>(to_re2_syntax(pattern), options);
    valid_ = pattern_->ok();
  }

  bool valid() const { return valid_; }
  const ListTransactionsRequest& request() const { return request_.message; }

  std::vector<std::string_view> unknown_states() const {
    std::vector<std::string_view> out;
    for (const std::string_view name : states_)
      if (!is_transaction_state_name(name)) out.push_back(name);
    return out;
  }

  bool matches(const std::string& id, const TransactionMetadata& metadata, WallMs now_ms) const {
    const int64_t min_duration_ms = request_.message.duration_filter;
    return (producer_ids_.empty() || producer_ids_.contains(metadata.producer.id.value)) &&
           (states_.empty() || states_.contains(name_of(metadata.state))) &&
           (min_duration_ms < 0 || ms_between(metadata.started_ms, now_ms) > min_duration_ms) &&
           (!pattern_ || re2::RE2::FullMatch(id, *pattern_));
  }

 private:
  ports::Kept<ListTransactionsRequest> request_;
  std::set<std::string_view> states_;
  std::set<int64_t> producer_ids_;
  std::unique_ptr<re2::RE2> pattern_;
  bool valid_ = true;
};

}  // namespace

void TransactionCoordinator::describe(io::Lane& from, ports::Kept<DescribeTransactionsRequest> request,
                                      ports::Answer<DescribeTransactionsResponse> done) {
  using Described = ports::Kept<DescribeTransactionsResponse>;
  const auto kept = std::make_shared<const ports::Kept<DescribeTransactionsRequest>>(std::move(request));
  shards_.run_for_keys<Described>(
      from, kept->message.transactional_ids,
      [kept](HostedTransactions& hosted, ShardOperation& /*operation*/,
             std::span<const size_t> indexes) -> Result<Described> {
        DescribeTransactionsResponse part;
        for (const size_t i : indexes)
          part.transaction_states.push_back(
              describe_one(hosted.shard().find(kept->message.transactional_ids[i])));
        return ports::self_contained(std::move(part));
      },
      [kept, done = std::move(done)](auto parts) mutable {
        const auto& ids = kept->message.transactional_ids;
        DescribeTransactionsResponse response;
        response.transaction_states.resize(ids.size());
        for (auto& [indexes, part] : parts) {
          for (size_t i = 0; i < indexes.size(); ++i) {
            DescribedTransaction& state = response.transaction_states[indexes[i]];
            if (ids[indexes[i]].empty())
              state.error_code = static_cast<int16_t>(ErrorCode::kInvalidRequest);
            else if (part)
              state = std::move(part->message.transaction_states[i]);
            else
              state.error_code = static_cast<int16_t>(part.error().code);
            state.transactional_id = ids[indexes[i]];
          }
        }
        done(ports::self_contained(std::move(response)));
      });
}

void TransactionCoordinator::list(io::Lane& from, ports::Kept<ListTransactionsRequest> request,
                                  ports::Answer<ListTransactionsResponse> done) {
  using Listed = ports::Kept<ListTransactionsResponse>;
  const auto filter = std::make_shared<const ListFilter>(std::move(request));
  if (!filter->valid()) return done(fail(ErrorCode::kInvalidRegularExpression));
  shards_.run_at_each<Listed>(
      from, shards_.led_places(from),
      [filter](HostedTransactions& hosted, ShardOperation& operation, size_t /*index*/) -> Result<Listed> {
        ListTransactionsResponse part;
        if (!filter->request().idle_transactions.empty())
          part.coordinators.push_back({hosted.identity().partition.value, hosted.identity().epoch.value,
                                       owned_transactions(hosted.shard(), filter->request())});
        const WallMs now_ms = operation.now().wall_ms;
        for (const auto& [id, metadata] : hosted.shard().ids()) {
          if (filter->matches(id, metadata, now_ms))
            part.transaction_states.push_back({id, metadata.producer.id.value, name_of(metadata.state)});
        }
        return ports::self_contained(std::move(part));
      },
      [filter, done = std::move(done)](const std::vector<Result<Listed>>& parts) mutable {
        ListTransactionsResponse response;
        response.unknown_state_filters = filter->unknown_states();
        auto& all = response.transaction_states;
        for (const Result<Listed>& part : parts) {
          if (part) {
            std::ranges::copy(part->message.transaction_states, std::back_inserter(all));
            std::ranges::copy(part->message.coordinators, std::back_inserter(response.coordinators));
          } else if (part.error().code != ErrorCode::kNotCoordinator) {  // the next coordinator lists its ids
            return done(fail(part.error().code));
          }
        }
        done(ports::self_contained(std::move(response)));
      });
}

}  // namespace moldau

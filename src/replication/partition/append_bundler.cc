#include "replication/partition/append_bundler.h"

#include <algorithm>
#include <span>
#include <utility>

#include "log/state/tail_cache.h"
#include "replication/partition/partitions.h"

namespace moldau {
namespace {

bool is_small(const ports::AppendRequest& request) {
  return request.parts.size() == 1 && request.parts.front().size <= AppendBundler::kMaxBatchBytes &&
         !request.transactional_id;
}

// The first appends that go to one partition and fit one write. Small ones must fit the tail cache too.
std::span<BundledAppend> first_run(std::span<BundledAppend> appends) {
  constexpr size_t kCacheable = TailCache::kMaxAppend;
  const size_t limit =
      appends.front().call.batches.size() <= kCacheable / 4 ? kCacheable : PartitionAppender::kMaxWriteBytes;
  size_t count = 0;
  size_t bytes = 0;
  for (const BundledAppend& append : appends) {
    bytes += append.call.batches.size();
    if (append.partition != appends.front().partition || bytes > limit) break;
    ++count;
  }
  return appends.first(count);
}

void append_all(PartitionLane& lane, std::span<BundledAppend> appends) {
  ASSERT(lane.lane().inside());
  while (!appends.empty()) {
    const std::span<BundledAppend> run = first_run(appends);
    appends = appends.subspan(run.size());
    const auto partition = lane.find(run.front().partition);
    if (partition && run.size() > 1 && partition->appender().append_together(run)) continue;
    for (BundledAppend& append : run) {
      append.outcome = partition ? partition->appender().append(append.call, append)
                                 : ports::AppendOutcome{.error = lane.error_of_missing(append.partition)};
    }
  }
}

// Runs on the partitions' lane. The bundle goes back with the outcomes, so that it is freed where it was allocated.
void append_and_return(PartitionLane& lane, std::vector<BundledAppend> bundle) {
  append_all(lane, bundle);
  if (std::ranges::none_of(bundle, [](const BundledAppend& append) { return append.outcome.has_value(); }))
    return;
  io::Lane& from = *bundle.front().from;
  from.run([bundle = std::move(bundle)]() mutable {
    for (BundledAppend& append : bundle)
      if (append.outcome) BundledAppend::complete(std::move(append.done), std::move(*append.outcome));
  });
}

}  // namespace

void AppendBundler::append(ports::AppendRequest request, ports::AppendDone done) {
  ASSERT(lane_.inside());
  if (!busy_ && !is_small(request))
    return partitions_.scatter_append(lane_, std::move(request), std::move(done));
  waiting_.push_back({std::move(request), std::move(done)});
  if (!std::exchange(busy_, true)) send_soon();
}

void AppendBundler::send_soon() {
  lane_.post([self = shared_from_this()] { self->send_waiting(); });
}

void AppendBundler::send_waiting() {
  // A response can make its connection handle more requests. Those wait for the next call.
  sending_.swap(waiting_);
  for (std::span<Waiting> rest = sending_; !rest.empty();) {
    const auto large = std::ranges::find_if_not(rest, is_small, &Waiting::request);
    send_bundles({rest.begin(), large});
    if (large == rest.end()) break;
    partitions_.scatter_append(lane_, std::move(large->request), std::move(large->done));
    rest = {large + 1, rest.end()};
  }
  sending_.clear();
  if (sending_.capacity() > kMaxKeptEntries) sending_.shrink_to_fit();
  busy_ = !waiting_.empty();
  if (busy_) send_soon();
}

void AppendBundler::send_bundles(std::span<Waiting> appends) {
  shares_.resize(partitions_.lanes());
  const auto lane_of = [this](const Waiting& append) {
    return partitions_.lane_of(append.request.parts.front().partition);
  };
  used_lanes_.clear();
  for (const Waiting& append : appends)
    if (const size_t lane = lane_of(append); shares_[lane].size++ == 0) used_lanes_.push_back(lane);
  for (Waiting& append : appends) {
    Share& share = shares_[lane_of(append)];
    share.bundle.reserve(share.size);
    share.bundle.emplace_back(lane_, std::move(append.request), std::move(append.done));
  }
  for (const size_t i : used_lanes_) {
    shares_[i].size = 0;
    PartitionLane& lane = partitions_.lane(i);
    lane.lane().run([&lane, bundle = std::exchange(shares_[i].bundle, {})]() mutable {
      append_and_return(lane, std::move(bundle));
    });
  }
}

}  // namespace moldau

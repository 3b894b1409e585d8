// For tests: a fetch subscription that owns its cursors.
#pragma once
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "ports/partitions.h"

namespace moldau::test {

class TestFetcher : public std::enable_shared_from_this<TestFetcher> {
 public:
  TestFetcher(ports::PartitionsPort& partitions, io::Lane& lane)
      : subscription_(partitions.subscribe(lane)) {}

  void put(const ports::FetchPart& part) {
    ports::FetchCursor& cursor = cursors_[part.partition];
    if (cursor.turn == 0) cursor.turn = ++turns_;
    cursor.part = part;
    subscription_->put(cursor);
  }
  void forget(const TopicPartition& id) {
    const auto at = cursors_.find(id);
    if (at == cursors_.end()) return;
    subscription_->remove(at->second);
    cursors_.erase(at);
  }
  // Puts the request's parts first.
  void fetch(ports::FetchRequest request, ports::FetchSubscription::Done done) {
    for (const ports::FetchPart& part : request.parts) put(part);
    subscription_->fetch(std::move(request),
                         [self = shared_from_this(), done = std::move(done)](
                             std::vector<ports::Fetched> fetched) mutable { done(std::move(fetched)); });
  }

 private:
  std::unique_ptr<ports::FetchSubscription> subscription_;
  std::map<TopicPartition, ports::FetchCursor> cursors_;
  uint64_t turns_ = 0;
};

}  // namespace moldau::test

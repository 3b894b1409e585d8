// RegexResolver: finds the topics whose whole names match the members' regular expressions (RE2 syntax).
//
// It works in slices of bounded cost, and the expressions take turns. So neither many topics nor a costly expression holds up the
// lane or another group.
#pragma once
#include <deque>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "base/result.h"
#include "coordinator/group/consumer/cluster_view.h"
#include "coordinator/group/consumer/group_draft.h"
#include "metadata/topic_access.h"

namespace moldau::consumer {

// Error: INVALID_REGULAR_EXPRESSION, also if the expression is too large.
Status check_regex(std::string_view regex);

class RegexResolver {
 public:
  struct Search {
    std::string group;
    std::string regex;
    ResolvedRegex result;
    std::string next_topic;
    std::shared_ptr<const TopicAccess> access;  // null: all topics
  };

  // Starts a search if the group has no result for the expression, or an outdated one. As in Kafka, the search finds only topics
  // that the member whose heartbeat starts it may describe.
  void refresh(const ConsumerGroup& group, const std::string& regex,
               const std::shared_ptr<const TopicAccess>& access, const ClusterView& cluster, WallMs now);
  // The search whose turn it is; null if there is none.
  const Search* next() const { return searches_.empty() ? nullptr : &searches_.front(); }
  void drop_next();
  // Runs one slice of next(). Returns the search if that completed it.
  std::optional<Search> run_next(const ClusterImage& image);

 private:
  std::deque<Search> searches_;
  std::set<std::pair<std::string, std::string>> started_;  // group and expression of each search
};

// Stores the result, and increases the group epoch if the assignment has to change.
void store_matches(GroupDraft& draft, ClusterView& cluster, const std::string& regex, ResolvedRegex result);

}  // namespace moldau::consumer

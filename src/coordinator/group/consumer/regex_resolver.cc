#include "coordinator/group/consumer/regex_resolver.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include <utility>

#include "base/java_regex.h"
#include "coordinator/common/regex_cost.h"
#include "metadata/cluster_image.h"

namespace moldau::consumer {
namespace {

// At worst, matching takes one step for each pair of a character and an instruction of the compiled expression.
constexpr int kMaxRegexInstructions = 20'000;
constexpr int64_t kStepsPerSlice = 500'000;
constexpr int64_t kMaxRegexBytes = 1 << 20;
// However many topics are created, an expression is searched for at most this often.
constexpr int64_t kMinRefreshIntervalMs = 1000;

Result<std::unique_ptr<RE2>> compile_regex(std::string_view regex) {
  RE2::Options options;
  options.set_log_errors(false);
  options.set_never_capture(true);
  options.set_max_mem(kMaxRegexBytes);
  constexpr size_t kMaxQuoted = 1000;  // the message must fit into a protocol string
  std::string reason = "pattern too large";
  if (is_cheap_to_compile(regex)) {
    auto compiled = std::make_unique<RE2>(to_re2_syntax(regex), options);
    if (compiled->ok() && compiled->ProgramSize() <= kMaxRegexInstructions) return compiled;
    if (!compiled->ok()) reason = compiled->error().substr(0, kMaxQuoted);
  }
  return fail(ErrorCode::kInvalidRegularExpression,
              fmt::format("SubscribedTopicRegex `{}` is not a valid regular expression: {}.",
                          regex.substr(0, kMaxQuoted), reason));
}

bool is_outdated(const ResolvedRegex& result, const ClusterView& cluster, WallMs now) {
  const int64_t age_ms = ms_between(result.timestamp, now);
  if (age_ms >= 0 && age_ms < kMinRefreshIntervalMs) return false;
  return result.version < cluster.last_topic_creation() ||
         age_ms > cluster.options().regex_refresh_interval_ms;
}

}  // namespace

Status check_regex(std::string_view regex) {
  TRY(compile_regex(regex));
  return {};
}

void RegexResolver::refresh(const ConsumerGroup& group, const std::string& regex,
                            const std::shared_ptr<const TopicAccess>& access, const ClusterView& cluster,
                            WallMs now) {
  const ResolvedRegex* known = group.resolved(regex);
  if (known && !is_outdated(*known, cluster, now)) return;
  if (started_.emplace(group.id(), regex).second)
    searches_.push_back({group.id(), regex, {{}, cluster.image().offset().value, now}, {}, access});
}

void RegexResolver::drop_next() {
  started_.erase({searches_.front().group, searches_.front().regex});
  searches_.pop_front();
}

std::optional<RegexResolver::Search> RegexResolver::run_next(const ClusterImage& image) {
  Search search = std::move(searches_.front());
  searches_.pop_front();
  bool complete = true;
  // Each slice compiles the expression again, so a waiting search holds no automaton. An expression that Kafka accepted may be
  // too large here; it matches nothing.
  if (const auto compiled = compile_regex(search.regex)) {
    int64_t steps = 0;
    image.topic_ids().for_each_from(
        std::string(search.next_topic), [&](const std::string& name, const Uuid& /*id*/) {
          if (steps >= kStepsPerSlice) {
            search.next_topic = name;
            complete = false;
            return false;
          }
          steps += (std::ssize(name) + 1) * (*compiled)->ProgramSize();
          if (RE2::FullMatch(name, **compiled) &&
              (!search.access || TopicAccess::allows(search.access->describe, name)))
            search.result.topics.push_back(name);
          return true;
        });
  }
  if (!complete) {
    searches_.push_back(std::move(search));
    return std::nullopt;
  }
  started_.erase({search.group, search.regex});
  return search;
}

void store_matches(GroupDraft& draft, ClusterView& cluster, const std::string& regex, ResolvedRegex result) {
  const ConsumerGroup& group = draft.group();
  const ResolvedRegex* before = group.resolved(regex);
  bool changed = before ? before->topics != result.topics : !result.topics.empty();
  // A member that changed to this expression may still have the partitions of its previous one as its target.
  if (!before) {
    group.members().for_each([&](const std::string& id, const Member& member) {
      changed = changed || (member.metadata->regex == regex && !group.target(id).empty());
    });
  }
  draft.set_resolved(regex, std::move(result));
  const int64_t hash = cluster.metadata_hash(group);
  if (changed || hash != group.metadata_hash())
    draft.increase_epoch(hash, {"the topics that match a regular expression changed"});
}

}  // namespace moldau::consumer

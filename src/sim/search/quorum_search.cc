#include "sim/search/quorum_search.h"

#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <unordered_set>

#include "replication/defence.h"
#include "sim/search/outage_check.h"
#include "sim/search/search_state.h"

namespace moldau::sim {
namespace {

using namespace std::chrono_literals;

// Time stands still, except within the steps that need it to pass.
constexpr Instant kNow{1h};

class AppliedBrokers final : public BrokerView {
 public:
  explicit AppliedBrokers(const SearchController& controller) : controller_(controller) {}
  std::optional<BrokerStanding> standing(BrokerId id) const override {
    return controller_.standing(metadata, id);
  }

  SearchController::Id metadata = 0;  // of the broker that takes the step

 private:
  const SearchController& controller_;
};

class Search {
 public:
  explicit Search(const SearchBounds& bounds)
      : bounds_(bounds), controller_(bounds.replicas, bounds.k, static_cast<int8_t>(bounds.first_slack)) {}

  SearchResult run() && {
    SearchState first;
    first.brokers.resize(static_cast<size_t>(bounds_.replicas));
    if (bounds_.bad_replica) prepare(first);
    first_change_ = controller_.partition(first.controller).partition_epoch.value;
    for (int32_t id = 1; id <= bounds_.replicas; ++id) apply_metadata(first, BrokerId(id));
    steps_.push_back({0, "", kNoBroker});
    open_.push_back(std::move(first));
    for (; !open_.empty() && result_.violation.empty(); open_.pop_front(), ++current_) {
      for (int32_t id = 1; id <= bounds_.replicas; ++id) expand(open_.front(), BrokerId(id));
      step("elect", kNoBroker, [&](SearchState& s) { elect(s); });
    }
    result_.states = std::ssize(steps_);
    result_.decisive_elections = outages_.decisive_elections();
    return std::move(result_);
  }

 private:
  struct Step {
    size_t from;
    const char* name;
    BrokerId broker;
  };

  static SearchBroker& of(SearchState& state, BrokerId id) {
    return state.brokers[static_cast<size_t>(id.value - 1)];
  }
  static Offset end_of(const SearchBroker& broker) { return Offset(std::ssize(broker.log)); }

  // Broker 1 leads. Its followers know what is committed only if they fetch again.
  void prepare(SearchState& state) {
    for (size_t i = 0; i < state.brokers.size(); ++i)
      state.brokers[i].log.assign(static_cast<size_t>(bounds_.first_records.at(i)), '0');
    state.committed = state.brokers[1].log;
    state.brokers[0].high_watermark = state.committed.size();
    for (int i = 0; i < bounds_.first_fenced; ++i)
      state.controller = controller_.fence(state.controller, BrokerId(bounds_.replicas - i));
  }

  void elect(SearchState& state) {
    if (controller_.partition(state.controller).has_leader()) return;
    state.controller = controller_.elect(state.controller);
    const BrokerId leader = controller_.partition(state.controller).leader;
    if (leader == kNoBroker || !state.has_bad_broker()) return;
    const bool is_complete = of(state, leader).log.starts_with(state.committed);
    // A broker that crashes right after its report is like one that crashes right after its election.
    if (of(state, leader).crashed) return;
    state.rescued = state.rescued || (state.holders_absent && is_complete);
    state.holders_absent = !is_complete;
    for (int32_t id = 1; id <= bounds_.replicas && !is_complete; ++id) {
      const SearchBroker& b = of(state, BrokerId(id));
      if (!b.bad && b.log.starts_with(state.committed) &&
          !controller_.standing(state.controller, BrokerId(id)).fenced)
        broken_ = "best present log: the leader lacks a committed record";
    }
  }

  void expand(SearchState& state, BrokerId id) {
    const SearchBroker& b = of(state, id);
    expand_controller(state, id);
    if (b.crashed) return;
    const PartitionRegistration& newest = controller_.partition(state.controller);
    if (b.leader_epoch != newest.leader_epoch ||
        (b.leader && b.metadata != controller_.metadata_of(state.controller)))
      step("apply metadata", id, [&](SearchState& s) { apply_metadata(s, id); });
    if (b.leader) expand_leader(state, id);
    if (!b.leader && b.metadata) expand_follower(state, id, controller_.partition(*b.metadata).leader);
    for (size_t kept = 0; state.crashes < bounds_.crashes && kept <= b.log.size(); ++kept)
      step("crash", id, [&](SearchState& s) { crash(s, id, kept); });
    if (!bounds_.bad_replica || state.has_bad_broker()) return;
    for (size_t kept = 0; kept <= b.log.size(); ++kept)
      for (size_t known = 0; known <= kept; ++known)
        step("go bad", id, [&](SearchState& s) {
          crash(s, id, kept);
          of(s, id).bad = of(s, id).untouched = true;
          of(s, id).high_watermark = known;
        });
  }

  void expand_controller(SearchState& state, BrokerId id) {
    const SearchBroker& b = of(state, id);
    if (b.request) step("decide the proposal of", id, [&](SearchState& s) { decide(s, id); });
    if (b.crashed)
      return step("register", id, [&](SearchState& s) {
        s.controller = controller_.register_after_crash(s.controller, id, b.bad);
        of(s, id).crashed = false;
      });
    if (controller_.standing(state.controller, id).fenced)
      step("unfence", id, [&](SearchState& s) { s.controller = controller_.unfence(s.controller, id); });
    else if (state.fencings < bounds_.fencings)
      step("fence", id, [&](SearchState& s) {
        s.controller = controller_.fence(s.controller, id);
        ++s.fencings;
      });
    // Also from a broker that hasn't applied the fence: the controller must ignore that one.
    const PartitionRegistration& partition = controller_.partition(state.controller);
    if (!partition.has_leader())
      step("report", id, [&](SearchState& s) {
        s.controller =
            controller_.report(s.controller, id, b.leader_epoch, {b.log, b.high_watermark, b.uncommitted});
      });
    if (b.conflict != kNoBroker)
      step("report a conflict", id, [&](SearchState& s) {
        s.controller = controller_.report_conflict(s.controller, id, b.leader_epoch, b.conflict);
      });
  }

  template <class Change>
  void leader_step(const char* name, BrokerId id, Change&& change) {
    step(name, id, [&](SearchState& s) {
      SearchBroker& b = of(s, id);
      applied_.metadata = b.metadata.value_or(0);
      if (std::optional<IsrChange> proposal = change(s, b, *b.leader)) {
        b.request = std::move(proposal);
        b.request_epoch = applied_.standing(id)->epoch;
        b.response.reset();
      }
    });
  }

  void expand_leader(SearchState& state, BrokerId id) {
    const SearchBroker& now = of(state, id);
    if (state.records < bounds_.records && (!bounds_.bad_replica || state.has_bad_broker()))
      leader_step("append", id, [](SearchState& s, SearchBroker& b, Leader& leader) {
        b.log += static_cast<char>('0' + b.leader_epoch.value);
        ++s.records;
        b.untouched = false;
        leader.on_append(end_of(b), kNow);
        return std::nullopt;
      });
    if (now.response)
      leader_step("receive the response", id, [](SearchState&, SearchBroker& b, Leader& leader) {
        const IsrAnswer answer = *std::exchange(b.response, std::nullopt);
        if (leader.pending()) leader.on_answer(leader.pending()->number, answer, kNow - 1s);
        return std::nullopt;
      });
    if (now.leader->pending()) return;
    leader_step("review", id,
                [](SearchState&, SearchBroker&, Leader& leader) { return leader.review(kNow); });
    leader_step("lose patience", id, [](SearchState&, SearchBroker&, Leader& leader) {
      const auto at_once = leader.review(kNow);
      return at_once ? at_once : leader.review(kNow + 1s);
    });
    leader_step("shrink", id,
                [](SearchState&, SearchBroker&, Leader& leader) { return leader.shrink(kNow + 1h); });
  }

  void expand_follower(SearchState& state, BrokerId id, BrokerId leader_id) {
    if (leader_id == kNoBroker) return;
    const SearchBroker &follower = of(state, id), &source = of(state, leader_id);
    if (!source.leader || source.leader_epoch != follower.leader_epoch) return;
    if (!source.log.starts_with(follower.log)) return expand_diverging(state, id, leader_id);
    if (follower.log.size() < source.log.size())
      step("copy", id, [&](SearchState& s) {
        of(s, id).log += source.log[follower.log.size()];
        of(s, id).untouched = false;
      });
    const size_t known =
        std::min(static_cast<size_t>(source.leader->high_watermark().value), follower.log.size());
    if (bounds_.bad_replica && known > follower.high_watermark)
      step("learn the high watermark", id, [&](SearchState& s) { of(s, id).high_watermark = known; });
    const Leader::Fetch fetch{id, controller_.standing(state.controller, id).epoch, end_of(follower),
                              Offset(0)};
    leader_step("serve a fetch", leader_id, [&](SearchState&, SearchBroker& b, Leader& leader) {
      return leader.on_fetch(fetch, end_of(b), kNow).change;
    });
  }

  void expand_diverging(SearchState& state, BrokerId id, BrokerId leader_id) {
    const SearchBroker &follower = of(state, id), &source = of(state, leader_id);
    const auto resign = [&](SearchState& s) {
      SearchBroker& leader = of(s, leader_id);
      stop_leading(leader);
      leader.conflict = id;
      leader.untouched = false;
    };
    if (source.untouched && follower.log.size() > source.log.size()) return step("yield to", id, resign);
    const PartitionRegistration& p = controller_.partition(*follower.metadata);
    const Offset common(std::ranges::mismatch(follower.log, source.log).in1 - follower.log.begin());
    const Truncation verdict =
        judge_truncation({.to = common,
                          .high_watermark = Offset(static_cast<int64_t>(follower.high_watermark)),
                          .standing = p.in_conflict.contains(id) ? ConflictStanding::kInConflict
                                                                 : ConflictStanding::kDefends});
    if (verdict == Truncation::kDiscard)
      step("truncate", id, [&](SearchState& s) {
        of(s, id).log.pop_back();
        of(s, id).untouched = false;
      });
    else if (verdict == Truncation::kReport && follower.conflict == kNoBroker)
      step("refuse to truncate", id, [&](SearchState& s) { of(s, id).conflict = id; });
    else if (verdict == Truncation::kReport)
      step("resign because of", id, resign);
  }

  void stop_leading(SearchBroker& b) const {
    if (b.leader && bounds_.bad_replica) {
      b.high_watermark = static_cast<size_t>(b.leader->high_watermark().value);
      b.uncommitted = b.log.size() - std::max(b.high_watermark, b.led_from);
    }
    b.led_from = 0;
    b.leader.reset();
    b.response.reset();
  }

  void apply_metadata(SearchState& state, BrokerId id) {
    SearchBroker& b = of(state, id);
    const PartitionRegistration& p = controller_.partition(state.controller);
    const LeaderEpoch led_in = b.leader || b.conflict != kNoBroker ? b.leader_epoch : kNoLeaderEpoch;
    b.conflict = kNoBroker;
    b.metadata = applied_.metadata = controller_.metadata_of(state.controller);
    b.leader_epoch = p.leader_epoch;
    if (p.leader != id) {
      stop_leading(b);
      if (p.has_leader() || p.leader_epoch.value != led_in.value + 1) b.uncommitted = 0;
    } else if (b.leader) {
      b.leader->change(term_of(p), kNow);
    } else {
      const Leader::Rules rules{.min_insync_replicas = 2, .quorum_required_acks = bounds_.k};
      b.leader.emplace(id, applied_, rules, term_of(p), Offset(static_cast<int64_t>(b.high_watermark)),
                       end_of(b), kNow);
      b.led_from = bounds_.bad_replica ? b.log.size() : 0;
      b.uncommitted = 0;
    }
    if (!b.leader || !b.leader->pending()) b.response.reset();
  }

  static LeaderTerm term_of(const PartitionRegistration& p) {
    LeaderTerm term{.epoch = p.leader_epoch, .partition_epoch = p.partition_epoch, .slack = p.slack};
    for (const int32_t id : p.isr.raw()) term.isr.emplace_back(id);
    for (const int32_t id : p.replicas.raw()) {
      term.replicas.emplace_back(id);
      if (p.slack > 0 && p.is_member(BrokerId(id)) && !p.isr.contains(BrokerId(id)))
        term.other_members.emplace_back(id);
    }
    return term;
  }

  void decide(SearchState& state, BrokerId id) {
    SearchBroker& b = of(state, id);
    const IsrChange request = *std::exchange(b.request, std::nullopt);
    auto [next, answer] = controller_.alter(state.controller, {id, b.request_epoch}, request);
    state.controller = next;
    if (b.leader && b.leader->pending() && b.leader->pending()->number == request.number)
      b.response = std::move(answer);
  }

  static void crash(SearchState& state, BrokerId id, size_t kept) {
    SearchBroker& b = of(state, id);
    b.log.resize(kept);
    b.crashed = true;
    b.led_from = b.uncommitted = 0;
    b.conflict = kNoBroker;
    b.metadata.reset();
    b.leader_epoch = LeaderEpoch(-1);
    b.leader.reset();
    b.response.reset();
    ++state.crashes;
  }

  template <class Change>
  void step(const char* name, BrokerId id, Change&& change) {
    SearchState next = open_.front();
    broken_.clear();
    change(next);
    const PartitionRegistration& partition = controller_.partition(next.controller);
    if (partition.partition_epoch.value > first_change_ + bounds_.changes) return;
    for (const SearchBroker& b : next.brokers)
      if (b.leader && b.log.starts_with(next.committed) &&
          static_cast<size_t>(b.leader->high_watermark().value) >
              std::max(next.committed.size(), b.high_watermark))
        next.committed +=
            b.log.substr(next.committed.size(),
                         static_cast<size_t>(b.leader->high_watermark().value) - next.committed.size());
    if (!seen_.insert(next.key()).second) return;
    steps_.push_back({current_, name, id});
    result_.commits_after_election += !next.committed.empty() && next.committed.back() != '0';
    result_.rescues += next.rescued;
    std::string broken = broken_.empty() ? next.violation(partition) : broken_;
    if (broken.empty() && !bounds_.bad_replica) broken = outages_.violation(next);
    if (!broken.empty() && result_.violation.empty())
      result_.violation = broken + ", after" + way_to(steps_.size() - 1);
    // Nothing is promised after a second history, except by the stories of the controller.
    if (next.has_second_history()) return steps_.pop_back();
    open_.push_back(std::move(next));
  }

  std::string way_to(size_t state) const {
    std::string way;
    for (; state != 0; state = steps_[state].from)
      way.insert(0, fmt::format(" [{} {}]", steps_[state].name, steps_[state].broker.value));
    return way;
  }

  const SearchBounds bounds_;
  SearchController controller_;
  AppliedBrokers applied_{controller_};
  OutageCheck outages_{controller_};
  std::unordered_set<std::string> seen_;
  std::vector<Step> steps_;       // how each state was first reached
  std::deque<SearchState> open_;  // the first is steps_[current_]
  size_t current_ = 0;
  int32_t first_change_ = 0;  // the partition epoch at the start
  std::string broken_;        // the invariant that the current step has violated
  SearchResult result_;
};

}  // namespace

std::span<const SearchBounds> quorum_search_bounds() {
  static constexpr SearchBounds kBounds[] = {
      {.first_slack = 0, .records = 1, .changes = 4},
      {.first_slack = 1, .records = 2, .changes = 3},
      {.first_slack = 1, .records = 1, .changes = 3, .fencings = 0, .crashes = 1},
      {.k = 0, .records = 2, .changes = 2, .fencings = 1},
      {.k = 0,
       .records = 0,
       .changes = 5,
       .fencings = 0,
       .bad_replica = true,
       .first_fenced = 2,
       .first_records = {1, 1, 0}},
      {.first_slack = 1,
       .records = 0,
       .changes = 5,
       .fencings = 0,
       .bad_replica = true,
       .first_fenced = 2,
       .first_records = {1, 1, 0}},
  };
  return kBounds;
}

std::span<const SearchBounds> slow_search_bounds() {
  static constexpr SearchBounds kBounds[] = {
      {.k = 0,
       .records = 1,
       .changes = 4,
       .fencings = 0,
       .bad_replica = true,
       .first_fenced = 2,
       .first_records = {1, 1, 0}},
      {.first_slack = 1,
       .records = 1,
       .changes = 4,
       .fencings = 0,
       .bad_replica = true,
       .first_fenced = 2,
       .first_records = {1, 1, 0}},
  };
  return kBounds;
}

SearchResult search_quorum_acks(const SearchBounds& bounds) {
  return Search(bounds).run();
}

}  // namespace moldau::sim

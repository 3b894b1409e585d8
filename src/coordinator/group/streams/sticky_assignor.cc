#include "coordinator/group/streams/sticky_assignor.h"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include "base/assert.h"

namespace moldau::streams {
namespace {

// The members, by their number of tasks. A member belongs to a process, and a process to a zone.
class MemberLoads {
 public:
  using Holders = std::vector<size_t>;  // the members that have a copy of one task

  explicit MemberLoads(const std::vector<AssignorMember>& members) {
    std::map<std::string_view, size_t> processes;
    std::map<std::vector<std::string_view>, size_t> zones;
    for (const AssignorMember& member : members) {
      const auto [at, is_new] = processes.try_emplace(member.process, processes.size());
      if (is_new) processes_.push_back({zones.try_emplace(member.zone, zones.size()).first->second, {}});
      std::set<Load>& threads = processes_[at->second].members;
      loads_.push_back({0, threads.size(), loads_.size(), at->second});
      threads.insert(loads_.back());
    }
    if (zones.size() > kMaxZones) {
      zones = {{{}, 0}};
      for (Process& process : processes_) process.zone = 0;
    }
    zones_.resize(zones.size());
    for (const Process& process : processes_) zones_[process.zone].processes.insert(*process.members.begin());
    for (const auto& [values, zone] : zones) {
      zones_[zone].common_tags.resize(zones.size());
      for (const auto& [other_values, other] : zones)
        for (size_t i = 0; i < values.size(); ++i)
          zones_[zone].common_tags[other] += values[i] == other_values[i] ? 1 : 0;
    }
  }

  size_t processes() const { return processes_.size(); }
  size_t tasks_of(size_t member) const { return loads_[member].tasks; }

  void add_task(size_t member) {
    Load& load = loads_[member];
    Process& process = processes_[load.process];
    std::set<Load>& zone = zones_[process.zone].processes;
    zone.erase(*process.members.begin());
    process.members.erase(load);
    ++load.tasks;
    process.members.insert(load);
    zone.insert(*process.members.begin());
  }

  bool shares_process(size_t member, const Holders& holders) const {
    return std::ranges::any_of(
        holders, [&](size_t holder) { return loads_[holder].process == loads_[member].process; });
  }

  size_t common_tags(size_t member, const Holders& holders) const {
    size_t sum = 0;
    for (const size_t holder : holders) sum += zones_[zone_of(member)].common_tags[zone_of(holder)];
    return sum;
  }

  // Among the other processes: the member with the fewest tags in common with the holders, and then the fewest tasks.
  size_t best_for(const Holders& holders) const {
    std::optional<std::pair<size_t, Load>> best;
    for (const Zone& zone : zones_) {
      const auto first = std::ranges::find_if(
          zone.processes, [&](const Load& load) { return !shares_process(load.member, holders); });
      if (first == zone.processes.end()) continue;
      const std::pair candidate(common_tags(first->member, holders), *first);
      if (!best || candidate < *best) best = candidate;
    }
    ASSERT(best, "TA2: a task has no more copies than there are processes");
    return best->second.member;
  }

 private:
  struct Load {
    size_t tasks;
    size_t thread;  // its position in its process, so that equally loaded processes take turns
    size_t member;
    size_t process;
    auto operator<=>(const Load&) const = default;
  };
  struct Process {
    size_t zone;
    std::set<Load> members;
  };
  struct Zone {
    std::set<Load> processes;         // the least loaded member of each
    std::vector<size_t> common_tags;  // with each zone
  };

  size_t zone_of(size_t member) const { return processes_[loads_[member].process].zone; }

  std::vector<Load> loads_;
  std::vector<Process> processes_;
  std::vector<Zone> zones_;
};

class StickyPlanner {
 public:
  StickyPlanner(const TaskRanges& ranges, const std::vector<AssignorMember>& members)
      : loads_(members), out_(members.size()) {
    for (const auto& [subtopology, range] : ranges)
      for (int32_t partition = 0; partition < range.count; ++partition)
        slots_.push_back({{std::string(subtopology), partition}, range.stateful, {}, {}});
    for (size_t i = 0; i < members.size(); ++i) add_claims(i, members[i]);
    for (Slot& slot : slots_) {
      std::ranges::sort(slot.claims, [](const Claim& a, const Claim& b) {
        return std::tie(a.basis, b.offset, a.member) < std::tie(b.basis, a.offset, b.member);
      });
      by_partition_.push_back(&slot);
    }
    std::ranges::stable_sort(by_partition_, {}, [](const Slot* slot) { return slot->task.partition; });
  }

  std::vector<Tasks> plan(size_t standby_replicas) && {
    place_active_tasks();
    place_standby_tasks(std::min(standby_replicas, loads_.processes() - 1));
    return std::move(out_);
  }

 private:
  // Why a member should get a task, the strongest reason first.
  enum class Basis : uint8_t { kRunsIt, kFollowsIt, kHasOldState, kAwaitsActive, kAwaitsStandby };
  struct Claim {
    Basis basis;
    int64_t offset;
    size_t member;
  };
  struct Slot {
    TaskId task;
    bool stateful;
    std::vector<Claim> claims;
    MemberLoads::Holders holders;  // the first has the active task

    bool is_orphan() const {
      return std::ranges::none_of(claims, [](const Claim& c) {
        return c.basis == Basis::kRunsIt || c.basis == Basis::kAwaitsActive;
      });
    }
  };

  void add_claims(size_t index, const AssignorMember& member) {
    const auto add = [&](const TaskId& task, Basis basis) {
      const auto slot = std::ranges::lower_bound(slots_, task, {}, &Slot::task);
      if (slot == slots_.end() || slot->task != task) return;
      const bool reported = member.offsets && member.offsets->contains(task);
      slot->claims.push_back({basis, reported ? member.offsets->at(task) : 0, index});
    };
    const auto is_active = [](const auto& entry) { return entry.second.role == Role::kActive; };
    has_idle_member_ |= !member.assigned || std::ranges::none_of(*member.assigned, is_active);
    has_new_member_ |= !member.assigned || member.assigned->empty();
    if (member.assigned)
      for (const auto& [task, copy] : *member.assigned)
        add(task, copy.role == Role::kActive ? Basis::kRunsIt : Basis::kFollowsIt);
    if (member.offsets)
      for (const auto& [task, offset] : *member.offsets) add(task, Basis::kHasOldState);
    if (member.target)
      for (const auto& [task, copy] : *member.target)
        add(task, copy.role == Role::kActive ? Basis::kAwaitsActive : Basis::kAwaitsStandby);
  }

  void give(Slot& slot, size_t member) {
    ASSERT(!loads_.shares_process(member, slot.holders), "TA3: no process has two copies of a task");
    out_[member][slot.task].role = slot.holders.empty() ? Role::kActive : Role::kStandby;
    slot.holders.push_back(member);
    loads_.add_task(member);
  }

  // Gives a free task to the member with the strongest claim that has room for it. A task above the quota uses up a spare.
  void give_to_claimant(Slot& slot, Basis weakest, size_t quota, size_t& spare) {
    for (const Claim& claim : slot.claims) {
      if (!slot.holders.empty() || claim.basis > weakest) break;
      const size_t tasks = loads_.tasks_of(claim.member);
      if (tasks > quota || (tasks == quota && spare == 0)) continue;
      if (tasks == quota) --spare;
      give(slot, claim.member);
    }
  }

  void place_active_tasks() {
    const size_t quota = slots_.size() / out_.size();
    size_t spare = slots_.size() % out_.size();  // so many members get one task more
    for (const Basis weakest : {Basis::kRunsIt, Basis::kHasOldState, Basis::kAwaitsActive})
      for (Slot* slot : by_partition_) give_to_claimant(*slot, weakest, quota, spare);
    const bool balances =
        has_new_member_ || (has_idle_member_ && std::ranges::none_of(slots_, &Slot::is_orphan));
    for (Slot& slot : slots_) {
      const bool has_copy =
          slot.stateful && !slot.claims.empty() && slot.claims.front().basis <= Basis::kFollowsIt;
      if (slot.holders.empty() && has_copy && !balances) give(slot, slot.claims.front().member);
    }
    for (Slot& slot : slots_)
      if (slot.holders.empty()) give(slot, loads_.best_for({}));
  }

  void place_standby_tasks(size_t replicas) {
    const auto stateful = static_cast<size_t>(std::ranges::count_if(slots_, &Slot::stateful));
    const size_t quota = (slots_.size() + stateful * replicas + out_.size() - 1) / out_.size();
    const auto lacks_copy = [replicas](const Slot& slot) {
      return slot.stateful && slot.holders.size() <= replicas;
    };
    // A task that moves comes first. Its new owner cannot take its copy, so the others need room for that.
    std::vector<Slot*> moved_first = by_partition_;
    std::ranges::stable_partition(moved_first, [](const Slot* slot) {
      return !slot->claims.empty() && slot->claims.front().member != slot->holders.front();
    });
    for (Slot* slot : moved_first) {
      while (lacks_copy(*slot)) {
        const size_t unavoidable = loads_.common_tags(loads_.best_for(slot->holders), slot->holders);
        const auto claim = std::ranges::find_if(slot->claims, [&](const Claim& c) {
          return loads_.tasks_of(c.member) < quota && !loads_.shares_process(c.member, slot->holders) &&
                 loads_.common_tags(c.member, slot->holders) == unavoidable;
        });
        if (claim == slot->claims.end()) break;
        give(*slot, claim->member);
      }
    }
    // The others take turns with the copies of one member's tasks, so they share its work when it fails.
    std::vector<Slot*> by_owner = by_partition_;
    std::ranges::stable_sort(by_owner, {}, [](const Slot* slot) { return slot->holders.front(); });
    for (Slot* slot : by_owner)
      while (lacks_copy(*slot)) give(*slot, loads_.best_for(slot->holders));
  }

  MemberLoads loads_;
  std::vector<Slot> slots_;  // sorted by task
  // In this order, a member that has too many tasks keeps some of each subtopology.
  std::vector<Slot*> by_partition_;
  std::vector<Tasks> out_;
  bool has_idle_member_ = false;  // without an active task
  bool has_new_member_ = false;   // without any task
};

}  // namespace

std::vector<Tasks> assign_tasks(const TaskRanges& tasks, const std::vector<AssignorMember>& members,
                                int32_t standby_replicas) {
  if (members.empty()) return {};
  return StickyPlanner(tasks, members).plan(static_cast<size_t>(std::max(standby_replicas, 0)));
}

}  // namespace moldau::streams

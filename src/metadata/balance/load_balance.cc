#include "metadata/balance/load_balance.h"

#include <algorithm>
#include <cmath>

#include "metadata/balance/load_model.h"

namespace moldau {
namespace {

class LoadBalancer {
 public:
  LoadBalancer(LoadModel& model, int64_t max_trials) : model_(model), trials_left_(max_trials) {}

  // The largest first, each on the lightest broker. Returns a partition that fits nowhere.
  const PlacedPartition* place_new_replicas() {
    std::vector<std::pair<PlacedPartition*, size_t>> added;
    for (PlacedPartition* p : model_.movable()) {
      for (size_t place = 0; place < p->replicas.size(); ++place) {
        if (std::ranges::count(p->holders, p->replicas[place]) > 0) continue;
        added.emplace_back(p, place);
        model_.count(*p, model_.node(p->replicas[place]), -1);
      }
    }
    std::ranges::stable_sort(added, std::greater(), [](const auto& each) { return each.first->load.bytes; });
    for (const auto& [p, place] : added) {
      Node& given = model_.node(p->replicas[place]);
      const Load weight = model_.weight(*p, given.id);
      const auto burden = [&](const Node& node) {
        return node.load[0] * weight[0] + node.load[1] * weight[1];
      };
      Node* best = p->load.bytes <= given.room ? &given : nullptr;
      for (Node& node : model_.nodes())
        if ((!best || burden(node) < burden(*best)) && model_.can_move(*p, given, node)) best = &node;
      if (!best) return p;
      model_.count(*p, given, 1);
      model_.move(*p, given, *best);
    }
    return nullptr;
  }

  void run() {
    do {
      while (topics_first([this] { return move_leaders(); })) continue;
    } while (topics_first(
        [this] { return copy_replicas(LoadModel::kSize) || copy_replicas(LoadModel::kTraffic); }));
  }

 private:
  using Node = LoadModel::Node;
  using Load = LoadModel::Load;
  struct Offer {
    PlacedPartition* partition;
    Load weight;
  };
  using Offers = std::vector<Offer>;
  // From the cheapest to the dearest.
  enum class Step : uint8_t {
    kHelpsBoth,  // replicas that one broker must give and the other must get
    kHelpsOne,
    kOvershoots,  // one replica that is heavier than needed
    kSwaps,
  };

  // TopicsFirst
  template <class Round>
  bool topics_first(const Round& round) {
    return std::ranges::any_of(std::array{true, false}, [&](bool keeps_topics_even) {
      model_.keep_topics_even(keeps_topics_even);
      return round();
    });
  }

  static double deviation(double load) { return std::abs(load - 1); }

  // Past the edge of the tolerance, so that a small change does not call for the next plan. That costs a fifth more.
  static double aim_of(double load) {
    const double excess = deviation(load) - kLoadTolerance;
    if (excess <= 0) return load;
    const double margin = std::min(excess / 5, kLoadTolerance / 2);
    return 1 + std::copysign(kLoadTolerance - margin, load - 1);
  }

  bool is_even(size_t measure) const {
    return model_.differs_little(measure) || std::ranges::all_of(model_.nodes(), [&](const Node& node) {
             return deviation(node.load[measure]) <= kLoadTolerance;
           });
  }

  // Brokers that cannot reach the tolerance together, as in a small rack, stay as they are once they are close.
  static bool is_worth_it(double heavy, double light) {
    return heavy - light > kLoadTolerance / 2 ||
           (heavy > light && deviation((heavy + light) / 2) < kLoadTolerance);
  }

  // Settles
  static bool improves(const Node& from, const Node& to, const Load& weight) {
    double gain = 0;
    for (size_t i = 0; i < weight.size(); ++i)
      gain += weight[i] * (kMaxShareOfGap * (from.load[i] - to.load[i]) - weight[i]);
    return gain > 0;
  }

  bool move_leaders() {
    constexpr size_t kTraffic = LoadModel::kTraffic;
    if (is_even(kTraffic) || trials_left_ <= 0) return false;
    Offers offers;
    for (PlacedPartition* p : model_.movable()) {
      const double extra =
          model_.weight(*p, p->replicas.front())[kTraffic] - model_.weight(*p, p->replicas.back())[kTraffic];
      if (extra > 0) offers.push_back({p, {0, extra}});
    }
    trials_left_ -= kTrialsPerSortedOffer * std::ssize(model_.movable());
    std::ranges::stable_sort(offers, std::greater(),
                             [](const Offer& offer) { return offer.weight[kTraffic]; });
    bool moved = false;
    for (const auto& [p, weight] : offers) {
      const Node& from = model_.node(p->replicas.front());
      const Node& to = model_.node(
          std::ranges::min(p->replicas, {}, [this](int32_t id) { return model_.node(id).load[kTraffic]; }));
      if (from.load[kTraffic] - to.load[kTraffic] <= kLoadTolerance / 2 || !improves(from, to, weight) ||
          !model_.can_lead(*p, to))
        continue;
      model_.lead(*p, to);
      moved = true;
    }
    return moved;
  }

  bool copy_replicas(size_t measure) {
    measure_ = measure;
    aims_.clear();
    for (const Node& node : model_.nodes()) aims_[node.id] = aim_of(load(node));
    if (is_even(measure)) return false;
    bool moved = try_pairs(Step::kHelpsBoth);
    moved |= try_pairs(Step::kHelpsOne);
    return moved || try_pairs(Step::kOvershoots) || try_pairs(Step::kSwaps);
  }

  double load(const Node& node) const { return node.load[measure_]; }

  // How much should go from one broker to the other.
  double amount(Step step, const Node& from, const Node& to) const {
    if (!is_worth_it(load(from), load(to))) return 0;
    const double over = load(from) - std::max(aims_.at(from.id), 1 + kLoadTolerance / 2),
                 under = std::min(aims_.at(to.id), 1 - kLoadTolerance / 2) - load(to);
    if (step == Step::kHelpsBoth) return std::min(over, under);
    if (load(from) <= 1 + kLoadTolerance && load(to) >= 1 - kLoadTolerance) return 0;
    return std::min(std::max(over, under), (load(from) - load(to)) / 2);
  }

  // The largest first; for traffic, those with the most of it for each byte.
  Offers offers_of(Node& node) {
    Offers offers;
    for (PlacedPartition* p : LoadModel::partitions_of(node))
      offers.push_back({p, model_.weight(*p, node.id)});
    trials_left_ -= kTrialsPerSortedOffer * std::ssize(offers);
    std::ranges::stable_sort(offers, std::greater(), [this](const Offer& offer) {
      return offer.weight[measure_] / (measure_ == LoadModel::kSize ? 1 : 1 + offer.partition->load.bytes);
    });
    return offers;
  }

  bool try_pairs(Step step) {
    std::vector<Node*> nodes;
    for (Node& node : model_.nodes()) nodes.push_back(&node);
    const auto by_load = [this](const Node* node) { return load(*node); };
    std::ranges::stable_sort(nodes, std::greater(), by_load);
    bool moved = false;
    for (Node* from : std::vector(nodes)) {
      std::optional<Offers> offers;
      std::ranges::stable_sort(nodes, {}, by_load);
      for (Node* to : nodes) {
        if (--trials_left_ <= 0) return false;
        const double wanted = amount(step, *from, *to);
        if (wanted <= 0) continue;
        if (!offers) offers = offers_of(*from);
        trials_left_ -= std::ssize(*offers);
        moved |= step == Step::kSwaps        ? swap_one(*offers, *from, *to, wanted)
                 : step == Step::kOvershoots ? move_one(*offers, *from, *to, wanted)
                                             : move_fitting(*offers, *from, *to, wanted);
      }
    }
    return moved;
  }

  bool helps(const Offer& offer, const Node& from, const Node& to) const {
    return offer.weight[measure_] > 0 && improves(from, to, offer.weight) &&
           model_.can_move(*offer.partition, from, to);
  }

  // Moves nothing if all that fit are negligible together, as the idle partitions beside a large one are.
  bool move_fitting(const Offers& offers, Node& from, Node& to, double wanted) {
    std::vector<PlacedPartition*> taken;
    double left = wanted;
    for (const Offer& offer : offers) {
      if (left < wanted / 100) break;
      if (offer.weight[measure_] > left ||
          offer.weight[measure_] * static_cast<double>(offers.size()) < wanted / 10 ||
          !helps(offer, from, to))
        continue;
      model_.move(*taken.emplace_back(offer.partition), from, to);
      left -= offer.weight[measure_];
    }
    if (wanted - left >= std::min(wanted, kLoadTolerance) / 10) return true;
    for (PlacedPartition* p : taken) model_.move(*p, to, from);
    return false;
  }

  bool move_one(const Offers& offers, Node& from, Node& to, double wanted) {
    PlacedPartition* smallest = nullptr;
    for (const Offer& offer : offers)
      if (offer.weight[measure_] >= wanted / 2 &&
          (!smallest || offer.partition->load.bytes < smallest->load.bytes) && helps(offer, from, to))
        smallest = offer.partition;
    if (smallest) model_.move(*smallest, from, to);
    return smallest != nullptr;
  }

  // Swaps matter only where a few partitions dominate, so it looks at the heaviest.
  Offers swappable(Offers offers, const Node& from, const Node& to) const {
    constexpr size_t kMaxSwappable = 32;
    std::erase_if(offers, [&](const Offer& offer) { return !model_.can_move(*offer.partition, from, to); });
    std::ranges::stable_sort(offers, std::greater(),
                             [](const Offer& offer) { return offer.weight[0] + offer.weight[1]; });
    offers.resize(std::min(offers.size(), kMaxSwappable));
    return offers;
  }

  bool swap_one(const Offers& offers, Node& from, Node& to, double wanted) {
    const Offers given = swappable(offers, from, to);
    if (given.empty()) return false;
    std::pair<PlacedPartition*, PlacedPartition*> best{};
    double best_yield = 0;
    for (const Offer& back : swappable(offers_of(to), to, from)) {
      trials_left_ -= std::ssize(given);
      for (const Offer& forth : given) {
        const Load net{forth.weight[0] - back.weight[0], forth.weight[1] - back.weight[1]};
        const double yield =
            std::min(net[measure_], wanted) / (1 + LoadModel::bytes_to_copy(*forth.partition, to.id) +
                                               LoadModel::bytes_to_copy(*back.partition, from.id));
        if (net[measure_] < wanted / 4 || yield <= best_yield || !improves(from, to, net)) continue;
        best = {forth.partition, back.partition};
        best_yield = yield;
      }
    }
    if (!best.first) return false;
    model_.move(*best.first, from, to);
    model_.move(*best.second, to, from);
    return true;
  }

  static constexpr int64_t kTrialsPerSortedOffer = 10;

  LoadModel& model_;
  int64_t trials_left_;
  size_t measure_ = LoadModel::kSize;
  absl::flat_hash_map<int32_t, double> aims_;  // by broker, in this measure
};

}  // namespace

std::optional<size_t> balance_load(Layout& layout) {
  LoadModel model(layout);
  LoadBalancer balancer(model, layout.goal.max_trials);
  const std::span<PlacedPartition> partitions = layout.partitions;
  if (const PlacedPartition* homeless = balancer.place_new_replicas()) return homeless - partitions.data();
  // A partition that is not movable keeps the new replicas that it was given.
  for (const PlacedPartition& p : partitions)
    for (const int32_t id : p.replicas)
      if (layout.takes_part(id) && LoadModel::bytes_to_copy(p, id) > 0 && model.node(id).room < 0)
        return &p - partitions.data();
  balancer.run();
  return std::nullopt;
}

}  // namespace moldau

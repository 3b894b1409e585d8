#include "metadata/defaults.h"

#include <algorithm>
#include <charconv>

namespace moldau {
namespace {

constexpr std::string_view kDefaultsFeature = "moldau.defaults";
constexpr std::string_view kFileMinIsrFeature = "moldau.file.min.isr";  // its highest level is the value

}  // namespace

DefaultsWish DefaultsWish::of(const FeatureRanges& registered) {
  const auto min_isr = registered.find(kFileMinIsrFeature);
  return {.accepts_moldau = registered.contains(kDefaultsFeature),
          .min_isr = min_isr == registered.end() ? int16_t{0} : min_isr->second.max_level};
}

std::vector<SupportedFeature> registered_features(const DefaultsWish& wish) {
  std::vector<SupportedFeature> all(registered_features().begin(), registered_features().end());
  if (!wish.accepts_moldau) return all;
  all.push_back({kDefaultsFeature, 0, 1});
  if (wish.min_isr > 0) all.push_back({kFileMinIsrFeature, 0, wish.min_isr});
  return all;
}

std::optional<std::string_view> stored_name(Defaults defaults) {
  if (defaults == Defaults::kKafka) return std::nullopt;
  return defaults == Defaults::kMoldau ? "all" : "except.min.isr";
}

Defaults defaults_in_force(const ClusterImage& image) {
  const std::string* name = image.config(kDefaultsResource.type, kDefaultsResource.name, kDefaultsInForceKey);
  if (!name) return Defaults::kKafka;
  return *name == stored_name(Defaults::kMoldau) ? Defaults::kMoldau : Defaults::kMoldauExceptMinIsr;
}

std::optional<int32_t> replica_goal(const ClusterImage& image, const Uuid& topic) {
  const std::string* text =
      image.config(kReplicaGoalsResource.type, kReplicaGoalsResource.name, topic.text());
  if (!text) return std::nullopt;
  int32_t goal = 0;
  std::from_chars(text->data(), text->data() + text->size(), goal);
  return goal;
}

int32_t min_isr_for(int32_t of_topic, const ReplicaList& replicas, const ReplicaList& adding) {
  if (of_topic != kMinIsrByReplicas) return of_topic;
  return min_isr_for(of_topic, std::ranges::count_if(replicas.raw(), [&](int32_t id) {
                       return id >= 0 && !adding.contains(BrokerId(id));
                     }));
}

}  // namespace moldau

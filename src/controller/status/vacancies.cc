#include "controller/status/vacancies.h"

#include <algorithm>

#include "controller/status/name_first.h"

namespace moldau {
namespace {

int64_t placeholders_of(const PartitionRegistration* p) {
  return p ? std::ranges::count_if(p->replicas.raw(), [](int32_t id) { return id < 0; }) : 0;
}

std::string count_text(int64_t count, std::string_view one, std::string_view several) {
  return std::to_string(count) + " " + std::string(count == 1 ? one : several);
}

}  // namespace

void Vacancies::add(const Uuid& topic, int64_t partitions, int64_t vacancies) {
  all_.partitions += partitions;
  all_.vacancies += vacancies;
  OfTopic& of_topic = topics_[topic];
  of_topic.partitions += partitions;
  of_topic.vacancies += vacancies;
  if (of_topic.partitions == 0) topics_.erase(topic);
}

void Vacancies::note(const TopicImage& topic, PartitionId partition, const PartitionRegistration* before,
                     const PartitionRegistration& after) {
  const int64_t had = placeholders_of(before), has = placeholders_of(&after);
  const TopicPartition which{topic.id, partition};
  if (had != has) {
    add(topic.id, (has > 0) - (had > 0), has - had);
    if (!before) {
      ++created_[topic.name].partitions;
      created_[topic.name].vacancies += has;
    }
    if (topics_.contains(topic.id))
      full_.erase(topic.name);
    else
      full_.insert(topic.name);
  }
  if (has < had)
    for (int32_t id : after.replicas.raw())
      if (id >= 0 && !before->replicas.contains(BrokerId(id))) {
        ++filled_;
        catching_up_.insert({which, BrokerId(id)});
      }
  for (auto it = catching_up_.lower_bound({which, BrokerId(0)});
       it != catching_up_.end() && it->first == which;) {
    const BrokerId id = it->second;
    it = after.isr.contains(id) || !after.replicas.contains(id) ? catching_up_.erase(it) : std::next(it);
  }
}

void Vacancies::note_deleted(const TopicImage& topic) {
  if (const auto it = topics_.find(topic.id); it != topics_.end())
    add(topic.id, -it->second.partitions, -it->second.vacancies);
  const auto first = catching_up_.lower_bound({{topic.id, PartitionId(0)}, BrokerId(0)});
  auto last = first;
  while (last != catching_up_.end() && last->first.topic_id == topic.id) ++last;
  catching_up_.erase(first, last);
  created_.erase(topic.name);
  full_.erase(topic.name);
}

void Vacancies::rebuild(const ClusterImage& image, const ClusterIndex& index) {
  *this = Vacancies();
  for (const TopicPartition& which : index.with_placeholders())
    add(which.topic_id, 1, placeholders_of(image.topic(which.topic_id)->partition(which.partition)));
}

Vacancies::Counts Vacancies::counts() const {
  return {all_.partitions, all_.vacancies, static_cast<int64_t>(catching_up_.size()), filled_};
}

std::vector<std::string> Vacancies::take_news() {
  std::vector<std::string> lines;
  if (!created_.empty()) {
    lines.push_back("created with placeholder replicas because too few brokers are active: " +
                    name_first(created_, created_.size(), kMostNamed, [](const auto& entry) {
                      return "topic " + entry.first + " (" +
                             count_text(entry.second.partitions, "partition", "partitions") + ", " +
                             count_text(entry.second.vacancies, "placeholder", "placeholders") + ")";
                    }));
  }
  if (!full_.empty())
    lines.push_back("all placeholder replicas are filled in: " +
                    name_first(full_, full_.size(), kMostNamed,
                               [](const std::string& topic) { return "topic " + topic; }));
  created_.clear();
  full_.clear();
  return lines;
}

}  // namespace moldau

// How storage and replication treat the topics that brokers write themselves.
#pragma once
#include "metadata/topic_names.h"

namespace moldau {

struct TopicTraits {
  std::string_view name;
  bool is_system = false;      // it is never tiered
  bool follows_data = false;   // users' records depend on it, so it is synced if they are
  bool always_synced = false;  // replicas delete local segments on the strength of its records
  bool never_expires = false;  // its oldest record may be live state
  bool is_pruned = false;      // later snapshots replace the records below its log start offset
  bool frees_space = false;    // its records let uploads free the disk, so they may use the reserve
};

inline constexpr TopicTraits kSystemTopics[] = {
    {.name = kConsumerOffsetsTopic, .is_system = true, .follows_data = true},
    {.name = kTransactionStateTopic, .is_system = true, .follows_data = true},
    {.name = kShareGroupStateTopic,
     .is_system = true,
     .follows_data = true,
     .never_expires = true,
     .is_pruned = true},
    {.name = kRemoteLogMetadataTopic,
     .is_system = true,
     .always_synced = true,
     .never_expires = true,
     .frees_space = true},
    {.name = kSchemasTopic, .is_system = true},
};

constexpr TopicTraits topic_traits(std::string_view name) {
  for (const TopicTraits& traits : kSystemTopics)
    if (traits.name == name) return traits;
  return {.name = name};
}

}  // namespace moldau

// The rules for dead-letter topics (KIP-1191). The broker writes with its own rights, so a topic must have the configured prefix
// and must opt in.
#pragma once
#include <optional>

#include "config/resolution.h"
#include "metadata/cluster_image.h"
#include "ports/dead_letter_topics.h"
#include "ports/dead_letters.h"

namespace moldau::share {

struct LetterDestination {
  TopicPartition partition;
  BrokerId leader;
  size_t max_batch_bytes = 0;
};

// nullopt: the topic is missing and may be created. An error's message tells the operator what to change.
Result<std::optional<LetterDestination>> find_letter_destination(const ClusterImage& image,
                                                                 const config::BrokerValues& values,
                                                                 const ports::DeadLetters& letters);

}  // namespace moldau::share

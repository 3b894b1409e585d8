// What the polls of one mirror's source work with. Owner: the control lane.
#pragma once
#include "mirror/settings.h"
#include "mirror/topic_mark.h"
#include "mirror_driver/source/source_client.h"
#include "net/brokers/broker_link.h"
#include "ports/controller.h"
#include "ports/mirrors.h"

namespace moldau::ports {
class GroupsPort;
}

namespace moldau::mirror {

struct BrokerParts {  // all outlive the mirrors
  BrokerId self;
  SourceFiles files;
  net::BrokerLink::Parts links;
  ports::ControllerPort& controller;
  ports::GroupsPort& groups;
  std::function<void(io::Task done)> create_offsets_topic;

  io::Lane& lane() const { return links.lane; }
  const ClusterImage& image() const { return *links.image(); }
};

struct PollContext {
  const BrokerParts& broker;
  ports::MirrorsPort& own;
  std::string name;
  Settings settings;

  std::vector<std::string> running_topics() const {
    std::vector<std::string> names;
    for_each_topic(broker.image(), name, [&](const TopicImage& topic, const TopicMark& mark) {
      if (mark.state == State::kMirroring) names.push_back(topic.name);
    });
    return names;
  }
};

struct PollFindings {
  std::vector<std::string> problems, local_groups;

  void add_problem(std::string_view text) {
    constexpr size_t kMost = 100, kLongest = 1000;
    if (problems.size() < kMost) problems.emplace_back(text.substr(0, kLongest));
  }
};

}  // namespace moldau::mirror

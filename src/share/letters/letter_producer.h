// LetterProducer: appends batches of dead letters with acks=all, on this broker or with a Produce request to another one,
// which may be Apache Kafka. Owner: one data lane.
#pragma once
#include <map>
#include <memory>
#include <string>

#include "io/runtime.h"
#include "net/brokers/broker_link.h"
#include "ports/controller.h"
#include "ports/images.h"
#include "ports/partitions.h"
#include "ports/peer.h"
#include "share/letters/letter_topic.h"

namespace moldau::share {

struct LetterParts {  // all outlive the sender
  io::Runtime& runtime;
  ports::PartitionsPort& partitions;
  ports::ControllerPort& controller;
  const ports::ImagesPort& images;
  ports::PeersPort& peers;
  const config::Properties& given;  // server.properties
  BrokerId self;
  std::string listener;  // inter.broker.listener.name
};

class LetterProducer {
 public:
  using Done = ports::DeadLettersPort::Done;  // may run inside the call

  LetterProducer(const LetterParts& parts, io::Lane& lane) : parts_(parts), lane_(lane) {}

  // Also succeeds if the topic exists. The lane's image may get the topic later.
  void create_topic(const std::string& topic, Done done);
  void produce(const std::string& topic, const LetterDestination& to, Buffer batch, Done done);

 private:
  void append_here(const TopicPartition& partition, Buffer batch, Done done);

  const LetterParts& parts_;
  io::Lane& lane_;
  std::map<BrokerId, net::BrokerLink> leaders_;
};

}  // namespace moldau::share

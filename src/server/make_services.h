// What request handlers get, put together from the node's parts and its configuration.
#pragma once
#include <memory>

#include "admin/node_reports.h"
#include "admin/scraper.h"
#include "admin/storage/storage_service.h"
#include "api/services.h"
#include "server/broker_side.h"
#include "server/client_side.h"
#include "server/controller_side.h"

namespace moldau::server {

struct ServiceParts {
  io::Runtime& runtime;
  ports::ImagesPort& images;
  ControllerSide& controllers;
  ports::ConfigsPort& configs;
  ports::QuorumPort& quorum;
  ports::MetadataLogPort& metadata_log;
  ports::VotingPort& voting;
  std::optional<api::BrokerPorts> broker;
};

std::unique_ptr<api::Services> make_services(const ServiceParts& parts, const NodeOptions& options,
                                             const std::string& cluster_id);

struct ReportParts {  // all outlive the reports
  api::Services& services;
  const ClientSide& clients;
  BrokerSide* broker;      // null: the node is only a controller
  Controller* controller;  // null: it is only a broker
  LaneImages& images;
  RaftDriver& raft;
  ports::PeersPort& controller_peers;
  admin::Scraper& scraper;
  const std::string& version;
};

std::unique_ptr<admin::NodeReports> make_reports(const ReportParts& parts, const NodeOptions& options,
                                                 admin::StorageService& storage);
// `broker_peers` is null on a node that is only a controller.
std::unique_ptr<admin::StorageService> make_storage_service(const ReportParts& parts,
                                                            const NodeOptions& options,
                                                            ports::MetadataScrubPort& metadata,
                                                            ports::PeersPort* broker_peers);

}  // namespace moldau::server

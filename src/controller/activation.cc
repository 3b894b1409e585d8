#include "controller/activation.h"

#include "controller/configs/config_records.h"
#include "controller/configs/eligible_leader_configs.h"
#include "controller/registration_fields.h"
#include "protocol/metadata/abort_transaction_record.h"
#include "protocol/metadata/begin_transaction_record.h"
#include "protocol/metadata/cluster_id_record.h"
#include "protocol/metadata/end_transaction_record.h"
#include "protocol/metadata/unregister_controller_record.h"

namespace moldau {
namespace {

// The cluster that the bootstrap records make.
Result<ClusterImage> bootstrap_image(const RecordBuffer& bootstrap) {
  ImageReplay replay;
  for (size_t i = 0; i < bootstrap.size(); ++i)
    TRY(replay.replay(bootstrap[i], {Offset(static_cast<int64_t>(i)), LeaderEpoch(0)}));
  TRY(check_supported(replay.image().features()));
  if (replay.image().empty())
    return fail(ErrorCode::kInvalidRecord, "the bootstrap records set no metadata.version");
  return replay.image();
}

// Its bootstrap records may have it, which were formatted along with the directories.
Status add_first_cluster_id(const ClusterImage& image, const ControllerOptions& options,
                            std::string_view new_cluster_id, RecordBuffer& records) {
  const std::string& own = options.cluster_id;
  if (image.cluster_id()) {
    if (own.empty() || own == *image.cluster_id()) return {};
    return fail(ErrorCode::kInconsistentClusterId,
                "the bootstrap records have the cluster id " + *image.cluster_id() +
                    ", but meta.properties has " + own +
                    ". Restore the one that is wrong, or format this node's directories again");
  }
  const std::string_view id = own.empty() ? new_cluster_id : std::string_view(own);
  if (id.empty())
    return fail(ErrorCode::kInconsistentClusterId, "no cluster id was given for the new cluster");
  records.add(protocol::ClusterIdRecord{.cluster_id = id}, 0);
  return {};
}

// No node is registered yet, so this one's file decides.
void add_first_defaults(const ClusterImage& image, const ControllerOptions& options, RecordBuffer& records) {
  Defaults defaults = options.defaults.min_isr > 0 ? Defaults::kMoldauExceptMinIsr : Defaults::kMoldau;
  if (!options.defaults.accepts_moldau) defaults = Defaults::kKafka;
  if (defaults != Defaults::kKafka)
    add_config_record(records, kDefaultsResource, kDefaultsInForceKey, stored_name(defaults));
  if (defaults != Defaults::kMoldau && image.feature_level(kEligibleLeaderReplicasFeature) > 0)
    add_eligible_leader_configs(image, options, records);
}

// Another program may have raised metadata.version without it.
Status add_missing_cluster_id(const ClusterImage& image, const ControllerOptions& options,
                              Activation& activation) {
  const MetadataVersion& version = image.metadata_version();
  if (!version.cluster_id || image.cluster_id()) return {};
  const std::string log =
      "the metadata log is at metadata.version " + std::string(version.name) + " and has no cluster id";
  if (options.cluster_id.empty())
    return fail(ErrorCode::kInconsistentClusterId,
                log +
                    ", and this node's meta.properties has none either. Format the node's directories with "
                    "the cluster id: moldau storage format --cluster-id ID --config FILE");
  activation.what = log + "; writing " + options.cluster_id + " from meta.properties";
  activation.records.add(protocol::ClusterIdRecord{.cluster_id = options.cluster_id}, 0);
  return {};
}

}  // namespace

bool begins_cluster(const ImageReplay& state) {
  // What an open transaction has brought is about to be dropped.
  return state.in_transaction() ? state.before_transaction().empty() : state.image().empty();
}

Result<Activation> plan_activation(const ImageReplay& state, const RecordBuffer& bootstrap,
                                   const ControllerOptions& options, std::string_view new_cluster_id) {
  Activation activation;
  const bool open = state.in_transaction();
  if (open) activation.records.add(protocol::AbortTransactionRecord{.reason = "Controller failover"}, 0);
  if (!begins_cluster(state)) {
    activation.what = open ? "aborting the metadata transaction that has been open since offset " +
                                 std::to_string(state.transaction_start().value)
                           : "";
    TRY(add_missing_cluster_id(open ? state.before_transaction() : state.image(), options, activation));
    return activation;
  }
  TRY_ASSIGN(const ClusterImage image, bootstrap_image(bootstrap));
  const MetadataVersion& version = image.metadata_version();
  if (version.transactions)
    activation.records.add(protocol::BeginTransactionRecord{.name = "Bootstrap records"}, 0);
  for (size_t i = 0; i < bootstrap.size(); ++i) activation.records.add_framed(bootstrap[i]);
  if (version.cluster_id) TRY(add_first_cluster_id(image, options, new_cluster_id, activation.records));
  add_first_defaults(image, options, activation.records);
  if (version.transactions) activation.records.add(protocol::EndTransactionRecord{}, 0);
  activation.what = "the metadata log is empty; writing the bootstrap records (" +
                    std::to_string(bootstrap.size()) + ") at metadata.version " + std::string(version.name);
  return activation;
}

Result<Plan<protocol::ControllerRegistrationResponse>> plan_controller_registration(
    const ClusterImage& image, const protocol::ControllerRegistrationRequest& request) {
  if (!image.metadata_version().controller_registration)
    return fail(ErrorCode::kUnsupportedVersion,
                "The current MetadataVersion is too old to support controller registrations.");
  TRY(check_release(request.features));
  TRY(check_listeners(request));
  TRY(check_metadata_version(image, request.features, "controller"));
  protocol::RegisterControllerRecord record;
  record.controller_id = request.controller_id;
  record.incarnation_id = request.incarnation_id;
  copy_listeners_and_features(request, record);
  Plan<protocol::ControllerRegistrationResponse> plan;
  plan.records.add(record, 0);
  return plan;
}

Result<Plan<protocol::UnregisterControllerResponse>> plan_unregister_controller(const ControllerView& view,
                                                                                BrokerId controller) {
  if (controller == view.options.node_id)
    return fail(ErrorCode::kInvalidRequest, "Controller cannot unregister itself while it is active.");
  if (!view.image.metadata_version().controller_unregistration)
    return fail(ErrorCode::kUnsupportedVersion,
                "The current MetadataVersion is too old to support controller unregistration.");
  if (!view.image.controllers().find(controller))
    return fail(ErrorCode::kControllerIdNotRegistered,
                "Controller ID " + std::to_string(controller.value) + " is not currently registered.");
  Plan<protocol::UnregisterControllerResponse> plan;
  plan.records.add(protocol::UnregisterControllerRecord{.controller_id = controller.value}, 0);
  return plan;
}

RecordBuffer plan_own_registration(const ClusterImage& image, const ControllerOptions& options) {
  RecordBuffer records;
  ControllerRegistration self;
  self.id = options.node_id;
  self.incarnation = options.incarnation;
  self.listeners = options.listeners;
  for (const SupportedFeature& f : registered_features(options.defaults))
    self.features[std::string(f.name)] = {f.min_level, f.max_level};
  const ControllerRegistration* known = image.controllers().find(options.node_id);
  if (image.metadata_version().controller_registration && !(known && *known == self))
    records.add(self.to_record(), 0);
  return records;
}

}  // namespace moldau

#include "operations/admin/feature_levels.h"

#include "protocol/messages/update_features.h"

namespace moldau::client {
namespace {

// After an election, the voters need a moment to report their features. Only the text tells that refusal from a final one.
Result<Reply<protocol::UpdateFeaturesResponse>> send_update(Cluster& cluster,
                                                            const protocol::UpdateFeaturesRequest& request) {
  for (Retry retry(cluster);;) {
    TRY_ASSIGN(auto reply, cluster.ask(request, {1, 2}));
    const std::string_view why = reply->error_message.value_or("");
    const bool may_pass = why.contains("hasn't reported support") || why.contains("has not registered");
    if (!may_pass || !retry.again(ErrorCode::kNotController, "all voters to report their features"))
      return reply;
  }
}

}  // namespace

Status update_features(Cluster& cluster, std::span<const FeatureUpdate> updates, bool validate_only) {
  protocol::UpdateFeaturesRequest request;
  request.timeout_ms = cluster.timeout_ms();
  request.validate_only = validate_only;
  for (const FeatureUpdate& update : updates)
    request.feature_updates.push_back(
        {.feature = update.name, .max_version_level = update.level, .upgrade_type = update.upgrade_type});
  TRY_ASSIGN(const auto reply, send_update(cluster, request));
  if (reply->error_code != 0)
    return std::unexpected(answer_error("the cluster", reply->error_code, reply->error_message));
  for (const auto& result : reply->results)
    if (result.error_code != 0)
      return std::unexpected(answer_error(result.feature, result.error_code, result.error_message));
  return {};
}

}  // namespace moldau::client

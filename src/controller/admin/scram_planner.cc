#include "controller/admin/scram_planner.h"

#include <fmt/format.h>

#include <map>

#include "controller/admin/security_records.h"
#include "protocol/metadata/remove_user_scram_credential_record.h"
#include "protocol/metadata/user_scram_credential_record.h"
#include "security/sasl/scram_keys.h"

namespace moldau {
namespace {

using ScramDeletion = protocol::AlterUserScramCredentialsRequest::ScramCredentialDeletion;
using ScramUpsertion = protocol::AlterUserScramCredentialsRequest::ScramCredentialUpsertion;

struct UserChange {
  Status valid;
  const ScramDeletion* deletion = nullptr;
  const ScramUpsertion* upsertion = nullptr;
};

Status check_user_and_mechanism(const ClusterImage& image, std::string_view user, int8_t mechanism) {
  if (!has_metadata_version(image, "3.5-IV2"))
    return fail(ErrorCode::kUnsupportedVersion, "SCRAM credentials need metadata.version 3.5-IV2 or later.");
  if (user.empty()) return fail(ErrorCode::kUnacceptableCredential, "The user name must not be empty.");
  if (!sasl::scram_mechanism_of_type(mechanism))
    return fail(ErrorCode::kUnsupportedSaslMechanism, "The SCRAM mechanism is unknown.");
  return {};
}

Status check_scram_change(const ClusterImage& image, const ScramDeletion& deletion) {
  TRY(check_user_and_mechanism(image, deletion.name, deletion.mechanism));
  if (image.security().scram_credential(deletion.mechanism, deletion.name)) return {};
  return fail(ErrorCode::kResourceNotFound, "The user has no credential for this mechanism.");
}

Status check_scram_change(const ClusterImage& image, const ScramUpsertion& upsertion) {
  TRY(check_user_and_mechanism(image, upsertion.name, upsertion.mechanism));
  if (upsertion.iterations < sasl::kMinScramIterations || upsertion.iterations > sasl::kMaxScramIterations)
    return fail(ErrorCode::kUnacceptableCredential,
                fmt::format("Too {} iterations: the range is {} to {}.",
                            upsertion.iterations < sasl::kMinScramIterations ? "few" : "many",
                            sasl::kMinScramIterations, sasl::kMaxScramIterations));
  if (!upsertion.salted_password.empty()) return {};
  if (upsertion.stored_key.empty())  // Kafka's code
    return fail(ErrorCode::kUnknownServerError, "The salted password is empty.");
  const size_t size = sasl::stored_key(*sasl::scram_mechanism_of_type(upsertion.mechanism), "any").size();
  if (upsertion.stored_key.size() == size && upsertion.server_key.size() == size) return {};
  return fail(ErrorCode::kUnacceptableCredential, "The keys do not have the size of this mechanism.");
}

void add_scram_record(const UserChange& change, RecordBuffer& records) {
  if (change.deletion)
    return records.add(
        protocol::RemoveUserScramCredentialRecord{change.deletion->name, change.deletion->mechanism}, 0);
  const ScramUpsertion& u = *change.upsertion;
  const sasl::ScramMechanism mechanism = *sasl::scram_mechanism_of_type(u.mechanism);
  const std::string_view salted = as_text(u.salted_password);  // empty: a backup has only the keys
  const std::string stored_key =
      salted.empty() ? std::string(as_text(u.stored_key)) : sasl::stored_key(mechanism, salted);
  const std::string server_key =
      salted.empty() ? std::string(as_text(u.server_key)) : sasl::server_key(mechanism, salted);
  records.add(protocol::UserScramCredentialRecord{u.name, u.mechanism, u.salt, as_bytes(stored_key),
                                                  as_bytes(server_key), u.iterations},
              0);
}

}  // namespace

Result<Plan<protocol::AlterUserScramCredentialsResponse>> plan_scram_credentials(
    const ControllerView& view, const protocol::AlterUserScramCredentialsRequest& request) {
  std::map<std::string_view, UserChange> users;
  const auto add = [&](const auto& entry, const UserChange& change) {
    const auto [user, first] = users.try_emplace(entry.name, change);
    if (first)
      user->second.valid = check_scram_change(view.image, entry);
    else if (user->second.valid)
      user->second.valid =
          fail(ErrorCode::kDuplicateResource, "One request cannot change a user's credentials twice.");
  };
  for (const ScramDeletion& deletion : request.deletions) add(deletion, {.deletion = &deletion});
  for (const ScramUpsertion& upsertion : request.upsertions) add(upsertion, {.upsertion = &upsertion});

  Plan<protocol::AlterUserScramCredentialsResponse> plan;
  for (const auto& [name, change] : users) {
    auto& result = plan.response.results.emplace_back();
    result.user = name;
    result.error_message = std::nullopt;
    if (change.valid) {
      if (plan.records.size() == kMaxRecordsPerPlan) return too_many_records();
      add_scram_record(change, plan.records);
    } else {
      result.error_code = static_cast<int16_t>(change.valid.error().code);
      result.error_message = plan.arena.keep(change.valid.error().message);
    }
  }
  return plan;
}

}  // namespace moldau

// moldau quota: shows and changes the quotas of users, client ids and addresses (KIP-546).
#pragma once
#include "cli/client_command.h"
#include "metadata/client_quotas.h"

namespace moldau::cli {

ClientCommand quota_command();

inline constexpr std::string_view kDefaultQuotaName = "<default>";

std::string entity_text(const QuotaEntity& entity);  // "user alice with the default client-id"
Result<double> parse_quota(const QuotaEntity& entity, std::string_view key, std::string_view text);

}  // namespace moldau::cli

// Reads and changes client quotas (KIP-546).
#pragma once
#include "client/cluster.h"
#include "metadata/client_quotas.h"
#include "protocol/messages/alter_client_quotas.h"

namespace moldau::client {

using StoredQuotas = std::map<QuotaEntity, std::map<std::string, double, std::less<>>>;
using QuotaOperations = std::vector<protocol::AlterClientQuotasRequest::OpData>;

// The entities that have all parts of `filter`.
Result<StoredQuotas> read_quotas(Cluster& cluster, const QuotaEntity& filter);

struct QuotaChange {
  QuotaEntity entity;
  QuotaOperations operations;
  bool validate_only = false;
};
// `subject` starts the message of a broker's error.
Status change_quotas(Cluster& cluster, const QuotaChange& change, std::string_view subject);

}  // namespace moldau::client

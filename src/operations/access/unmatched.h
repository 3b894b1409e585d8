// Finds ACLs, quotas, users and passwords that a cluster accepts, and that probably match no client. No I/O.
// The results are warnings, because each such name is possible, and Kafka may run with other principals or another authorizer.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "metadata/client_quotas.h"
#include "metadata/security_image.h"

namespace moldau::client {

using MatchWarnings = std::vector<std::string>;

MatchWarnings acl_warnings(const StandardAcl& acl);
MatchWarnings quota_warnings(const QuotaEntity& entity);
MatchWarnings user_name_warnings(std::string_view name);
MatchWarnings group_name_warnings(std::string_view name);    // of a group's configuration
MatchWarnings password_warnings(std::string_view password);  // they do not contain it

// Whether a topic can have this name, or begin with it.
bool can_match_topics(std::string_view name, bool is_prefix);

// An ACL's host matches only in Java's spelling, which for IPv6 has all eight groups. Other text stays as it is.
std::string matching_host(std::string_view host);

}  // namespace moldau::client

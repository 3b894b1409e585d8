// The handlers of users, ACLs and quotas.
#pragma once
#include "console/api/call.h"

namespace moldau::console {

// users.cc
Result<json::Object> list_users(const Call& call);
Result<json::Object> set_user(const Call& call);
Result<json::Object> delete_user(const Call& call);

// acls.cc
Result<json::Object> list_acls(const Call& call);
Result<json::Object> create_acls(const Call& call);
Result<json::Object> delete_acls(const Call& call);
Result<json::Object> check_access(const Call& call);

// permissions.cc
Result<json::Object> get_cluster_permissions(const Call& call);
Result<json::Object> get_topic_permissions(const Call& call);
Result<json::Object> get_group_permissions(const Call& call);

// quotas.cc
Result<json::Object> list_quotas(const Call& call);
Result<json::Object> alter_quotas(const Call& call);

}  // namespace moldau::console

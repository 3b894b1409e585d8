#include "console/routes.h"

#include "console/api/access/handlers.h"
#include "console/api/brokers/handlers.h"
#include "console/api/handlers.h"
#include "console/api/history/handlers.h"
#include "console/api/schemas/handlers.h"

namespace moldau::console {
namespace {

constexpr bool kRestricted = true;

constexpr Route kRoutes[] = {
    {"GET", "/session"},
    {"POST", "/session"},
    {"DELETE", "/session"},
    {"GET", "/cluster", get_cluster},
    {"GET", "/cluster/configs", get_cluster_configs},
    {"PATCH", "/cluster/configs", alter_cluster_configs, kRestricted},
    {"GET", "/health", get_health},
    {"GET", "/traffic", get_traffic},
    {"GET", "/traffic/history", get_traffic_history},
    {"GET", "/group/history", get_lag_history},
    {"GET", "/brokers/{broker}", get_broker},
    {"GET", "/brokers/{broker}/version", get_broker_version},
    {"GET", "/brokers/{broker}/disks", list_disks},
    {"GET", "/brokers/{broker}/clients", list_clients},
    {"GET", "/brokers/{broker}/configs", get_broker_configs},
    {"PATCH", "/brokers/{broker}/configs", alter_broker_configs, kRestricted},
    {"GET", "/brokers/{broker}/decommission", get_decommission},
    {"POST", "/brokers/{broker}/decommission", advance_decommission, kRestricted},
    {"GET", "/users", list_users},
    {"PUT", "/user", set_user, kRestricted},
    {"DELETE", "/user", delete_user, kRestricted},
    {"GET", "/acls", list_acls},
    {"POST", "/acls", create_acls, kRestricted},
    {"POST", "/acls/delete", delete_acls, kRestricted},
    {"POST", "/acls/check", check_access},
    {"GET", "/cluster/permissions", get_cluster_permissions},
    {"GET", "/topics/{topic}/permissions", get_topic_permissions},
    {"GET", "/group/permissions", get_group_permissions},
    {"GET", "/quotas", list_quotas},
    {"PATCH", "/quotas", alter_quotas, kRestricted},
    {"GET", "/topics", list_topics},
    {"POST", "/topics", create_topic, kRestricted},
    {"GET", "/topics/{topic}", get_topic},
    {"DELETE", "/topics/{topic}", delete_topic, kRestricted},
    {"GET", "/topics/{topic}/summary", get_topic_summary},
    {"POST", "/topics/{topic}/partitions", add_partitions, kRestricted},
    {"GET", "/topics/{topic}/configs", get_topic_configs},
    {"PATCH", "/topics/{topic}/configs", alter_topic_configs, kRestricted},
    {"POST", "/topics/{topic}/records", produce_record, kRestricted},
    {"POST", "/topics/{topic}/records/read", read_records, kRestricted},
    {"GET", "/topics/{topic}/records/formats", get_record_formats, kRestricted},
    {"POST", "/topics/{topic}/records/trim/preview", preview_trim},
    {"POST", "/topics/{topic}/records/trim", trim_records, kRestricted},
    {"GET", "/deleted-topics", list_deleted_topics},
    {"POST", "/deleted-topics/undelete", undelete_topic, kRestricted},
    {"GET", "/groups", list_groups},
    {"GET", "/group", get_group},
    {"DELETE", "/group", delete_group, kRestricted},
    {"GET", "/group/rebalances", get_rebalances},
    {"POST", "/group/offsets/preview", preview_offsets},
    {"PUT", "/group/offsets", commit_offsets, kRestricted},
    {"GET", "/schemas", list_subjects},
    {"GET", "/schema", get_subject},
    {"GET", "/schema/version", get_subject_version},
    {"GET", "/transactions", list_transactions},
    {"GET", "/controller", get_controller},
    {"GET", "/controller/history", get_partition_history},
    {"GET", "/slow-replicas", list_slow_replicas},
    {"GET", "/reassignments", list_reassignments},
    {"POST", "/reassignments", start_reassignments, kRestricted},
    {"POST", "/reassignments/plan", plan_reassignments},
    {"POST", "/reassignments/cancel", cancel_reassignments, kRestricted},
    {"PUT", "/reassignments/throttle", change_throttle, kRestricted},
    {"DELETE", "/reassignments/throttle", remove_throttle, kRestricted},
};

}  // namespace

std::span<const Route> api_routes() {
  return kRoutes;
}

}  // namespace moldau::console

// The handlers of the console's JSON API. Each has the name of its operation in console/openapi.yaml.
#pragma once
#include "console/api/call.h"

namespace moldau::console {

// cluster.cc
Result<json::Object> get_cluster(const Call& call);

// reports.cc
Result<json::Object> get_health(const Call& call);
Result<json::Object> get_traffic(const Call& call);
Result<json::Object> get_controller(const Call& call);
Result<json::Object> get_partition_history(const Call& call);
Result<json::Object> get_rebalances(const Call& call);

// topics.cc
Result<json::Object> list_topics(const Call& call);
Result<json::Object> get_topic(const Call& call);
Result<json::Object> get_topic_summary(const Call& call);
Result<json::Object> list_slow_replicas(const Call& call);

// topic_changes.cc
Result<json::Object> create_topic(const Call& call);
Result<json::Object> delete_topic(const Call& call);
Result<json::Object> list_deleted_topics(const Call& call);
Result<json::Object> undelete_topic(const Call& call);
Result<json::Object> add_partitions(const Call& call);

// configs.cc
Result<json::Object> get_topic_configs(const Call& call);
Result<json::Object> alter_topic_configs(const Call& call);
Result<json::Object> get_broker_configs(const Call& call);
Result<json::Object> alter_broker_configs(const Call& call);
Result<json::Object> get_cluster_configs(const Call& call);
Result<json::Object> alter_cluster_configs(const Call& call);

// records/records.cc
Result<json::Object> read_records(const Call& call);
Result<json::Object> produce_record(const Call& call);
Result<json::Object> get_record_formats(const Call& call);

// records/record_trim.cc
Result<json::Object> preview_trim(const Call& call);
Result<json::Object> trim_records(const Call& call);

// groups.cc
Result<json::Object> list_groups(const Call& call);
Result<json::Object> get_group(const Call& call);
Result<json::Object> delete_group(const Call& call);

// group_offsets.cc
Result<json::Object> preview_offsets(const Call& call);
Result<json::Object> commit_offsets(const Call& call);

// transactions.cc
Result<json::Object> list_transactions(const Call& call);

// reassignments.cc
Result<json::Object> list_reassignments(const Call& call);
Result<json::Object> plan_reassignments(const Call& call);
Result<json::Object> start_reassignments(const Call& call);
Result<json::Object> cancel_reassignments(const Call& call);
Result<json::Object> change_throttle(const Call& call);
Result<json::Object> remove_throttle(const Call& call);

}  // namespace moldau::console

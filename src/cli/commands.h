// What each client command can do; the frame is in client_command.h.
#pragma once
#include "cli/command_line.h"

namespace moldau::cli {

void add_topic_actions(CommandLine& line);
void add_config_actions(CommandLine& line);
void add_group_actions(CommandLine& line);
void add_produce_action(CommandLine& line);
void add_consume_action(CommandLine& line);
void add_cluster_actions(CommandLine& line);
void add_reassign_actions(CommandLine& line);
void add_controller_actions(CommandLine& line);
void add_feature_actions(CommandLine& line);

Status list_brokers(Session& session);  // `cluster brokers` and `broker list`

}  // namespace moldau::cli

// `moldau topic delete`, `topic undelete` and `topic list --deleted`.
#pragma once
#include "cli/command_line.h"

namespace moldau::cli {

void add_topic_deletion_actions(CommandLine& line);
Status list_deleted_topics(Session& session);

}  // namespace moldau::cli

// The schemas that `moldau produce` picks by itself.
#pragma once
#include "cli/schemas/schema_options.h"
#include "client/topics.h"

namespace moldau::cli {

// Picks the subject TOPIC-value, and `with_keys` also TOPIC-key, if it exists and the newest records are not all plain.
// Fails if records have schema ids and the registry does not answer.
Status pick_topic_schemas(const SchemaEnvironment& environment, client::Cluster& cluster,
                          const client::TopicInfo& topic, bool with_keys, SchemaOptions& options);

}  // namespace moldau::cli

// DescribeDeletedTopics: the topics that can be undeleted, and which of their logs this broker has.
#pragma once
#include "api/services.h"

namespace moldau::api {

void handle_describe_deleted_topics(Services& services, Call call);

}  // namespace moldau::api

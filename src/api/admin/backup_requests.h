// What `moldau backup` asks of a broker beyond Kafka's protocol (docs/internals/backup.md).
#pragma once
#include "api/services.h"

namespace moldau::api {

void handle_hold_commits(Services& services, Call call);
void handle_copy_batches(Services& services, Call call);

}  // namespace moldau::api

// CallRegistry: a request of the schema registry's HTTP API over a Kafka connection, from a command, the console or another broker.
#pragma once
#include "api/services.h"

namespace moldau::api {

void handle_call_registry(Services& services, Call call);

}  // namespace moldau::api

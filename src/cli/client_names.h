// Lets the commands use the names of the Kafka client without a prefix. Only cli/ does so.
#pragma once
#include "client/cluster.h"

namespace moldau::cli {
using namespace client;
}  // namespace moldau::cli

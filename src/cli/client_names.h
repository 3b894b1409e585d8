// Lets the commands use the names of the Kafka client without a prefix. Only cli/ does so.
#pragma once
#include "client/cluster.h"
#include "operations/admin/configs.h"

namespace moldau::cli {
using namespace client;
using client::ConfigResource;  // not that of the metadata
}  // namespace moldau::cli

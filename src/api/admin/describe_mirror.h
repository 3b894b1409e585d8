// DescribeMirror: the mirrors, and the progress of the partitions that this broker copies.
#pragma once
#include "api/services.h"

namespace moldau::api {

void handle_describe_mirror(Services& services, Call call);

}  // namespace moldau::api

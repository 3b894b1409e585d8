// The operations of the JSON API. A black-box case keeps them equal to console/openapi.yaml.
#pragma once
#include <span>

#include "console/gate/router.h"

namespace moldau::console {

std::span<const Route> api_routes();

}  // namespace moldau::console

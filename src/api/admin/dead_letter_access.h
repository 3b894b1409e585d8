// Brokers write dead letters with their own rights. So whoever directs them to a topic must have those rights too.
#pragma once
#include "api/access.h"
#include "config/dynamic_broker.h"

namespace moldau::api {

// `given`: the group's keys in a request; an empty value deletes its key. Values that stay as they are need no right.
Status authorize_dead_letters(const Services& services, const Call& call, std::string_view group,
                              const config::DynamicValues& given);

}  // namespace moldau::api

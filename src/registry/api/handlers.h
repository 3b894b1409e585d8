// The handlers of the HTTP API. routes.cc has their methods and paths.
#pragma once
#include "registry/api/api_call.h"

namespace moldau::registry {

// With this parameter, a registration only finds a version that the subject has.
inline constexpr std::string_view kOnlyKnown = "onlyKnown";
inline constexpr std::string_view kLacksDefaultLevel =
    "_schemas does not say which default compatibility level the old registry had, so FULL_TRANSITIVE "
    "applies. "
    "Import that registry's export with `moldau schema import`, or set the level with PUT /config.";

// reads.cc
Handled list_schemas(ApiCall& call);
Handled get_schema(ApiCall& call);
Handled get_schema_by_guid(ApiCall& call);
Handled list_ids_of_guid(ApiCall& call);
Handled list_subjects_of_id(ApiCall& call);
Handled list_versions_of_id(ApiCall& call);
Handled list_subjects(ApiCall& call);
Handled list_versions(ApiCall& call);
Handled get_version(ApiCall& call);
Handled get_version_by_metadata(ApiCall& call);
Handled list_referrers(ApiCall& call);
Handled describe_in_format(const ApiCall& call, const Version& version);  // by the parameter `format`

// own_reads.cc
Handled export_page(ApiCall& call);
Handled describe_for_validation(ApiCall& call);
Handled check_takeover(ApiCall& call);

// registration.cc
Handled look_up_schema(ApiCall& call);
Handled test_compatibility(ApiCall& call);
Handled register_schema(ApiCall& call);

// deletion.cc
Handled delete_subject(ApiCall& call);
Handled delete_version(ApiCall& call);

// settings.cc. Without a subject in the path, these handle the global settings.
Handled get_config(ApiCall& call);
Handled put_config(ApiCall& call);
Handled delete_config(ApiCall& call);
Handled get_mode(ApiCall& call);
Handled put_mode(ApiCall& call);
Handled delete_mode(ApiCall& call);
Handled resume_registry(ApiCall& call);

// The subject's own value, or else the global one, or else the default.
std::string level_in_force(const Store& store, std::string_view subject);
std::string mode_in_force(const Store& store, std::string_view subject);
bool normalizes(const Store& store, std::string_view subject);
json::Object own_config(const json::Value& stored);  // without what the subject inherits
Refusable<void> require_writable(const ApiCall& call);

}  // namespace moldau::registry

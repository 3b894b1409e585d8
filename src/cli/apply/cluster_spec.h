// ClusterSpec: topics, configurations, users, ACLs and quotas, as a file declares them or a cluster has them
// (docs/operate/apply.md). No I/O.
#pragma once
#include "cli/client_names.h"
#include "cli/registry/schema_file.h"
#include "cli/report.h"
#include "metadata/topic_names.h"
#include "operations/access/acls.h"
#include "operations/access/quotas.h"
#include "operations/access/users.h"
#include "operations/admin/configs.h"

namespace moldau::cli {

// Each `line` is that of the file; 0 for what a cluster has.
struct ClusterSpec {
  struct Setting {
    std::optional<std::string> value;  // none: the cluster hides it
    size_t line = 0;
  };
  using ResourceName = std::pair<ConfigKind, std::string>;  // an empty name: all brokers
  struct Resource {
    size_t line = 0;
    int32_t partitions = -1, replication_factor = -1;  // of a topic; -1: not given
    std::map<std::string, Setting> config{};
    bool is_new = false;  // a topic that has to be created
    // Of a cluster's resource: what the keys in kDurabilityKeys would be without `config`, as far as that is known.
    std::map<std::string, std::string, std::less<>> inherited{};
  };
  struct User {
    size_t line = 0;
    Credentials credentials{};  // 0 iterations: not given
    std::string password_file{}, password_variable{};
  };
  struct Quota {
    size_t line = 0;
    StoredQuotas::mapped_type values{};
  };
  struct Subject {
    size_t line = 0;
    std::string name{};
    SchemaFile file{};    // its paths are relative to the spec's file
    std::string level{};  // empty: not given
  };

  std::map<ResourceName, Resource> resources;
  std::map<std::string, User> users;
  std::map<StandardAcl, size_t> acls;  // with their lines
  std::map<QuotaEntity, Quota> quotas;
  std::vector<Subject> schemas;  // only a file has them (spec_schemas.h)
};

inline const ClusterSpec::ResourceName kAllBrokers{ConfigKind::kBroker, ""};

inline constexpr std::string_view kMinInsyncKey = "min.insync.replicas",
                                  kQuorumAcksKey = "quorum.required.acks",
                                  kDefaultFactorKey = "default.replication.factor";
// The keys of topics and of brokers that spec_risks.h judges.
inline constexpr std::string_view kDurabilityKeys[] = {
    kMinInsyncKey,           kQuorumAcksKey,
    kDefaultFactorKey,       "unclean.leader.election.enable",
    "flush.messages",        "flush.ms",
    "retention.ms",          "retention.bytes",
    "cleanup.policy",        "log.flush.interval.messages",
    "log.flush.interval.ms", "log.retention.ms",
    "log.retention.minutes", "log.retention.hours",
    "log.retention.bytes",   "log.cleanup.policy"};

inline bool is_made_by_brokers(std::string_view topic) {
  return is_internal_topic(topic) || topic == kRemoteLogMetadataTopic;
}

std::string resource_text(const ClusterSpec::ResourceName& name);  // "topic orders"

struct SpecChanges {
  ClusterSpec missing;  // the part of the file that the cluster lacks
  Table table{"changes", {"action", "resource", "key", "old", "new"}, {}};
  std::vector<Error> errors;  // differences that `apply` cannot remove
  bool has_partial_user =
      false;  // one of them is a user with only some of its credentials, as while it is created
  int64_t kept_passwords = 0;
};

// No client can read a password back, so one that exists counts as equal unless `replaces_passwords` is set.
SpecChanges compare_specs(const ClusterSpec& wanted, const ClusterSpec& present, bool replaces_passwords);

}  // namespace moldau::cli

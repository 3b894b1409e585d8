// ClusterSpec: topics, configurations, users, ACLs and quotas, as a file declares them or a cluster has them
// (docs/operate/apply.md). No I/O.
#pragma once
#include "cli/apply/yaml_tree.h"
#include "cli/client_names.h"
#include "cli/registry/schema_file.h"
#include "cli/report.h"
#include "metadata/topic_names.h"
#include "operations/access/acls.h"
#include "operations/access/quotas.h"
#include "operations/access/users.h"
#include "operations/admin/configs.h"

namespace moldau::cli {

// What a cluster has is in no line.
struct ClusterSpec {
  struct Setting {
    std::optional<std::string> value;  // none: the cluster hides it
    SourceLine line{};
  };
  using ResourceName = std::pair<ConfigKind, std::string>;  // an empty name: all brokers
  struct Resource {
    SourceLine line{};
    int32_t partitions = -1, replication_factor = -1;  // of a topic; -1: not given
    std::map<std::string, Setting> config{};
    bool is_new = false;  // a topic that has to be created
    // Of a cluster's resource: what the keys in kDurabilityKeys would be without `config`, as far as that is known.
    std::map<std::string, std::string, std::less<>> inherited{};
  };
  struct User {
    SourceLine line{};
    Credentials credentials{};  // 0 iterations: not given
    std::string password_file{}, password_variable{};
    std::optional<bool> has_wanted_password{};  // of a cluster's user; none: unknown
    bool has_given_password = false;            // by a test run

    bool names_password() const {
      return has_given_password || !password_file.empty() || !password_variable.empty();
    }
  };
  struct Quota {
    SourceLine line{};
    StoredQuotas::mapped_type values{};
  };
  struct Subject {
    SourceLine line{};
    std::string name{};
    SchemaFile file{};    // its paths are relative to the spec's file
    std::string level{};  // empty: not given
  };

  std::map<ResourceName, Resource> resources;
  std::map<std::string, User> users;
  std::map<StandardAcl, SourceLine> acls;  // with their lines
  std::map<QuotaEntity, Quota> quotas;
  std::vector<Subject> schemas;                 // only a file has them (spec_schemas.h)
  std::set<std::string, std::less<>> sections;  // that the files have, also empty ones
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
  std::vector<Error> errors;         // differences that `apply` cannot remove
  int64_t uncompared_passwords = 0;  // that count as equal
};

// No client can read a password back. One that cannot be compared counts as different if `sets_unknown_passwords`.
SpecChanges compare_specs(const ClusterSpec& wanted, const ClusterSpec& present, bool sets_unknown_passwords);

}  // namespace moldau::cli

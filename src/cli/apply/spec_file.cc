#include "cli/apply/spec_file.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_replace.h>
#include <fmt/format.h>

#include <algorithm>

#include "base/json/json.h"
#include "cli/apply/yaml_tree.h"
#include "cli/quota/quota_command.h"
#include "cli/registry/subjects.h"
#include "cli/security/acl_selection.h"
#include "config/auto_heal.h"
#include "config/cluster_keys.h"
#include "config/suggestion.h"
#include "config/tier/skipped_offsets.h"
#include "config/value.h"
#include "metadata/backup/cleanup_pause.h"
#include "operations/access/unmatched.h"
#include "operations/admin/config_keys.h"
#include "security/authorizer/host_pattern.h"

namespace moldau::cli {
namespace spec_file {
namespace {

using Kind = YamlNode::Kind;

constexpr std::pair<std::string_view, ConfigKind> kConfigSections[] = {
    {"brokers", ConfigKind::kBroker},
    {"topics", ConfigKind::kTopic},
    {"groups", ConfigKind::kGroup},
    {"client-metrics", ConfigKind::kClientMetrics}};
constexpr std::pair<std::string_view, AclSelection::Names AclSelection::*> kAclLists[] = {
    {"allow-principal", &AclSelection::allow_principals},
    {"deny-principal", &AclSelection::deny_principals},
    {"allow-host", &AclSelection::allow_hosts},
    {"deny-host", &AclSelection::deny_hosts},
    {"topic", &AclSelection::topics},
    {"group", &AclSelection::groups},
    {"transactional-id", &AclSelection::transactional_ids},
    {"delegation-token", &AclSelection::delegation_tokens},
    {"user-principal", &AclSelection::user_principals},
    {"operation", &AclSelection::operations}};
constexpr std::pair<std::string_view, bool AclSelection::*> kAclFlags[] = {
    {"cluster", &AclSelection::cluster},
    {"producer", &AclSelection::producer},
    {"consumer", &AclSelection::consumer},
    {"idempotent", &AclSelection::idempotent}};
constexpr std::string_view kAclPattern = "resource-pattern-type";
constexpr size_t kMaxAcls = 100'000;

// ---- reading

std::unexpected<Error> wrong(const YamlNode& node, std::string_view must) {
  return error_at_line(node.line, fmt::format("{} must {}", node.key.empty() ? "this" : node.key, must));
}

// An empty value counts as an empty map.
Status check_map(const YamlNode& node, const config::Words& keys = {}) {
  if (node.kind != Kind::kMap && node.kind != Kind::kNull)
    return wrong(node, "be a map of `key: value` lines");
  for (const YamlNode& child : node.children) {
    if (child.key.size() > INT16_MAX) return error_at_line(child.line, "the key is too long");
    if (!keys.empty() && std::ranges::count(keys, child.key) == 0)
      return error_at_line(child.line, config::unknown_choice("the key", child.key, keys));
  }
  return {};
}

const YamlNode* member(const YamlNode& map, std::string_view key) {
  const auto at = std::ranges::find(map.children, key, &YamlNode::key);
  return at == map.children.end() ? nullptr : &*at;
}

// Within one file, the parser finds a repeated key.
Status check_is_first(const YamlNode& node, std::string_view what, const auto& declared, const auto& key) {
  const auto first = declared.find(key);
  if (first == declared.end()) return {};
  return error_at_line(node.line, fmt::format("{} has {} already", first->second.line.text(node.line), what));
}

// These leave `out` as it is if there is no node.

Status read(const YamlNode* node, std::string& out) {
  if (!node) return {};
  if (node->kind != Kind::kText || node->text.empty()) return wrong(*node, "have one value");
  if (node->text.size() > INT16_MAX) return wrong(*node, "be shorter than 32 KiB");
  out = node->text;
  return {};
}

Status read(const YamlNode* node, std::vector<std::string>& out) {
  if (!node) return {};
  if (node->kind != Kind::kList) return read(node, out.emplace_back());
  // An empty list of operations or hosts would mean all of them.
  if (node->children.empty()) return wrong(*node, "not be empty");
  for (const YamlNode& item : node->children) TRY(read(&item, out.emplace_back()));
  return {};
}

Status read(const YamlNode* node, bool& out) {
  if (!node) return {};
  const auto value = config::parse_boolean(node->text);
  if (!value) return wrong(*node, "be true or false");
  out = *value;
  return {};
}

Status read(const YamlNode* node, int32_t& out, int32_t min, int32_t max) {
  if (!node) return {};
  const auto value = config::parse_integer(node->text);
  if (!value || *value < min || *value > max)
    return wrong(*node, fmt::format("be a number from {} to {}", min, max));
  out = static_cast<int32_t>(*value);
  return {};
}

Status read_config(const YamlNode& map, ClusterSpec::Resource& resource) {
  TRY(check_map(map));
  for (const YamlNode& entry : map.children) {
    std::vector<std::string> items;
    const bool is_empty =
        entry.kind == Kind::kList ? entry.children.empty() : entry.kind == Kind::kText && entry.text.empty();
    if (!is_empty) TRY(read(&entry, items));
    std::string value = fmt::to_string(fmt::join(items, ","));
    if (value.size() > INT16_MAX) return wrong(entry, "be shorter than 32 KiB");
    resource.config[entry.key] = {std::move(value), entry.line};
  }
  return {};
}

Status read_resource(ConfigKind kind, const YamlNode& node, ClusterSpec& spec) {
  std::string name = node.key;
  if (kind == ConfigKind::kBroker && name == "default") {
    name.clear();
  } else if (kind == ConfigKind::kBroker) {
    const int64_t id = config::parse_integer(name).value_or(-1);
    if (id < 0 || id > INT32_MAX || std::to_string(id) != name)
      return wrong(node, "be a broker id or `default`");
  }
  TRY(check_map(node, kind == ConfigKind::kTopic ? config::Words{"partitions", "replication-factor", "config"}
                                                 : config::Words{"config"}));
  TRY(check_is_first(node, resource_text({kind, name}), spec.resources,
                     ClusterSpec::ResourceName{kind, name}));
  ClusterSpec::Resource& resource = spec.resources[{kind, name}] = {node.line};
  TRY(read(member(node, "partitions"), resource.partitions, 1, INT32_MAX));
  TRY(read(member(node, "replication-factor"), resource.replication_factor, 1, INT16_MAX));
  const YamlNode* config = member(node, "config");
  if (config) TRY(read_config(*config, resource));
  // Brokers accept any key, and then hide its value.
  for (const auto& [key, setting] : resource.config)
    if (const auto unknown = unknown_key_warning(kind, key); unknown && kind == ConfigKind::kBroker)
      return error_at_line(setting.line, *unknown);
  return {};
}

Status read_user(const YamlNode& node, ClusterSpec& spec) {
  TRY(check_map(node, {"password-file", "password-env", "mechanism", "iterations"}));
  TRY(check_is_first(node, "user " + node.key, spec.users, node.key));
  ClusterSpec::User& user = spec.users[node.key] = {node.line};
  TRY(read(member(node, "password-file"), user.password_file));
  TRY(read(member(node, "password-env"), user.password_variable));
  if (!user.password_file.empty() && !user.password_variable.empty())
    return wrong(node, "have only one of password-file and password-env");
  int32_t iterations = 0;
  TRY(read(member(node, "iterations"), iterations, sasl::kMinScramIterations, sasl::kMaxScramIterations));
  std::vector<std::string> names;
  TRY(read(member(node, "mechanism"), names));
  if (names.empty() && iterations > 0)
    for (const auto mechanism : sasl::kScramMechanisms) user.credentials[mechanism] = iterations;
  for (const std::string& name : names) {
    const auto mechanism = sasl::scram_mechanism_named(absl::AsciiStrToUpper(name));
    if (!mechanism) return wrong(*member(node, "mechanism"), "be SCRAM-SHA-256 or SCRAM-SHA-512");
    user.credentials[*mechanism] = iterations;
  }
  return {};
}

// A denial that matches nothing would pass for a protection.
Status check_can_match(const YamlNode& node, const AclSelection& s) {
  for (const std::string& topic : s.topics)
    if (!can_match_topics(topic, absl::AsciiStrToLower(s.pattern_type) == "prefixed"))
      return error_at_line(
          member(node, "topic")->line,
          fmt::format(
              "no topic can match {}. Write a list as [a, b], and a prefix without * but with {}: prefixed",
              topic, kAclPattern));
  for (const auto* hosts : {&s.allow_hosts, &s.deny_hosts})
    for (const std::string& host : *hosts)
      if (!authorizer::HostPattern(host).is_valid())
        return error_at_line(
            node.line,
            fmt::format("the host {} must be *, an IP address or a CIDR block such as 10.0.0.0/24", host));
  return {};
}

Status read_acls(const YamlNode& node, ClusterSpec& spec) {
  config::Words keys{kAclPattern};
  for (const auto& list : kAclLists) keys.push_back(list.first);
  for (const auto& flag : kAclFlags) keys.push_back(flag.first);
  TRY(check_map(node, keys));
  AclSelection s;
  TRY(read(member(node, kAclPattern), s.pattern_type));
  for (const auto& [key, field] : kAclLists) TRY(read(member(node, key), s.*field));
  for (const auto& [key, field] : kAclFlags) TRY(read(member(node, key), s.*field));
  if (s.operations.empty() && !s.producer && !s.consumer)
    return wrong(node, "have `operation`, `producer: true` or `consumer: true`");
  const auto count = [](const auto&... lists) { return std::max<size_t>((lists.size() + ...), 1); };
  if (spec.acls.size() +
          count(s.allow_principals, s.deny_principals) * count(s.allow_hosts, s.deny_hosts) *
              count(s.topics, s.groups, s.transactional_ids, s.delegation_tokens, s.user_principals) >
      kMaxAcls)
    return error_at_line(node.line, fmt::format("a file can have at most {} ACLs", kMaxAcls));
  for (auto* hosts : {&s.allow_hosts, &s.deny_hosts})
    for (std::string& host : *hosts) host = matching_host(host);
  TRY(check_can_match(node, s));
  const auto acls = acls_to_add(s);
  if (!acls) return error_at_line(node.line, absl::StrReplaceAll(acls.error().message, {{"--", ""}}));
  for (const StandardAcl& acl : *acls) spec.acls.emplace(acl, node.line);
  return {};
}

Status read_quota(const YamlNode& node, ClusterSpec& spec) {
  TRY(check_map(node));
  QuotaEntity entity;
  for (const std::string_view type : {kQuotaUser, kQuotaClientId, kQuotaIp}) {
    std::string name;
    TRY(read(member(node, type), name));
    if (!name.empty())
      entity[std::string(type)] = name == kDefaultQuotaName ? std::nullopt : std::optional(name);
  }
  if (entity.empty() || entity.size() == node.children.size())
    return wrong(node, "have user, client-id or ip, and a quota");
  TRY(check_is_first(node, "the quotas of " + entity_text(entity), spec.quotas, entity));
  const auto at = spec.quotas.emplace(entity, ClusterSpec::Quota{node.line}).first;
  for (const YamlNode& entry : node.children) {
    if (entity.contains(entry.key)) continue;
    const auto value = parse_quota(entity, entry.key, entry.text);
    if (!value) return error_at_line(entry.line, value.error().message);
    at->second.values[entry.key] = *value;
  }
  return {};
}

Status read_schema(const YamlNode& node, ClusterSpec& spec) {
  TRY(check_map(node, {"file", "type", "reference", "proto-path", "compatibility"}));
  if (const auto first = std::ranges::find(spec.schemas, node.key, &ClusterSpec::Subject::name);
      first != spec.schemas.end())
    return error_at_line(node.line,
                         fmt::format("{} has subject {} already", first->line.text(node.line), node.key));
  ClusterSpec::Subject subject{node.line, node.key};
  TRY(read(member(node, "file"), subject.file.path));
  if (subject.file.path.empty()) return wrong(node, "have `file`");
  TRY(read(member(node, "type"), subject.file.type));
  absl::AsciiStrToLower(&subject.file.type);
  if (std::ranges::count(config::Words{"", "avro", "protobuf", "json"}, subject.file.type) == 0)
    return wrong(*member(node, "type"), "be avro, protobuf or json");
  TRY(read(member(node, "reference"), subject.file.references));
  TRY(read(member(node, "proto-path"), subject.file.import_dirs));
  if (const YamlNode* level = member(node, "compatibility")) {
    const auto parsed = parse_level(level->text);
    if (!parsed) return error_at_line(level->line, parsed.error().message);
    subject.level = *parsed;
  }
  spec.schemas.push_back(std::move(subject));
  return {};
}

Status read_entry(std::string_view section, const YamlNode& entry, ClusterSpec& spec) {
  for (const auto& [name, kind] : kConfigSections)
    if (section == name) return read_resource(kind, entry, spec);
  if (section == "schemas") return read_schema(entry, spec);
  if (section == "users") return read_user(entry, spec);
  return section == "acls" ? read_acls(entry, spec) : read_quota(entry, spec);
}

Status read_file(std::string_view bytes, std::string_view file, ClusterSpec& spec,
                 std::vector<Error>& errors) {
  TRY_ASSIGN(const YamlNode root, parse_yaml(bytes, file));
  if (root.kind == Kind::kNull) return error_at_line({0, file}, "the file is empty");
  TRY(check_map(root,
                {"topics", "brokers", "groups", "client-metrics", "users", "acls", "quotas", "schemas"}));
  for (const YamlNode& section : root.children) {
    if (section.key != "acls" && section.key != "quotas")
      TRY(check_map(section));
    else if (section.kind != Kind::kList && section.kind != Kind::kNull)
      return wrong(section, "be a list, with a dash before each entry");
    spec.sections.insert(section.key);
    for (const YamlNode& entry : section.children)
      if (const Status done = read_entry(section.key, entry, spec); !done) errors.push_back(done.error());
  }
  return {};
}

// ---- writing

using Warnings = std::vector<std::string>;

// Applying it later would undo or repeat a part of that operation.
bool belongs_to_an_operation(std::string_view key) {
  return key.contains(".replication.throttled.") || key == "replica.alter.log.dirs.io.max.bytes.per.second" ||
         key == "cordoned.log.dirs" || key == kDemotedBrokers || key == kAutoHealExcludedBrokers ||
         key == kRestoringKey || key.starts_with(kMirrorKey) || key == kCleanupPaused ||
         key == config::kRemoteSkippedOffsets;
}

// At its first start, the controller copies min.insync.replicas from its file into the configuration of all brokers (KIP-966).
bool is_stored_by_controller(const ClusterSpec::ResourceName& name, const ClusterSpec::Resource& resource,
                             const std::string& key) {
  const auto in_file = resource.inherited.find(key);
  return name == kAllBrokers && key == kMinInsyncKey && in_file != resource.inherited.end() &&
         resource.config.at(key).value == in_file->second;
}

void write_resource(const ClusterSpec::ResourceName& name, const ClusterSpec::Resource& resource,
                    YamlNode& section, Warnings& warnings) {
  YamlNode node{Kind::kMap, name.second.empty() ? "default" : name.second}, config{Kind::kMap, "config"};
  if (resource.partitions > 0) node.add("partitions", std::to_string(resource.partitions));
  if (resource.replication_factor > 0)
    node.add("replication-factor", std::to_string(resource.replication_factor));
  for (const auto& [key, setting] : resource.config) {
    if (belongs_to_an_operation(key) || is_stored_by_controller(name, resource, key)) continue;
    if (setting.value)
      config.add(key, *setting.value);
    else
      warnings.push_back(
          fmt::format("left out {} of {}: the cluster hides its value", key, resource_text(name)));
  }
  if (!config.children.empty()) node.children.push_back(std::move(config));
  if (!node.children.empty()) section.children.push_back(std::move(node));
}

void write_user(const Credentials& credentials, YamlNode& node) {
  YamlNode& mechanisms = node.add("mechanism", Kind::kList);
  std::set<int32_t> iterations;
  for (const auto& [mechanism, count] : credentials) {
    mechanisms.add("", std::string(sasl::name_of(mechanism)));
    iterations.insert(count);
  }
  if (iterations.size() == 1 && !iterations.contains(sasl::kMinScramIterations))
    node.add("iterations", std::to_string(*iterations.begin()));
}

std::string acl_word(AclField field, int8_t number) {
  return absl::StrReplaceAll(absl::AsciiStrToLower(std::string(acl_name(field, number))), {{"_", "-"}});
}

YamlNode acl_node(const StandardAcl& acl) {
  YamlNode node{Kind::kMap};
  const std::string permission = acl_word(AclField::kPermissionType, acl.permission_type),
                    type = acl_word(AclField::kResourceType, acl.resource_type);
  node.add(permission + "-principal", acl.principal);
  if (acl.host != "*") node.add(permission + "-host", acl.host);
  node.add(type == "user" ? "user-principal" : type, type == "cluster" ? "true" : acl.resource_name);
  if (acl.pattern_type != kAclPatternLiteral)
    node.add(std::string(kAclPattern), acl_word(AclField::kPatternType, acl.pattern_type));
  node.add("operation", Kind::kList).add("", acl_word(AclField::kOperation, acl.operation));
  return node;
}

void write_acls(const ClusterSpec& spec, YamlNode& section, Warnings& warnings) {
  std::map<StandardAcl, size_t> entries;  // without the operation
  for (const auto& entry : spec.acls) {
    StandardAcl acl = entry.first;
    YamlNode node = acl_node(acl);
    if (ClusterSpec read_back; !read_acls(node, read_back) || !read_back.acls.contains(acl)) {
      warnings.push_back("left out an ACL that `moldau apply` would refuse or spell differently: " +
                         acl_text(acl));
      continue;
    }
    acl.operation = kAclAny;
    const auto [at, is_new] = entries.emplace(acl, section.children.size());
    if (is_new)
      section.children.push_back(std::move(node));
    else
      section.children[at->second].children.back().children.push_back(node.children.back().children.front());
  }
}

void write_quotas(const ClusterSpec& spec, YamlNode& section, Warnings& warnings) {
  for (const auto& [entity, quota] : spec.quotas) {
    YamlNode node{Kind::kMap};
    for (const auto& [type, name] : entity) node.add(type, name.value_or(std::string(kDefaultQuotaName)));
    for (const auto& [key, value] : quota.values) node.add(key, fmt::to_string(value));
    if (ClusterSpec read_back; read_quota(node, read_back) && read_back.quotas.contains(entity))
      section.children.push_back(std::move(node));
    else
      warnings.push_back("left out quotas that the file cannot name: those of " + entity_text(entity));
  }
}

YamlNode tree_of(const ClusterSpec& spec, Warnings& warnings) {
  YamlNode root{Kind::kMap};
  for (const auto& [title, kind] : kConfigSections) {
    YamlNode& section = root.add(std::string(title), Kind::kMap);
    for (const auto& [name, resource] : spec.resources)
      if (name.first == kind) write_resource(name, resource, section, warnings);
  }
  YamlNode& users = root.add("users", Kind::kMap);
  for (const auto& [name, user] : spec.users) write_user(user.credentials, users.add(name, Kind::kMap));
  write_acls(spec, root.add("acls", Kind::kList), warnings);
  write_quotas(spec, root.add("quotas", Kind::kList), warnings);
  std::erase_if(root.children, [](const YamlNode& section) { return section.children.empty(); });
  return root;
}

json::Value json_of(const YamlNode& node) {
  if (node.kind < Kind::kList) return json::Value(node.text);
  json::Value out = node.kind == Kind::kMap ? json::Value(json::Object()) : json::Value(json::Array());
  for (const YamlNode& child : node.children) {
    if (out.is_object())
      out.get_object()[child.key] = json_of(child);
    else
      out.get_array().push_back(json_of(child));
  }
  return out;
}

}  // namespace
}  // namespace spec_file

void add_spec_file(std::string_view bytes, std::string_view file, ClusterSpec& spec,
                   std::vector<Error>& errors) {
  if (const Status done = spec_file::read_file(bytes, file, spec, errors); !done)
    errors.push_back(done.error());
}

ClusterSpec parse_spec(std::string_view bytes, std::vector<Error>& errors) {
  ClusterSpec spec;
  add_spec_file(bytes, {}, spec, errors);
  return spec;
}

Result<std::string> format_spec(const ClusterSpec& spec, Format format, std::vector<std::string>& warnings) {
  const YamlNode root = spec_file::tree_of(spec, warnings);
  return format == Format::kJson ? json::serialize(spec_file::json_of(root)) + "\n" : format_yaml(root);
}

}  // namespace moldau::cli

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <ostream>
#include <set>

#include "cli/command_line.h"
#include "cli/security/acl_selection.h"
#include "cli/security/option_checks.h"
#include "cli/security/security_commands.h"
#include "operations/access/acls.h"
#include "operations/access/unmatched.h"

namespace moldau::cli {
namespace {

struct AclOptions {
  AclSelection selection;
  bool dry_run = false, yes = false;
};

void print_acls(Session& session, const AclSet& acls) {
  Table table{
      "acls",
      {"resource_type", "resource_name", "pattern_type", "principal", "host", "operation", "permission"},
      {}};
  for (const StandardAcl& acl : acls)
    table.rows.push_back({acl_name(AclField::kResourceType, acl.resource_type), acl.resource_name,
                          acl_name(AclField::kPatternType, acl.pattern_type), acl.principal, acl.host,
                          acl_name(AclField::kOperation, acl.operation),
                          acl_name(AclField::kPermissionType, acl.permission_type)});
  print(session.out, session.format, table);
}

Result<AclSet> with_failures_printed(Session& session, Result<AclChanges> result) {
  TRY_ASSIGN(AclChanges changes, std::move(result));
  for (const Error& failure : changes.failures) session.failed(failure);
  return std::move(changes.done);
}

Status run_acl_list(Session& session, const AclSelection& selection) {
  TRY_ASSIGN(const auto filters, filters_to_list(selection));
  TRY_ASSIGN(const AclSet acls, find_acls(session.cluster, filters));
  print_acls(session, acls);
  return {};
}

void warn_of_unmatched(Session& session, const std::vector<StandardAcl>& acls) {
  std::set<std::string> warnings;
  for (const StandardAcl& acl : acls)
    for (const std::string& warning : acl_warnings(acl))
      if (warnings.insert(warning).second) session.warn(warning);
}

Status run_acl_add(Session& session, const AclOptions& options) {
  TRY_ASSIGN(const auto acls, acls_to_add(options.selection));
  warn_of_unmatched(session, acls);
  if (options.dry_run) {
    print_acls(session, AclSet(acls.begin(), acls.end()));
    session.note_dry_run();
    return {};
  }
  TRY_ASSIGN(const AclSet added, with_failures_printed(session, create_acls(session.cluster, acls)));
  if (!added.empty() || session.format == Format::kJson) print_acls(session, added);
  if (!added.empty()) session.conclude(fmt::format("Added {}.", count_phrase(std::ssize(added), "ACL")));
  return {};
}

Status run_acl_remove(Session& session, const AclOptions& options) {
  TRY_ASSIGN(const auto filters, filters_to_remove(options.selection));
  const bool names_principal =
      !options.selection.allow_principals.empty() || !options.selection.deny_principals.empty();
  if (!options.dry_run && !options.yes && (session.interactive || !names_principal)) {
    TRY_ASSIGN(const AclSet matching, find_acls(session.cluster, filters));
    std::vector<std::string> losses;
    for (const StandardAcl& acl : matching) losses.push_back("this removes " + acl_text(acl));
    TRY(session.allow(losses, false));
  }
  TRY_ASSIGN(const AclSet removed,
             options.dry_run ? find_acls(session.cluster, filters)
                             : with_failures_printed(session, delete_acls(session.cluster, filters)));
  if (!removed.empty() || session.format == Format::kJson) print_acls(session, removed);
  if (!removed.empty() && !options.dry_run)
    session.conclude(fmt::format("Removed {}.", count_phrase(std::ssize(removed), "ACL")));
  if (removed.empty() && session.exit_code == kDone)
    session.warn(
        "no ACL matches. The pattern type, host and operation must match too; `moldau acl list` shows them");
  if (options.dry_run) session.note_dry_run();
  return {};
}

void add_names_option(CLI::App& app, const std::string& name, AclSelection::Names& values,
                      const std::string& description) {
  app.add_option(name, values, description + "; may be repeated")
      ->allow_extra_args(false)
      ->check(refuse_empty_value);
}

void add_resource_options(CLI::App& app, AclSelection& s, const std::vector<std::string>& pattern_types) {
  add_names_option(app, "--topic", s.topics, "a topic, or '*'");
  add_names_option(app, "--group", s.groups, "a group, or '*'");
  app.add_flag("--cluster", s.cluster, "the cluster");
  add_names_option(app, "--transactional-id", s.transactional_ids, "a transactional id, or '*'");
  add_names_option(app, "--delegation-token", s.delegation_tokens, "a token id, or '*'");
  add_names_option(app, "--user-principal", s.user_principals, "the owner of tokens, as in User:alice");
  app.add_option("--resource-pattern-type", s.pattern_type, "how the names of resources are compared")
      ->check(CLI::IsMember(pattern_types, CLI::ignore_case))
      ->capture_default_str();
}

void add_entry_options(CLI::App& app, AclOptions& options) {
  AclSelection& s = options.selection;
  add_names_option(app, "--allow-principal", s.allow_principals, "as in User:alice, or 'User:*'");
  add_names_option(app, "--deny-principal", s.deny_principals, "as in User:alice, or 'User:*'");
  add_names_option(app, "--allow-host", s.allow_hosts,
                   "an address or CIDR block of the allowed principals (default '*')");
  add_names_option(app, "--deny-host", s.deny_hosts,
                   "an address or CIDR block of the denied principals (default '*')");
  add_names_option(app, "--operation", s.operations, "such as read, write or describe-configs (default all)");
  app.add_flag("--producer", s.producer,
               "write, describe and create the topics; write and describe the transactional ids");
  app.add_flag("--consumer", s.consumer, "read and describe the topics; read the groups");
  app.add_flag("--idempotent", s.idempotent,
               "with --producer: idempotent-write on the cluster, for brokers before Kafka 2.8");
  app.add_flag("--dry-run", options.dry_run, "show the ACLs and change nothing");
}

void add_acl_actions(CommandLine& line) {
  const std::vector<std::string> filter_types{"literal", "prefixed", "match", "any"};
  auto listed = std::make_shared<AclSelection>();
  listed->pattern_type = "any";
  CLI::App& list = line.add("list", "list all ACLs, or those of some resources or principals",
                            [listed](Session& s) { return run_acl_list(s, *listed); });
  add_resource_options(list, *listed, filter_types);
  add_names_option(list, "--principal", listed->principals, "as in User:alice");

  auto added = std::make_shared<AclOptions>();
  CLI::App& add = line.add("add", "allow or deny operations on resources",
                           [added](Session& s) { return run_acl_add(s, *added); });
  add_resource_options(add, added->selection, {"literal", "prefixed"});
  add_entry_options(add, *added);

  auto removed = std::make_shared<AclOptions>();
  CLI::App& remove =
      line.add("remove", "remove what the same options add; without a principal, all ACLs of the resources",
               [removed](Session& s) { return run_acl_remove(s, *removed); });
  add_resource_options(remove, removed->selection, filter_types);
  add_entry_options(remove, *removed);
  remove.add_flag("-y,--yes", removed->yes, "do not ask; a script needs this if it names no principal");
}

}  // namespace

ClientCommand acl_command() {
  return {"acl", "list, add and remove ACLs", add_acl_actions};
}

}  // namespace moldau::cli

#include "cli/usage/examples.h"

#include <string>

namespace moldau::cli {
namespace {

// The two actions that come first here are those whose examples their command shows.
constexpr UsageExample kExamples[] = {
    {"run", "Run the tests beside a temporary broker that has the topic orders",
     "moldau run --topic orders:3 -- pytest"},
    {"run", "Run them beside three nodes, with the topics and configurations of a file",
     "moldau run --nodes 3 --apply cluster.yaml -- pytest"},

    {"topic create", "Create a topic with 6 partitions and 3 replicas",
     "moldau topic create payments -p 6 -r 3"},
    {"topic create", "Create a compacted topic, unless it exists",
     "moldau topic create customers -r 3 -c cleanup.policy=compact --if-not-exists"},
    {"topic describe", "Show the leader, replicas and offsets of each partition",
     "moldau topic describe orders"},
    {"topic describe", "Find the partitions of all topics that have a replica outside the ISR",
     "moldau topic describe --under-replicated"},
    {"topic list", "List the topics of your applications", "moldau topic list --exclude-internal"},
    {"topic list", "Find the topics that take the most disk space", "moldau topic list --sizes"},
    {"topic alter", "Grow a topic to 12 partitions; keys then map to other partitions",
     "moldau topic alter payments --partitions 12"},
    {"topic delete", "Delete a topic and all its records", "moldau topic delete payments"},
    {"topic undelete", "Bring a deleted topic back", "moldau topic undelete payments"},
    {"topic trim", "Show how much space deleting the records older than 7 days would free",
     "moldau topic trim orders --before -7d --dry-run"},
    {"topic trim", "Delete the records before offset 100 of partition 0",
     "moldau topic trim orders --partition 0 --before 100"},

    {"config describe", "Show the keys that are set on a topic", "moldau config describe topic orders"},
    {"config describe", "Show every key of broker 1, with the defaults",
     "moldau config describe broker 1 --all"},
    {"config alter", "Keep the records of a topic for 3 days",
     "moldau config alter topic orders --set retention.ms=259200000"},
    {"config alter", "Change a key on all brokers, without a restart",
     "moldau config alter broker default --set message.max.bytes=2097152"},
    {"config check", "Check a node's file before you restart the node",
     "moldau config check server.properties"},

    {"schema register", "Add a version to the subject of a topic's values",
     "moldau schema register orders-value order.avsc"},
    {"schema list", "List the subjects", "moldau schema list"},
    {"schema show", "Print the latest schema of a subject", "moldau schema show orders-value"},
    {"schema check", "Check that the registry would accept a changed schema",
     "moldau schema check order.avsc --subject orders-value"},
    {"schema check", "Check that consumers with a changed schema can read old records",
     "moldau schema check order.avsc --against released/order.avsc"},
    {"schema check", "Check that producers and consumers can be upgraded in any order",
     "moldau schema check order.avsc --against released/order.avsc --compatibility full"},

    {"group describe", "Show a group's members, and its lag in each partition",
     "moldau group describe billing"},
    {"group describe", "Show the same for all groups", "moldau group describe"},
    {"group reset-offsets", "Replay the last 24 hours; stop the group's consumers first",
     "moldau group reset-offsets billing --topic orders --by-duration 24h --execute"},
    {"group reset-offsets", "Show which offsets the group would get if it skipped to the end",
     "moldau group reset-offsets billing --all-topics --to-latest"},
    {"group list", "Find the group whose unread records have waited longest", "moldau group list --sort age"},
    {"group list", "List the groups that have no members", "moldau group list --state Empty"},
    {"group delete", "Delete a group and its committed offsets", "moldau group delete old-billing"},
    {"group delete-offsets", "Delete the offsets of a topic that the group no longer reads",
     "moldau group delete-offsets billing --topic refunds"},

    {"produce", "Send one record with the key alice and the value book",
     "echo 'alice:book' | moldau produce orders --key-separator :"},
    {"produce", "Send each line of a file as a record, in compressed batches",
     "moldau produce orders --compression zstd < orders.txt"},

    {"consume", "Print the last 10 records of each partition, then exit",
     "moldau consume orders --from -10 --exit"},
    {"consume", "Find the records of the last hour that contain alice",
     "moldau consume orders --from -1h --exit --filter alice --fields partition,offset,key,value"},

    {"cluster health", "Check the cluster, and list its problems", "moldau cluster health"},
    {"cluster health", "After a restart, wait up to 10 minutes until the cluster is healthy",
     "moldau cluster health --wait --max-wait 10m"},
    {"cluster init", "Write the files of three secured nodes into the folder prod",
     "moldau cluster init prod a b c"},
    {"cluster init", "Renew the certificates of all its nodes", "moldau cluster init prod --renew"},
    {"cluster describe", "Show the controller, the brokers and their free disk space",
     "moldau cluster describe"},
    {"cluster brokers", "Show each broker's version, and how many partitions it leads",
     "moldau cluster brokers"},

    {"reassign plan", "Show the moves that would even out the brokers, as after adding one",
     "moldau reassign plan --balance"},
    {"reassign plan", "Save a plan that moves the replicas of a topic off broker 1",
     "moldau reassign plan orders --from 1 --format json > plan.json"},
    {"reassign start", "Even out the brokers at up to 50 MB/s each, and wait for the end",
     "moldau reassign start --balance --throttle 50MB"},
    {"reassign start", "Start the moves of a saved plan, without waiting",
     "moldau reassign start --file plan.json"},
    {"reassign wait", "Wait until all moves have ended", "moldau reassign wait"},
    {"reassign list", "List the partitions that are moving", "moldau reassign list"},
    {"reassign progress", "Show how far the running moves are", "moldau reassign progress"},
    {"reassign progress", "Show which moves of a plan are complete",
     "moldau reassign progress --file plan.json"},
    {"reassign cancel", "Cancel the moves of one topic", "moldau reassign cancel orders"},
    {"reassign cancel", "Cancel all moves", "moldau reassign cancel --all"},

    {"broker safe-to-stop", "Check that every partition and the quorum stay available without node 2",
     "moldau broker safe-to-stop 2"},
    {"broker safe-to-stop", "In a rolling restart, wait until node 3 may stop",
     "moldau broker safe-to-stop 3 --wait"},
    {"broker list", "List the brokers", "moldau broker list"},
    {"broker demote", "Move the leaderships off broker 2 before maintenance", "moldau broker demote 2"},
    {"broker promote", "Let broker 2 lead again after maintenance", "moldau broker promote 2"},
    {"broker decommission", "Show the moves that would empty broker 4",
     "moldau broker decommission 4 --dry-run"},
    {"broker decommission", "Empty broker 4 at up to 50 MB/s, and leave it registered",
     "moldau broker decommission 4 --throttle 50MB --drain-only"},

    {"elect preferred", "Give every partition its preferred leader, as after a restart",
     "moldau elect preferred --all"},
    {"elect preferred", "Do that for two partitions of a topic",
     "moldau elect preferred orders --partition 0,2"},
    {"elect unclean", "Show which replicas could lead the offline partitions, and what would be lost",
     "moldau elect unclean --all --dry-run"},

    {"apply", "Show how the cluster differs from a file", "moldau apply cluster.yaml --dry-run"},
    {"apply", "Create and update what the file describes", "moldau apply cluster.yaml"},

    {"export", "Save the topics, configurations, users, ACLs and quotas in a file",
     "moldau export > cluster.yaml"},

    {"quota set", "Limit what the user alice produces to 10 MB/s on each broker",
     "moldau quota set --user alice producer_byte_rate=10MB"},
    {"quota set", "Limit what each client id without a quota of its own consumes",
     "moldau quota set --default-client-id consumer_byte_rate=50MB"},
    {"quota list", "List all quotas", "moldau quota list"},
    {"quota describe", "Show which quotas apply to the user alice with the client id shop",
     "moldau quota describe --user alice --client-id shop"},
    {"quota delete", "Remove the limit on what alice produces",
     "moldau quota delete --user alice producer_byte_rate"},

    {"acl add", "Let alice produce to a topic",
     "moldau acl add --allow-principal User:alice --producer --topic orders"},
    {"acl add", "Let bob consume a topic in the group billing",
     "moldau acl add --allow-principal User:bob --consumer --topic orders --group billing"},
    {"acl list", "List the ACLs of a user", "moldau acl list --principal User:alice"},
    {"acl list", "List every ACL that applies to a topic, also through a prefix or '*'",
     "moldau acl list --topic orders --resource-pattern-type match"},
    {"acl remove", "Take from alice the right to produce to a topic",
     "moldau acl remove --allow-principal User:alice --producer --topic orders"},

    {"user set", "Create a user or change its password; a terminal asks for the password",
     "moldau user set alice"},
    {"user set", "Read the password from a file", "moldau user set bob --password-file password.txt"},
    {"user list", "List the SCRAM users", "moldau user list"},
    {"user describe", "Show the mechanisms with which alice can log in", "moldau user describe alice"},
    {"user delete", "Delete a user's credentials, which closes its connections", "moldau user delete bob"},
};

}  // namespace

std::vector<UsageExample> examples_of(std::string_view path) {
  const size_t space = path.find(' ');
  if (space == std::string_view::npos) return {};
  const std::string_view command = path.substr(space + 1);
  const std::string action_prefix = std::string(command) + " ";
  std::vector<UsageExample> found;
  for (const UsageExample& example : kExamples) {
    const bool is_of_next_action = example.command.starts_with(action_prefix) &&
                                   (found.empty() || found.back().command != example.command);
    if (example.command == command || (is_of_next_action && found.size() < 2)) found.push_back(example);
  }
  return found;
}

}  // namespace moldau::cli

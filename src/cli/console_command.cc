#include "cli/console_command.h"

#include <ostream>

#include "base/escape.h"
#include "cli/command_line.h"
#include "operations/admin/text_reports.h"
#include "security/authorizer/trusted_networks.h"

namespace moldau::cli {
namespace {

Status print_console_link(Session& session) {
  TRY_ASSIGN(std::string link, request_node_text(session.cluster, ReportKind::kConsoleLink));
  TRY_ASSIGN(const io::Endpoint node, session.cluster.reachable());
  if (link.empty())
    return invalid_config("the node at " + node.text() + " has its console or its admin port turned off");
  const std::string address = node.text();
  if (const size_t host = link.find("://:"); host != std::string::npos)
    link.insert(host + 3, address.substr(0, address.rfind(':')));
  else if (link.contains("://127.0.0.1:") && !authorizer::is_loopback_host(node.host))
    session.warn("the console listens only on the machine " + node.host +
                 ". From another one, forward its port with ssh -L");
  if (session.format == Format::kJson)
    print(session.out, session.format, Description{{{"console", link}}, {}});
  else
    session.out << escape_controls(link) << '\n';
  return {};
}

}  // namespace

ClientCommand console_command() {
  return {"console", "print the link to the bootstrap server's web console, with its token",
          [](CommandLine& line) { line.only(print_console_link); }};
}

}  // namespace moldau::cli

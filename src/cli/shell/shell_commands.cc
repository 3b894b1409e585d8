#include "cli/shell/shell_commands.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <filesystem>
#include <ostream>

#include "base/escape.h"
#include "cli/shell/completion_scripts.h"
#include "cli/shell/context_store.h"
#include "client/endpoints.h"
#include "client/registry/settings.h"

namespace moldau::cli {
namespace {

Result<std::string> normalize_registry_urls(std::string_view list) {
  const auto urls = registry::parse_registry_urls("--schema-registry", list);
  if (!urls) return invalid_request(urls.error().message);
  std::string text;
  for (const http::Url& url : *urls) text += (text.empty() ? "" : ",") + url.text();
  return text;
}

// The addresses in the form that the file stores.
Result<std::string> normalize_addresses(std::string_view option, std::string_view text,
                                        uint16_t default_port) {
  TRY_ASSIGN(const auto endpoints, parse_endpoints(option, text, default_port));
  std::string joined;
  for (const io::Endpoint& at : endpoints) joined += (joined.empty() ? "" : ",") + at.text();
  return joined;
}

class ContextCommand {
 public:
  ContextCommand() : app_(std::string(kContextDescription), "moldau context") {
    app_.require_subcommand(1);
    CLI::App& add = *app_.add_subcommand("add", "save a new context");
    add.add_option("NAME", given_.name, "the context's name")->required();
    add.add_option("-b,--bootstrap-server", given_.bootstrap_servers,
                   "brokers to connect to first, as host:port,host:port")
        ->required();
    add.add_option("--admin", given_.admin, "admin ports of the controllers, for `moldau controller`");
    add.add_option("--command-config", given_.command_config,
                   "a file with Java client properties for TLS and SASL; the context stores its path")
        ->check(CLI::ExistingFile.description(""));
    add.add_option("--schema-registry", given_.schema_registry,
                   "the schema registry of `moldau consume` and `moldau produce`")
        ->type_name("URL");
    app_.add_subcommand("use", "make a context the default of all commands")
        ->add_option("NAME", given_.name, "the context's name, or `none`")
        ->required();
    app_.add_subcommand("list", "list the contexts")
        ->add_option("--format", format_, "the format of the output")
        ->check(CLI::IsMember({"table", "json"}))
        ->capture_default_str();
    app_.add_subcommand("remove", "remove a context")
        ->add_option("NAME", given_.name, "the context's name")
        ->required();
  }

  const CLI::App& app() const { return app_; }

  int run(std::span<const std::string> args, std::ostream& out, std::ostream& err) {
    if (const auto code = parse_arguments(app_, args, out, err)) return *code;
    const std::string action = app_.get_subcommands().front()->get_name();
    const Status done = action == "add"    ? add(out)
                        : action == "use"  ? use(out, err)
                        : action == "list" ? list(out)
                                           : remove(out);
    if (done) return kDone;
    err << "moldau context " << action << ": " << escape_controls(done.error().message) << '\n';
    return done.error().code == ErrorCode::kInvalidRequest ? kWrongUse : kRefused;
  }

 private:
  Status add(std::ostream& out) {
    TRY_ASSIGN(given_.bootstrap_servers,
               normalize_addresses("--bootstrap-server", given_.bootstrap_servers, 9092));
    if (!given_.admin.empty()) {
      TRY_ASSIGN(given_.admin, normalize_addresses("--admin", given_.admin, 9404));
    }
    TRY_ASSIGN(given_.schema_registry, normalize_registry_urls(given_.schema_registry));
    std::error_code ignored;
    if (!given_.command_config.empty())
      given_.command_config = std::filesystem::absolute(given_.command_config, ignored).string();
    TRY(edit_contexts([this](ContextFile& file) { return file.add(given_); }));
    out << fmt::format("Added context {0}. Select it with `moldau context use {0}` or --context {0}.\n",
                       given_.name);
    return {};
  }

  Status use(std::ostream& out, std::ostream& err) {
    TRY(edit_contexts([this](ContextFile& file) { return file.use(given_.name); }));
    out << (given_.name == kNoContext ? "No context is current.\n"
                                      : fmt::format("The current context is {}.\n", given_.name));
    if (const std::string other = context_from_environment(); !other.empty() && other != given_.name)
      err << "moldau context use: MOLDAU_CONTEXT=" << escape_controls(other)
          << " overrides it in this shell\n";
    return {};
  }

  Status list(std::ostream& out) const {
    TRY_ASSIGN(const ContextFile file, load_contexts());
    std::string current = context_from_environment();
    if (current.empty()) current = file.current();
    Table table{"contexts", {"name", "current", "bootstrap_servers", "admin"}, {}};
    for (const Context& context : file.contexts())
      table.rows.push_back({context.name, context.name == current, context.bootstrap_servers,
                            context.admin.empty() ? Cell() : Cell(context.admin)});
    print(out, format_ == "json" ? Format::kJson : Format::kTable, table);
    if (!current.empty() && current != kNoContext && !file.find(current))
      return invalid_config(fmt::format("the selected context '{}' does not exist", current));
    return {};
  }

  Status remove(std::ostream& out) {
    TRY(edit_contexts([this](ContextFile& file) { return file.remove(given_.name); }));
    out << fmt::format("Removed context {}.\n", given_.name);
    return {};
  }

  CLI::App app_;
  Context given_;
  std::string format_ = "table";
};

struct CompletionCommand {
  CompletionCommand() : app(std::string(kCompletionDescription), "moldau completion") {
    app.add_option("SHELL", shell, "the shell that loads the script")
        ->required()
        ->check(CLI::IsMember({"bash", "zsh", "fish"}));
  }

  CLI::App app;
  std::string shell;
};

}  // namespace

int run_context_command(std::span<const std::string> args, std::ostream& out, std::ostream& err) {
  return ContextCommand().run(args, out, err);
}

int run_completion_command(std::span<const std::string> args, const std::function<CommandSyntax()>& program,
                           std::ostream& out, std::ostream& err) {
  CompletionCommand command;
  if (const auto code = parse_arguments(command.app, args, out, err)) return *code;
  const CommandSyntax root = program();
  out << (command.shell == "bash"  ? bash_completion(root)
          : command.shell == "zsh" ? zsh_completion(root)
                                   : fish_completion(root));
  return kDone;
}

CommandSyntax context_syntax() {
  return syntax_of(ContextCommand().app());
}

CommandSyntax completion_syntax() {
  return syntax_of(CompletionCommand().app);
}

}  // namespace moldau::cli

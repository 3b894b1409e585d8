#include "cli/shell/context_store.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <sys/stat.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>

#include "cli/playground/folder.h"
#include "cli/playground/logins.h"
#include "client/endpoints.h"
#include "io/posix/descriptor.h"
#include "io/posix/posix_file_system.h"

namespace moldau::cli {
namespace {

constexpr int64_t kMaxContextFileBytes = 1 << 20;

// Empty if there is no home directory.
std::filesystem::path contexts_path() {
  const char* config = std::getenv("XDG_CONFIG_HOME");
  if (config && *config == '/') return std::filesystem::path(config) / "moldau/contexts";
  const char* home = std::getenv("HOME");
  return home && *home ? std::filesystem::path(home) / ".config/moldau/contexts" : std::filesystem::path();
}

Result<ContextFile> parse_and_check(std::string_view bytes) {
  if (std::ssize(bytes) > kMaxContextFileBytes) return invalid_config("the file is larger than 1 MiB");
  TRY_ASSIGN(ContextFile file, ContextFile::parse(bytes));
  for (const Context& context : file.contexts()) {
    TRY(client::parse_endpoints(fmt::format("[{}]: bootstrap.servers", context.name),
                                context.bootstrap_servers, 9092));
    if (!context.admin.empty())
      TRY(client::parse_endpoints(fmt::format("[{}]: admin", context.name), context.admin, 9404));
  }
  return file;
}

Status edit_locked(const std::filesystem::path& path, const std::function<Status(ContextFile&)>& edit) {
  std::error_code error;
  std::filesystem::create_directories(path.parent_path(), error);
  if (error) return invalid_config(fmt::format("{}: {}", path.parent_path().string(), error.message()));
  const io::Descriptor folder(::open(path.parent_path().c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!folder || ::flock(folder.get(), LOCK_EX) != 0)
    return invalid_config(
        fmt::format("cannot lock {}: {}", path.parent_path().string(), std::strerror(errno)));
  TRY_ASSIGN(ContextFile file, load_contexts());
  TRY(edit(file));
  const std::string text = file.text();
  TRY(parse_and_check(text));  // never write a file that the next command refuses
  const std::filesystem::path target = std::filesystem::canonical(path, error);  // keeps a symbolic link
  const auto written = io::PosixFileSystem().replace(error ? path : target, as_bytes(text));
  if (!written) return invalid_config(written.error().message);
  return {};
}

}  // namespace

Result<ContextFile> load_contexts() {
  const std::string path = contexts_path();
  std::error_code ignored;  // service accounts often have a home directory that they cannot enter
  if (path.empty() || !std::filesystem::exists(path, ignored)) return ContextFile();
  const auto bytes = io::PosixFileSystem().read_whole(path, kMaxContextFileBytes + 1);
  if (!bytes) return invalid_config(bytes.error().message);
  auto file = parse_and_check(*bytes);
  if (!file) return invalid_config(fmt::format("{}: {}", path, file.error().message));
  return file;
}

Status edit_contexts(const std::function<Status(ContextFile&)>& edit) {
  const std::filesystem::path path = contexts_path();
  if (path.empty()) return invalid_config("set XDG_CONFIG_HOME or HOME: contexts are stored there");
  const mode_t previous = ::umask(S_IRWXG | S_IRWXO);
  Status edited = edit_locked(path, edit);
  ::umask(previous);
  return edited;
}

std::string context_from_environment() {
  const char* name = std::getenv("MOLDAU_CONTEXT");
  return name ? name : "";
}

Result<std::optional<Context>> select_context(const std::string& name) {
  std::string selected = name.empty() ? context_from_environment() : name;
  // Under `moldau run`. The current context may be a real cluster.
  const char *servers = std::getenv("KAFKA_BOOTSTRAP_SERVERS"),
             *run = std::getenv(playground::kRunFolderVariable);
  if (servers && run && (selected.empty() || selected == kNoContext))
    return std::optional(
        Context{.bootstrap_servers = servers, .command_config = playground::admin_login_file(run)});
  if (selected == kNoContext) return std::optional<Context>();
  TRY_ASSIGN(const ContextFile file, load_contexts());
  if (selected.empty()) selected = file.current();
  if (selected.empty()) return std::optional<Context>();
  TRY_ASSIGN(Context context, file.find(selected));
  return std::optional(std::move(context));
}

}  // namespace moldau::cli

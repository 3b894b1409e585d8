#include "cli/init/init_action.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/file.h>
#include <sys/stat.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstring>
#include <filesystem>
#include <ostream>

#include "base/escape.h"
#include "base/text_decoder.h"
#include "cli/init/cluster_layout.h"
#include "cli/security/option_checks.h"
#include "cli/shell/context_store.h"
#include "config/value.h"
#include "io/posix/descriptor.h"
#include "io/posix/posix_file_system.h"
#include "io/posix/posix_sources.h"
#include "security/authorizer/trusted_networks.h"
#include "security/sasl/scram_salt.h"
#include "security/tls/authority.h"

namespace moldau::cli {
namespace {

namespace fs = std::filesystem;

struct InitOptions {
  std::string folder, config_dir, data_dir;
  std::vector<std::string> hosts;
  bool renew = false;
};

class ClusterFolder {
 public:
  explicit ClusterFolder(const InitOptions& options) : options_(options) {}

  // Everything that the arguments can get wrong is refused before the first write.
  Status run() {
    TRY(read_arguments());
    TRY(read_layout());
    TRY(add_context(load_contexts()));
    TRY(lock());
    if (!exists(kLayoutFile) || adds_hosts_) TRY(write(kLayoutFile, layout_.text()));
    TRY(write_secrets());
    for (size_t i = 0; i < layout_.hosts.size(); ++i)
      if (hosts_.empty() || std::ranges::count(hosts_, layout_.hosts[i]) > 0) TRY(write_node(i));
    if (!is_new_) return {};
    return edit_contexts(
        [this](ContextFile& file) { return file.find(name_) ? Status() : file.add(context()); });
  }

  void report(Format format, std::ostream& out) const {
    if (format == Format::kJson)
      return print(out, format,
                   Description{{{"folder", root_.string()}, {"context", name_}, {"written", written_}}, {}});
    if (written_.empty()) {
      out << escape_controls(options_.folder) << " has all files already.\n";
      return;
    }
    for (const std::string& path : written_)
      out << "wrote " << escape_controls((fs::path(options_.folder) / path).string()) << '\n';
    if (is_new_ || adds_hosts_)
      out << fmt::format("The cluster {} has {}: {}. {}\n", name_,
                         count_phrase(std::ssize(layout_.hosts), "node"), fmt::join(layout_.hosts, ", "),
                         layout_.controllers > 1
                             ? "The first three are its controllers."
                             : "It stops whenever the first one, its only controller, does.");
    const std::string nodes = (fs::path(options_.folder) / "nodes/HOST").string();
    std::string advice =
        layout_.config_dir.empty()
            ? fmt::format("Start each new node with `moldau start {}/server.properties`.", nodes)
            : fmt::format(
                  "Copy the files of {} to {} on each new host, for the user that runs the node, and start "
                  "the node.",
                  nodes, layout_.config_dir);
    if (options_.renew)
      advice = layout_.config_dir.empty()
                   ? "The nodes load their certificates without a restart."
                   : fmt::format("Copy {}/node.pem to {} on each host. The nodes load it without a restart.",
                                 nodes, layout_.config_dir);
    out << escape_controls(advice) << '\n';
    if (is_new_)
      out << escape_controls(fmt::format("Then run `moldau cluster health --wait --context {}`.", name_))
          << '\n';
  }

 private:
  static constexpr std::string_view kLayoutFile = "cluster.properties";
  using Maker = std::function<Result<std::string>()>;

  bool exists(const fs::path& path) const {
    std::error_code ignored;
    return fs::exists(fs::symlink_status(root_ / path, ignored));
  }

  Status read_arguments() {
    std::error_code error;
    root_ = fs::absolute(options_.folder, error).lexically_normal();
    if (!root_.has_filename()) root_ = root_.parent_path();
    name_ = root_.filename().string();
    for (const std::string& path : {root_.string(), options_.config_dir, options_.data_dir})
      if (!path.empty() && (!path.starts_with('/') || path.contains(',') || escape_controls(path) != path))
        return invalid_request(path + ": give an absolute path, without commas and control characters");
    for (const std::string& given : options_.hosts) {
      TRY_ASSIGN(std::string host, normalize_host(given));
      if (std::ranges::count(hosts_, host) > 0)
        return invalid_request("the host " + host + " is given twice");
      hosts_.push_back(std::move(host));
    }
    return {};
  }

  Status plan_new_cluster() {
    std::error_code error;
    if (exists("") && !fs::is_empty(root_, error))
      return invalid_config(options_.folder + " holds other files. Name a new or empty folder");
    if (hosts_.empty() || options_.renew)
      return invalid_request(
          options_.folder +
          " has no cluster. For a new one, give a name and the hosts: moldau cluster init prod a b c");
    // Two voters would both be needed.
    constexpr size_t kVoters = 3;
    layout_ = {{}, hosts_.size() >= kVoters ? kVoters : 1, options_.config_dir, options_.data_dir};
    if (!authorizer::is_loopback_host(hosts_.front())) {
      if (layout_.config_dir.empty()) layout_.config_dir = "/etc/moldau";
      if (layout_.data_dir.empty()) layout_.data_dir = "/var/lib/moldau";
    } else if (!options_.config_dir.empty() || !options_.data_dir.empty()) {
      return invalid_request(
          "nodes on loopback addresses run in their folders, so they take no --config-dir or --data-dir");
    }
    return {};
  }

  Status read_layout() {
    if (exists(kLayoutFile)) {
      TRY_ASSIGN(const std::string text, read(kLayoutFile));
      TRY_ASSIGN(layout_, about(kLayoutFile, ClusterLayout::parse(text)));
      if ((!options_.config_dir.empty() && options_.config_dir != layout_.config_dir) ||
          (!options_.data_dir.empty() && options_.data_dir != layout_.data_dir))
        return invalid_request(fmt::format(
            "the cluster has other directories. For its next nodes, change them in {}", kLayoutFile));
    } else {
      TRY(plan_new_cluster());
    }
    is_new_ = !exists("nodes");
    for (const std::string& host : hosts_) {
      if (std::ranges::count(layout_.hosts, host) > 0) continue;
      if (options_.renew) return invalid_request("the cluster has no host " + host);
      if (authorizer::is_loopback_host(host) != layout_.config_dir.empty())
        return invalid_request(
            "either all hosts or none must be loopback addresses, because other machines cannot reach those");
      layout_.hosts.push_back(host);
      adds_hosts_ = true;
    }
    return {};
  }

  Context context() const {
    return {.name = name_,
            .bootstrap_servers = layout_.bootstrap_servers(),
            .command_config = (root_ / "java.properties").string()};
  }

  // Only into this copy of the file.
  Status add_context(Result<ContextFile> file) const {
    if (!is_new_) return {};
    if (!file) return std::unexpected(file.error());
    const auto present = file->find(name_);
    if (!present) return file->add(context());
    if (present->command_config == context().command_config &&
        present->bootstrap_servers == context().bootstrap_servers)
      return {};
    return invalid_config(fmt::format(
        "the context {0} exists. Give the folder another name, or run `moldau context remove {0}`", name_));
  }

  Status lock() {
    std::error_code error;
    fs::create_directories(root_, error);
    if (error) return invalid_config(fmt::format("{}: {}", options_.folder, error.message()));
    lock_ = io::Descriptor(::open(root_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (lock_ && ::flock(lock_.get(), LOCK_EX | LOCK_NB) == 0) return {};
    return invalid_config(fmt::format("cannot lock {}: {}", options_.folder, std::strerror(errno)));
  }

  template <class T>
  Result<T> about(const fs::path& path, Result<T> result) const {
    if (!result)
      return invalid_config(
          fmt::format("{}: {}", (fs::path(options_.folder) / path).string(), result.error().message));
    return result;
  }

  Result<std::string> read(const fs::path& path) {
    auto bytes = files_.read_whole(root_ / path, 1 << 20);
    if (!bytes) return invalid_config(bytes.error().message);
    return *std::move(bytes);
  }

  Result<std::string> read_password(const fs::path& path) {
    TRY_ASSIGN(const std::string bytes, read(path));
    TRY_ASSIGN(const std::string text, about(path, decode_text(bytes)));
    std::string password(config::trim(text));
    if (!password.empty() && escape_controls(password) == password) return password;
    return about<std::string>(path, invalid_config("it must have one line with the password"));
  }

  Status write(const fs::path& path, std::string_view text) {
    io::IoStatus done = files_.create_directories((root_ / path).parent_path());
    if (done) done = files_.replace(root_ / path, as_bytes(text));
    if (!done) return invalid_config(done.error().message);
    written_.push_back(path.string());
    return {};
  }

  Status write_if_missing(const fs::path& path, const Maker& make) {
    if (exists(path)) return {};
    TRY_ASSIGN(const std::string text, make());
    return write(path, text);
  }

  // Later, a missing secret may be in a safer place, and a new one would not fit the nodes.
  Status write_secrets() {
    if (!is_new_) return {};
    const Maker password = [this] { return fmt::format("{:016x}{:016x}\n", random_.next(), random_.next()); };
    TRY(write_if_missing(".gitignore", [] { return "*\n"; }));
    TRY(write_if_missing("ca.key", [this] { return tls::make_authority(name_); }));
    TRY(write_if_missing("ca.pem", [this]() -> Result<std::string> {
      TRY_ASSIGN(const std::string key, read("ca.key"));
      return tls::authority_certificate(key);
    }));
    TRY(write_if_missing("node.password", password));
    TRY(write_if_missing("admin.password", password));
    TRY_ASSIGN(const std::string admin, read_password("admin.password"));
    TRY(write_if_missing("java.properties",
                         [&] { return java_properties(layout_, root_ / "ca.pem", admin); }));
    return write_if_missing("librdkafka.properties",
                            [&] { return librdkafka_properties(layout_, root_ / "ca.pem", admin); });
  }

  Result<std::string> make_node_file(size_t index, const fs::path& folder) {
    NodeFile node{index, root_ / folder};
    TRY_ASSIGN(node.node_password, read_password("node.password"));
    if (index < layout_.controllers) {
      TRY_ASSIGN(const std::string admin, read_password("admin.password"));
      const auto salt = [this] { return sasl::scram_salt(random_.uuid().text()); };
      node.initial_users = initial_user(kInitNodeUser, node.node_password, salt()) + ";" +
                           initial_user(kInitAdmin, admin, salt());
    }
    return node_properties(layout_, node);
  }

  Status write_node(size_t index) {
    const std::string& host = layout_.hosts[index];
    const fs::path folder = fs::path("nodes") / host, store = folder / "node.pem";
    const Maker certificate = [&]() -> Result<std::string> {
      TRY_ASSIGN(const std::string authority, read("ca.key"));
      return about("ca.key", tls::issue_node_certificate(authority, host, is_ip_address(host)));
    };
    if (options_.renew && exists(store)) {
      TRY_ASSIGN(const std::string renewed, certificate());
      TRY_ASSIGN(const std::string former, read(store));
      int number = 1;
      while (exists(fmt::format("replaced/{}.{}.pem", host, number))) ++number;
      TRY(write(fmt::format("replaced/{}.{}.pem", host, number), former));
      TRY(write(store, renewed));
    }
    TRY(write_if_missing(store, certificate));
    TRY(write_if_missing(folder / "ca.pem", [this] { return read("ca.pem"); }));
    return write_if_missing(folder / "server.properties", [&] { return make_node_file(index, folder); });
  }

  const InitOptions& options_;
  io::PosixFileSystem files_;
  io::PosixRandom random_;
  fs::path root_;
  std::string name_;
  std::vector<std::string> hosts_;  // that were given
  ClusterLayout layout_;
  bool is_new_ = false;  // no node has files yet
  bool adds_hosts_ = false;
  io::Descriptor lock_;
  std::vector<std::string> written_;
};

int run_init(const InitOptions& options, Format format, std::ostream& out, std::ostream& err) {
  const mode_t previous = ::umask(S_IRWXG | S_IRWXO);
  ClusterFolder folder(options);
  const Status done = folder.run();
  ::umask(previous);
  if (done) {
    folder.report(format, out);
    return kDone;
  }
  err << "moldau cluster init: " << escape_controls(done.error().message) << '\n';
  return done.error().code == ErrorCode::kInvalidRequest ? kWrongUse : kRefused;
}

}  // namespace

void add_init_action(CommandLine& line) {
  auto options = std::make_shared<InitOptions>();
  CLI::App& app = line.add_local(
      "init", "write the certificates, passwords and settings of a secured cluster, or of its next nodes",
      [options](Format format, std::ostream& out, std::ostream& err) {
        return run_init(*options, format, out, err);
      });
  app.add_option("FOLDER", options->folder, "where the files go; its name is that of the cluster's context")
      ->required()
      ->check(refuse_empty_value);
  app.add_option("HOST", options->hosts,
                 "one name or address for each node. The first three of a new cluster are controllers too, "
                 "or the first of fewer")
      ->delimiter(',');
  app.add_flag("--renew", options->renew, "make new certificates for these hosts, or for all");
  app.add_option("--config-dir", options->config_dir,
                 "where the hosts will have their files; default: /etc/moldau");
  app.add_option("--data-dir", options->data_dir, "the hosts' log directory; default: /var/lib/moldau");
}

}  // namespace moldau::cli

#include "cli/backup/store_thread.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <future>

#include "base/metrics/prometheus_text.h"
#include "object_store/open/open_store.h"

namespace moldau::cli {
namespace {

std::unexpected<Error> backup_store_failure(const ports::StoreError& error) {
  return fail(error.cause == ports::StoreError::Cause::kNotFound ? ErrorCode::kResourceNotFound
                                                                 : ErrorCode::kKafkaStorageError,
              error.message);
}

backup::Bucket::Later without_content(std::future<ports::StoreStatus> done) {
  return [done = std::move(done)]() mutable -> Result<std::string> {
    const ports::StoreStatus status = done.get();
    return status ? Result<std::string>() : backup_store_failure(status.error());
  };
}

Result<config::TierOptions> read_backup_store(const BackupStore& given, const Warn& warn) {
  std::error_code error;
  if (std::filesystem::is_directory(given.file.path, error)) {
    if (!given.file.overrides.empty())
      return invalid_request("--override needs a file of properties, not a directory");
    config::TierOptions options;
    options.store.root = std::filesystem::canonical(given.file.path, error);
    return options;
  }
  if (!std::filesystem::exists(given.file.path, error))
    return invalid_request(fmt::format(
        "{} does not exist. Name a directory, or a file with the settings of a bucket", given.file.path));
  std::vector<std::string> warnings;
  TierFile file = given.file;
  file.overrides.emplace_back("remote.log.storage.system.enable=true");  // the file is not a node's
  auto options = given.read_file(file, warnings);
  for (const std::string& warning : warnings) warn(warning);
  return options;
}

}  // namespace

Result<std::unique_ptr<StoreThread>> StoreThread::open(const BackupStore& given, const Warn& warn) {
  TRY_ASSIGN(const config::TierOptions options, read_backup_store(given, warn));
  auto opened = std::make_unique<StoreThread>();
  opened->location_ =
      (options.store.root.empty() ? "s3://" + options.store.bucket : options.store.root) + "/";
  opened->prefix_ = options.key_prefix + "backup/";
  // The logger would write into the command's output.
  opened->runtime_ =
      io::make_posix_runtime({.lanes = 1, .pin = false, .pool_threads = 8, .log_level = io::Level::kFatal});
  io::PosixRuntime& runtime = *opened->runtime_;
  TRY_ASSIGN(opened->store_,
             object_store::open_store(options.store, runtime, runtime.control_lane(), runtime.pool()));
  opened->thread_ = std::jthread([&runtime] { runtime.run(); });
  return opened;
}

StoreThread::~StoreThread() {
  if (!thread_.joinable()) return;
  runtime_->control_lane().post([this] {
    if (server_) server_->close();
    server_.reset();
    calls_.clear();
    store_.reset();
    runtime_->stop();
  });
  thread_.join();
}

template <class Request, class T>
auto StoreThread::start(ports::ObjectStore::Call (ports::ObjectStore::*method)(Request,
                                                                               ports::ObjectStore::Done<T>),
                        std::type_identity_t<Request> request) {
  std::promise<ports::StoreResult<T>> promise;
  auto result = promise.get_future();
  runtime_->control_lane().post([this, method, request = std::move(request),
                                 promise = std::move(promise)]() mutable {
    const uint64_t number = ++last_call_;
    calls_[number] = ((*store_).*method)(
        std::move(request), [this, number, promise = std::move(promise)](ports::StoreResult<T> done) mutable {
          promise.set_value(std::move(done));
          calls_.erase(uint64_t{number});
        });
  });
  return result;
}

StoreThread::Later StoreThread::put(std::string key, std::string bytes) {
  return without_content(start(&ports::ObjectStore::put, {prefix_ + key, std::move(bytes)}));
}

StoreThread::Later StoreThread::remove(std::string key) {
  return without_content(start(&ports::ObjectStore::remove, prefix_ + key));
}

StoreThread::Later StoreThread::get(std::string key, int64_t position, int64_t length) {
  return [got = start(&ports::ObjectStore::get,
                      {prefix_ + key, position, length})]() mutable -> Result<std::string> {
    auto content = got.get();
    if (!content) return backup_store_failure(content.error());
    return std::move(content->bytes);
  };
}

Result<std::vector<StoreThread::Entry>> StoreThread::list(std::string_view prefix) {
  std::vector<Entry> entries;
  ports::ObjectStore::List request{prefix_ + std::string(prefix)};
  do {
    const auto page = start(&ports::ObjectStore::list, request).get();
    if (!page) return fail(ErrorCode::kKafkaStorageError, page.error().message);
    for (const auto& object : page->objects)
      if (object.key.starts_with(request.prefix))
        entries.push_back({object.key.substr(prefix_.size()), object.size, object.modified_ms});
    request.token = page->next;
  } while (!request.token.empty());
  std::ranges::sort(entries, {}, &Entry::key);
  return entries;
}

Status StoreThread::serve_metrics(const io::Endpoint& at, std::function<std::string()> text) {
  std::promise<Status> listening;
  auto result = listening.get_future();
  runtime_->control_lane().post(
      [this, at, text = std::move(text), listening = std::move(listening)]() mutable {
        metrics_ = std::move(text);
        server_ = std::make_unique<http::Server>(runtime_->control_lane(), http::ServerOptions());
        server_->add(*this, http::Traffic::kMonitoring);
        const auto bound = server_->listen(runtime_->transport(), at);
        listening.set_value(bound ? Status() : invalid_config("--metrics: " + bound.error().message));
      });
  return result.get();
}

void StoreThread::handle(http::Request request, Done done) {
  if (request.head.path != "/metrics") return done(http::text_response(404, "only /metrics is here"));
  done({200, std::string(metrics::PrometheusText::kContentType), metrics_()});
}

}  // namespace moldau::cli

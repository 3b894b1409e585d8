#include "client/pool/posix/posix_clients.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <map>
#include <utility>

#include "base/assert.h"
#include "client/cluster.h"
#include "client/pool/posix/client.h"
#include "client/pool/schedule.h"
#include "io/lifetime.h"
#include "io/posix/posix_pool.h"

namespace moldau::client {
namespace {

constexpr Duration kCallTimeout = std::chrono::seconds(20);

class PosixClients final : public Clients {
 public:
  PosixClients(io::Lane& lane, std::function<Result<ClientSettings>(const Target&)> settings)
      : lane_(lane), settings_(std::move(settings)) {}
  ~PosixClients() override { stop(); }

  void run(Target target, std::optional<Identity> identity, Work work, Done done) override {
    ASSERT(lane_.inside());
    ASSERT(identity.has_value() == target.needs_login);
    auto job = std::make_shared<Job>();
    job->identity = std::move(identity);
    job->work = std::move(work);
    job->done = std::move(done);
    submit(std::move(target), job);
  }

  void log_in(Target target, std::string user, std::string password, LoggedIn done) override {
    ASSERT(lane_.inside());
    ASSERT(target.needs_login);
    auto job = std::make_shared<Job>();
    job->identity = Identity{std::move(user), std::move(password), {}};
    job->done = [&identity = job->identity,
                 done = std::move(done)](const Result<std::string>& result) mutable {
      done(result ? Result<Identity>(*identity) : std::unexpected(result.error()));
    };
    submit(std::move(target), job);
  }

  void forget(const Identity& identity) override {
    ASSERT(lane_.inside());
    schedule_.forget(identity);
    advance();
  }

  void close() override { stop(); }

 private:
  struct Job {
    CallContext call;
    std::optional<Identity> identity;  // a login fills in the mechanism
    Work work;                         // null: a login
    Done done;

    // Set by the client's thread.
    Result<std::string> result;
    bool keeps_client = false;
    std::set<std::string> silent_endpoints;

    ClientKey key() const {
      return {call.target.listener, call.target.uses_tls, call.target.own_address, identity};
    }
    void perform(std::unique_ptr<Client>& client, bool reuses_client);
    Result<std::string> result_with(std::unique_ptr<Client>& client);
  };
  struct Worker {
    std::unique_ptr<Client> client;  // only the thread touches it
    io::PosixPool thread{"console", 1};
  };

  void submit(Target target, const std::shared_ptr<Job>& job);
  void advance();
  void start(const Schedule::Start& start);
  void on_finished(size_t slot, Job& job);
  void close_client(size_t slot);
  void refuse(std::shared_ptr<Job> job, Error error);
  void stop();

  io::Lane& lane_;
  const std::function<Result<ClientSettings>(const Target&)> settings_;
  Schedule schedule_;
  std::map<uint64_t, std::shared_ptr<Job>> waiting_;
  uint64_t last_call_ = 0;
  std::set<std::string> silent_endpoints_;  // of the last call that had any
  io::Timer timer_;
  io::Lifetime lifetime_;
  std::atomic<bool> closed_{false};
  std::array<std::unique_ptr<Worker>, Schedule::kMaxClients>
      workers_;  // by slot; last, since destroying one joins its thread
};

void PosixClients::Job::perform(std::unique_ptr<Client>& client, bool reuses_client) {
  const bool is_login = !work;
  if (!reuses_client) client.reset();
  result = result_with(client);
  if (!client) return;
  keeps_client = client->is_reusable() && (result || !is_login);
  silent_endpoints = client->silent_endpoints();
}

Result<std::string> PosixClients::Job::result_with(std::unique_ptr<Client>& client) {
  if (!work) {
    TRY_ASSIGN(Identity found, find_identity(call, identity->user, identity->password, client));
    identity = std::move(found);
    return {};
  }
  if (!client) {
    TRY_ASSIGN(client, Client::make(call, identity));
  }
  return client->run(call, std::move(work));
}

void PosixClients::submit(Target target, const std::shared_ptr<Job>& job) {
  if (closed_) return;
  auto settings = settings_(target);
  if (!settings) return refuse(job, std::move(settings.error()));
  schedule_.limit_descriptors(settings->descriptors, target.bootstrap.size());
  // A broker that has stalled is not fenced at once.
  std::ranges::stable_partition(target.bootstrap, [&](const io::Endpoint& at) {
    return at == target.own_address || !silent_endpoints_.contains(at.text());
  });
  job->call = {std::move(target), *std::move(settings), lane_.clock().now() + kCallTimeout,
               [this] { return closed_.load(); }};
  if (!schedule_.add(
          {++last_call_, job->work ? std::optional(job->key()) : std::nullopt, job->call.deadline}))
    return refuse(job, {ErrorCode::kThrottlingQuotaExceeded,
                        "The console has too many calls waiting. Try again in a moment."});
  waiting_.emplace(last_call_, job);
  advance();
}

void PosixClients::refuse(std::shared_ptr<Job> job, Error error) {
  lane_.post(lifetime_.guard(
      [job = std::move(job), error = std::move(error)] { job->done(std::unexpected(error)); }));
}

void PosixClients::advance() {
  if (closed_) return;
  const Instant now = lane_.clock().now();
  for (const uint64_t call : schedule_.take_overdue_calls(now))
    refuse(std::move(waiting_.extract(call).mapped()),
           {ErrorCode::kRequestTimedOut, "The console was busy with other calls for too long. Try again."});
  for (const size_t slot : schedule_.take_expired_clients(now)) close_client(slot);
  while (const auto next = schedule_.start_next(now)) start(*next);
  timer_.cancel();
  if (const auto expiry = schedule_.next_expiry())
    timer_ = lane_.at(std::max(*expiry, now), [this] { advance(); });
}

void PosixClients::start(const Schedule::Start& start) {
  std::shared_ptr<Job> job = std::move(waiting_.extract(start.call).mapped());
  std::unique_ptr<Worker>& worker = workers_[start.slot];
  if (!worker) worker = std::make_unique<Worker>();
  // The second task owns the job, so that its callback is destroyed on this lane.
  const auto perform = [&job = *job, &client = worker->client, start] {
    job.perform(client, start.reuses_client);
  };
  if (worker->thread.try_run(lane_, perform,
                             lifetime_.guard([this, job, start] { on_finished(start.slot, *job); })))
    return;
  schedule_.on_finished(start.slot, std::nullopt, lane_.clock().now());
  refuse(std::move(job),
         {ErrorCode::kBrokerNotAvailable, "This node cannot start a thread for the console."});
}

void PosixClients::on_finished(size_t slot, Job& job) {
  if (!job.silent_endpoints.empty()) silent_endpoints_ = std::move(job.silent_endpoints);
  schedule_.on_finished(slot, job.keeps_client ? std::optional(job.key()) : std::nullopt,
                        lane_.clock().now());
  advance();
  job.done(std::move(job.result));
}

// A worker without a thread has no client either.
void PosixClients::close_client(size_t slot) {
  const auto on_closed = [this, slot] {
    workers_[slot].reset();
    schedule_.on_closed(slot);
    advance();
  };
  Worker& worker = *workers_[slot];
  if (!worker.thread.try_run(
          lane_, [&worker] { worker.client.reset(); }, lifetime_.guard(on_closed)))
    lane_.post(lifetime_.guard(on_closed));
}

void PosixClients::stop() {
  if (closed_.exchange(true)) return;
  lifetime_.end();
  timer_.cancel();
  waiting_.clear();
  for (const std::unique_ptr<Worker>& worker : workers_)
    if (worker)
      worker->thread.try_run(
          lane_, [&client = worker->client] { client.reset(); }, [] {});
}

}  // namespace

std::unique_ptr<Clients> make_posix_clients(io::Lane& admin_lane,
                                            std::function<Result<ClientSettings>(const Target&)> settings) {
  return std::make_unique<PosixClients>(admin_lane, std::move(settings));
}

}  // namespace moldau::client

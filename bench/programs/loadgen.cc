// A raw load generator for any broker that speaks Kafka's protocol: it sends prepared record batches and drops what
// it fetches, so that the figures are the broker's and not a client library's. One thread, and one for --tail.
// Prints one line of JSON.
#include <sys/epoll.h>
#include <sys/socket.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <map>
#include <memory>
#include <thread>

#include "bench/programs/batch.h"
#include "bench/programs/load_connection.h"
#include "bench/programs/requests.h"
#include "bench/programs/sockets.h"
#include "bench/programs/tail.h"

namespace moldau::bench {
namespace {

constexpr const char* kUsage =
    "loadgen [--option value]...\n"
    "  --bootstrap HOST:PORT   127.0.0.1:9092\n"
    "  --tls FILE              connect with TLS, and trust the authority in this PEM file; not with --tail\n"
    "  --topic NAME            bench; it has to exist; connection i uses partition i mod their number\n"
    "  --mode produce|fetch    produce\n"
    "  --conns N --depth N     1 connection, 8 requests in flight on each (fetch: 1)\n"
    "  --acks N                -1\n"
    "  --batch-records N --record-bytes N   16 records of 1024 bytes a request\n"
    "  --keyed 0|1 --text 0|1  0: records without keys; 0: values that don't compress\n"
    "  --rate N                requests a second over all connections, latency counts from the time that one "
    "was due;\n"
    "                          0: as fast as they are answered\n"
    "  --secs S --warmup S     measured for 10 s after 1 s\n"
    "  --requests N            stop after so many answers; 0: don't\n"
    "  --once 0|1              1: stop when the fetches have reached the ends of the logs\n"
    "  --tail 0|1              1: also consume the topic, which must be empty; with --rate, time that\n"
    "  --timeline FILE         write a line for each request: when it was due in s, and its latency in ms\n"
    "  --max-bytes N --min-bytes N --wait-ms N   of a fetch: 1048576, 1, 0\n";

struct Options {
  std::string bootstrap = "127.0.0.1:9092", topic = "bench", mode = "produce", timeline, tls;
  bool tail = false, once = false;
  int conns = 1, depth = 8, acks = -1;
  BatchShape batch;
  int64_t requests = 0;
  double secs = 10, warmup = 1, rate = 0;
  FetchLimits fetch;
};

[[noreturn]] void usage(int code) {
  std::fputs(kUsage, code == 0 ? stdout : stderr);
  std::exit(code);
}

Options parse(int argc, char** argv) {
  Options o;
  const std::map<std::string, std::function<void(const char*)>, std::less<>> known = {
      {"--bootstrap", [&](const char* v) { o.bootstrap = v; }},
      {"--tls", [&](const char* v) { o.tls = v; }},
      {"--topic", [&](const char* v) { o.topic = v; }},
      {"--mode", [&](const char* v) { o.mode = v; }},
      {"--conns", [&](const char* v) { o.conns = std::atoi(v); }},
      {"--depth", [&](const char* v) { o.depth = std::atoi(v); }},
      {"--acks", [&](const char* v) { o.acks = std::atoi(v); }},
      {"--batch-records", [&](const char* v) { o.batch.records = std::atoi(v); }},
      {"--record-bytes", [&](const char* v) { o.batch.record_bytes = std::atoi(v); }},
      {"--keyed", [&](const char* v) { o.batch.keyed = std::atoi(v) != 0; }},
      {"--text", [&](const char* v) { o.batch.text = std::atoi(v) != 0; }},
      {"--requests", [&](const char* v) { o.requests = std::atoll(v); }},
      {"--rate", [&](const char* v) { o.rate = std::atof(v); }},
      {"--secs", [&](const char* v) { o.secs = std::atof(v); }},
      {"--warmup", [&](const char* v) { o.warmup = std::atof(v); }},
      {"--once", [&](const char* v) { o.once = std::atoi(v) != 0; }},
      {"--tail", [&](const char* v) { o.tail = std::atoi(v) != 0; }},
      {"--timeline", [&](const char* v) { o.timeline = v; }},
      {"--max-bytes", [&](const char* v) { o.fetch.max_bytes = std::atoi(v); }},
      {"--min-bytes", [&](const char* v) { o.fetch.min_bytes = std::atoi(v); }},
      {"--wait-ms", [&](const char* v) { o.fetch.wait_ms = std::atoi(v); }},
  };
  for (int i = 1; i < argc; i += 2) {
    const auto option = known.find(argv[i]);
    if (option == known.end() || i + 1 == argc) usage(std::string_view(argv[i]) == "--help" ? 0 : 2);
    option->second(argv[i + 1]);
  }
  if (o.mode != "produce" && o.mode != "fetch") usage(2);
  if (o.conns < 1 || o.depth < 1 || o.batch.records < 1 || o.batch.record_bytes < 0) usage(2);
  if (o.tail && (o.mode != "produce" || o.requests > 0 || !o.tls.empty())) usage(2);
  return o;
}

LoadShape make_shape(const Options& o, size_t batch_bytes, int64_t start_ns) {
  LoadShape shape;
  shape.produces = o.mode == "produce";
  shape.reads_once = o.once;
  shape.answered = !shape.produces || o.acks != 0;
  shape.depth = shape.produces ? o.depth : 1;
  shape.interval_ns = o.rate > 0 ? static_cast<int64_t>(1e9 * o.conns / o.rate) : 0;
  shape.measure_from_ns = start_ns + static_cast<int64_t>(o.warmup * 1e9);
  shape.stop_ns = shape.measure_from_ns + static_cast<int64_t>(o.secs * 1e9);
  if (shape.produces)
    shape.batch_bytes = static_cast<int64_t>(batch_bytes), shape.batch_records = o.batch.records;
  return shape;
}

using Connections = std::vector<std::unique_ptr<LoadConnection>>;

constexpr int64_t kDrain_ns = 3'000'000'000;

std::vector<int> connect_all(const Options& o, const std::vector<Leader>& leaders) {
  std::vector<int> sockets;
  for (int i = 0; i < o.conns; ++i) {
    const int fd = sockets.emplace_back(dial(leaders[static_cast<size_t>(i) % leaders.size()].address));
    set_nonblocking(fd);
    const int receive_bytes = 4 << 20;
    setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &receive_bytes, sizeof receive_bytes);
  }
  return sockets;
}

Connections make_connections(const Options& o, const std::vector<Leader>& leaders,
                             const std::vector<int>& sockets, const std::string& batch,
                             const LoadShape& shape, int64_t start_ns, Totals& totals) {
  Connections out;
  for (int i = 0; i < o.conns; ++i) {
    const Leader& leader = leaders[static_cast<size_t>(i) % leaders.size()];
    const int fd = sockets[static_cast<size_t>(i)];
    RequestTemplate request =
        shape.produces ? make_produce(o.topic, leader.partition, static_cast<int16_t>(o.acks), batch)
                       : make_fetch(o.topic, leader.partition, o.fetch);
    const int64_t first_due = start_ns + shape.interval_ns * i / o.conns;
    out.push_back(std::make_unique<LoadConnection>(fd, std::move(request), shape, first_due, totals));
  }
  return out;
}

// Until the next request is due on any connection, 100 ms at most.
timespec until_due(const Connections& connections, const LoadShape& shape, int64_t now) {
  int64_t wait = 100'000'000;
  if (shape.interval_ns > 0)
    for (const auto& c : connections)
      if (c->may_send()) wait = std::clamp<int64_t>(c->next_due_ns() - now, 0, wait);
  return {0, static_cast<long>(wait)};
}

void drive(const Options& o, Connections& connections, const LoadShape& shape, const Totals& totals) {
  const int poller = epoll_create1(EPOLL_CLOEXEC);
  for (auto& c : connections) {
    epoll_event interest{EPOLLIN | EPOLLOUT | EPOLLET, {.ptr = c.get()}};
    epoll_ctl(poller, EPOLL_CTL_ADD, c->fd(), &interest);
    c->send_due(now_ns());
  }
  epoll_event events[256];
  for (;;) {
    const int64_t now = now_ns();
    if (o.requests > 0 && totals.requests >= o.requests) return;
    if (o.once && std::ranges::all_of(connections, [](const auto& c) { return c->finished(); })) return;
    if (now >= shape.stop_ns) {
      const bool idle = std::ranges::all_of(connections, [](const auto& c) { return c->idle(); });
      if (idle || now > shape.stop_ns + kDrain_ns) return;
    }
    const timespec wait = until_due(connections, shape, now);
    const int n = epoll_pwait2(poller, events, 256, &wait, nullptr);
    for (int i = 0; i < n; ++i) {
      auto* c = static_cast<LoadConnection*>(events[i].data.ptr);
      if (events[i].events & (EPOLLERR | EPOLLHUP)) die("a connection broke");
      c->receive();
      c->send_due(now_ns());
    }
    if (shape.interval_ns > 0)
      for (auto& c : connections) c->send_due(now_ns());
  }
}

std::jthread start_tail(const Options& o, const std::vector<Leader>& leaders, const Connections& connections,
                        const LoadShape& shape, Latencies& latencies) {
  if (connections.size() > leaders.size()) die("--tail needs a partition for each connection");
  std::vector<TailedPartition> partitions;
  for (size_t i = 0; i < connections.size(); ++i)
    partitions.push_back({leaders[i], connections[i]->next_due_ns()});
  return std::jthread(
      [&, partitions] { tail(o.topic, partitions, shape, shape.stop_ns + kDrain_ns, latencies); });
}

void write_timeline(const std::string& path, const std::vector<Sample>& samples, int64_t from_ns) {
  std::FILE* file = std::fopen(path.c_str(), "w");
  if (!file) die("can't write " + path);
  for (const Sample& sample : samples)
    std::fprintf(file, "%.4f %.3f\n", static_cast<double>(sample.due_ns - from_ns) / 1e9,
                 static_cast<double>(sample.latency_ns) / 1e6);
  if (std::fclose(file) != 0) die("can't write " + path);
}

int run(const Options& o) {
  if (!o.tls.empty()) use_tls(o.tls);
  const std::string batch = make_batch(o.batch);
  Totals totals;
  const auto leaders = find_leaders(parse_address(o.bootstrap), o.topic);
  const std::vector<int> sockets = connect_all(o, leaders);
  const int64_t start = now_ns();
  const LoadShape shape = make_shape(o, batch.size(), start);
  if (!o.timeline.empty()) totals.timeline.emplace();
  Connections connections = make_connections(o, leaders, sockets, batch, shape, start, totals);
  Latencies consumed;
  std::jthread consumers = o.tail ? start_tail(o, leaders, connections, shape, consumed) : std::jthread();
  drive(o, connections, shape, totals);
  const int64_t end = now_ns();
  if (o.requests == 0)
    for (auto& c : connections) c->count_unanswered(end);
  if (o.tail) consumers.join();
  if (totals.timeline) write_timeline(o.timeline, *totals.timeline, shape.measure_from_ns);
  std::printf(
      "{\"mode\": \"%s\", \"seconds\": %.3f, \"requests\": %lld, \"bytes\": %lld, \"records\": %lld, "
      "\"errors\": %lld, "
      "\"unanswered\": %lld, \"requests_per_s\": %.1f, \"mb_per_s\": %.1f, \"samples\": %zu, \"p50_ms\": "
      "%.3f, "
      "\"p99_ms\": %.3f, \"p999_ms\": %.3f, \"max_ms\": %.3f",
      o.mode.c_str(), static_cast<double>(end - start) / 1e9, static_cast<long long>(totals.requests),
      static_cast<long long>(totals.bytes), static_cast<long long>(totals.records),
      static_cast<long long>(totals.errors), static_cast<long long>(totals.unanswered),
      static_cast<double>(totals.measured_requests) / o.secs,
      static_cast<double>(totals.measured_bytes) / o.secs / 1e6, totals.latencies.count(),
      totals.latencies.percentile_ms(.5), totals.latencies.percentile_ms(.99),
      totals.latencies.percentile_ms(.999), totals.latencies.percentile_ms(1));
  if (o.tail)
    std::printf(
        ", \"consumed\": %zu, \"consumed_per_s\": %.1f, \"consume_p50_ms\": %.3f, \"consume_p99_ms\": %.3f, "
        "\"consume_p999_ms\": %.3f",
        consumed.count(), static_cast<double>(consumed.count()) / o.secs, consumed.percentile_ms(.5),
        consumed.percentile_ms(.99), consumed.percentile_ms(.999));
  std::puts("}");
  return totals.errors > 0 ? 1 : 0;
}

}  // namespace
}  // namespace moldau::bench

int main(int argc, char** argv) {
  return moldau::bench::run(moldau::bench::parse(argc, argv));
}

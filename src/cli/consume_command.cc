#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <charconv>
#include <functional>
#include <ostream>
#include <sstream>

#include "cli/commands.h"
#include "cli/group_reset.h"
#include "cli/record_format.h"
#include "cli/schemas/decoded_record.h"
#include "cli/schemas/schema_options.h"
#include "cli/times.h"
#include "client/consumer/group_consumer.h"
#include "client/consumer/share_consumer.h"
#include "client/reader.h"
#include "config/suggestion.h"

namespace moldau::cli {
namespace {

struct ConsumeOptions {
  std::vector<std::string> topics;
  std::vector<int32_t> partitions;
  std::string from = "beginning", until, isolation = "read_committed";
  std::optional<std::string> group, share_group;
  RecordTextOptions text;
  int64_t max_messages = -1;
  bool exit_at_end = false, decode = false;
  std::string filter;
  SchemaOptions schemas;
};

// ---- where to begin

Result<StartPoint> parse_point(std::string_view option, std::string_view text, WallMs now) {
  using enum StartPoint::Kind;
  if (text == "earliest" || text == "beginning" || text == "start") return StartPoint{kEarliest};
  if (text == "latest" || text == "end") return StartPoint{kLatest};
  int64_t number = 0;
  const char* end = text.data() + text.size();
  const auto read = std::from_chars(text.data(), end, number);
  if (read.ec == std::errc() && read.ptr == end) return StartPoint{number < 0 ? kBeforeEnd : kOffset, number};
  std::optional<WallMs> time = parse_time(text.starts_with('@') ? text.substr(1) : text);
  if (const auto age = text.starts_with('-') ? parse_short_duration_ms(text.substr(1)) : std::nullopt)
    time = now - *age;
  if (time)
    return StartPoint{kTime, std::max<WallMs>(*time, 0)};  // ListOffsets gives negative times other meanings
  return invalid_request(
      fmt::format("{} {}: must be earliest, latest, an offset, a count such as -10, an age such as -1h30m, "
                  "or a time such as 2026-11-30T12:00 or @1764504000000{}",
                  option, text, config::did_you_mean(text, {"earliest", "beginning", "latest", "end"})));
}

// ---- how to print

bool is_registry_outage(const registry::Decoding& decoding) {
  return !decoding && decoding.error().code == ErrorCode::kBrokerNotAvailable;
}

class RecordPrinter {
 public:
  static Result<RecordPrinter> make(Session& session, const ConsumeOptions& options) {
    RecordPrinter printer(session, options);
    TRY_ASSIGN(printer.text_, RecordText::parse(options.text, session.format, session.terminal));
    if (options.decode || options.schemas.is_set()) {
      TRY_ASSIGN(printer.schemas_, open_schemas(session.schemas, session.cluster, options.schemas));
    }
    return printer;
  }

  // Returns whether more records are wanted.
  bool operator()(const std::string& topic, int32_t partition, const RecordView& original) {
    DecodedRecord record{original};
    if (const auto& serde = schemas_.serde) {
      record.key = serde->decode(topic, original, registry::Part::kKey,
                                 {.message = schemas_.key.message, .format = schemas_.key.format});
      record.value = serde->decode(topic, original, registry::Part::kValue,
                                   {.message = schemas_.value.message, .format = schemas_.value.format});
    }
    if (commits_ && (!record.key || !record.value)) {
      warn_undecoded(topic, partition, record);
      status_ = fail(ErrorCode::kInvalidRecord,
                     "the group will read this record again; to get past it, read it without decoding");
      return false;
    }
    if (!filter_.is_empty() && !record.contains(filter_)) {
      warn_undecoded(topic, partition, record);  // its text might have matched
      if (is_registry_outage(record.key) || is_registry_outage(record.value))
        status_ = fail(ErrorCode::kBrokerNotAvailable, "--filter needs the schema registry");
      return status_.has_value();
    }
    std::ostream& out = watches_pipe() ? held_ : session_.out;
    if (session_.format == Format::kJson) {
      out << record.json(topic, partition) << '\n';
    } else {
      warn_undecoded(topic, partition, record);
      text_.print(out, topic, partition, record.view());
    }
    if (watches_pipe() && held_.view().size() > kMaxHeldBytes) write_all_but_last_byte();
    return --left_ != 0;
  }

  // Whether all records so far are delivered. A program such as head takes more from a pipe than it uses. So the last byte
  // follows on its own: a reader that comes back for it has used the rest.
  bool flush(const std::function<bool()>& stop) {
    if (!held_.view().empty()) {
      write_all_but_last_byte();
      const bool has_read = session_.out.flush() && session_.await_reader(stop);
      session_.out << std::exchange(held_, {}).view() << std::flush;
      if (!has_read || !session_.out || !session_.await_reader(stop)) return false;
    }
    return session_.out.flush() && status_.has_value();
  }

  // After an error, the offset of the last record must not be committed.
  const Status& status() const { return status_; }

 private:
  RecordPrinter(Session& session, const ConsumeOptions& options)
      : session_(session),
        filter_(options.filter),
        left_(options.max_messages),
        commits_(options.group || options.share_group) {}

  static constexpr size_t kMaxHeldBytes = 64 << 10;
  bool watches_pipe() const { return commits_ && session_.await_reader; }
  void write_all_but_last_byte() {
    const std::string text = std::exchange(held_, {}).str();
    session_.out.write(text.data(), std::ssize(text) - 1);
    held_ << text.back();
  }

  void warn_undecoded(const std::string& topic, int32_t partition, const DecodedRecord& record) const {
    const auto warn = [&](std::string_view part, const registry::Decoding& decoding) {
      const auto place = [&] {
        return fmt::format("{}-{} offset {}", topic, partition, record.original.offset.value);
      };
      if (!decoding)
        session_.warn(fmt::format("{}: cannot decode the {}: {}", place(), part, decoding.error().message));
      else if (*decoding && !(*decoding)->note.empty())
        session_.warn(fmt::format("{}: in the {}, {}", place(), part, (*decoding)->note));
    };
    warn("key", record.key);
    warn("value", record.value);
  }

  Session& session_;
  std::ostringstream held_;  // output for a pipe
  TextSearch filter_;
  int64_t left_;
  bool commits_;
  Status status_;
  RecordText text_;
  OpenSchemas schemas_;
};

// ---- reading

Status check_group_options(const ConsumeOptions& options, const StartPoint& from) {
  const std::string_view option = options.group ? "--group" : "--share-group";
  if (options.group == "" || options.share_group == "")
    return invalid_request(fmt::format("{} must not be empty", option));
  if (!options.filter.empty())
    return invalid_request(fmt::format(
        "{} excludes --filter, because the group would lose the records that do not match", option));
  if (from.kind == StartPoint::Kind::kOffset)
    return invalid_request(
        "--group excludes --from OFFSET; `moldau group reset-offsets` sets a group's offsets");
  for (const std::string& topic : options.topics)
    if (topic.contains(':'))
      return invalid_request(
          fmt::format("{}: with {}, name whole topics; the group assigns the partitions", topic, option));
  return {};
}

// The topics with the partitions of --partition, as in orders:0,1.
Result<std::vector<std::string>> selected_partitions(const ConsumeOptions& options) {
  std::vector<std::string> selected = options.topics;
  if (options.partitions.empty()) return selected;
  for (std::string& topic : selected) {
    if (topic.contains(':'))
      return invalid_request(fmt::format("{}: with --partition, name whole topics", topic));
    topic += fmt::format(":{}", fmt::join(options.partitions, ","));
  }
  return selected;
}

Status consume(Session& session, const ConsumeOptions& options) {
  Cluster& cluster = session.cluster;
  TRY_ASSIGN(RecordPrinter printer, RecordPrinter::make(session, options));
  const client::Reader::Each print_record = std::ref(printer);
  ReadRange range{.stop_at_end = options.exit_at_end, .reader = {options.isolation == "read_committed"}};
  // An idle fetch must return before the client's own timeout.
  range.reader.max_wait_ms = std::min(range.reader.max_wait_ms, cluster.timeout_ms() / 2);
  TRY_ASSIGN(range.from, parse_point("--from", options.from, session.wall_ms()));
  if (!options.until.empty()) {
    TRY_ASSIGN(range.until, parse_point("--until", options.until, session.wall_ms()));
    range.stop_at_end = true;
    if (range.until->kind == range.from.kind && range.until->number < range.from.number)
      return invalid_request("--until is before --from");
  }
  if (options.group || options.share_group) TRY(check_group_options(options, range.from));
  TRY_ASSIGN(const auto selected, selected_partitions(options));
  TRY_ASSIGN(const auto named, named_partitions(cluster, selected));
  if (options.max_messages == 0) return {};
  if (session.interactive && !range.stop_at_end)
    session.warn("waiting for records; Ctrl-C ends it, and --exit stops at the current end");
  const auto warn = [&session](const std::string& message) { session.warn(message); };
  const std::function<bool()> stop =
      options.group || options.share_group ? session.catch_stop_signals() : nullptr;
  const auto flush = [&] { return printer.flush(stop); };
  if (options.group) {
    TRY(consume_in_group(cluster, *options.group, options.topics, range, {print_record, flush, warn, stop}));
    return printer.status();
  }
  if (options.share_group) {
    TRY(consume_in_share_group(
        cluster, {*options.share_group, options.topics, options.max_messages, options.exit_at_end},
        {print_record, flush, warn, stop}));
    return printer.status();
  }

  std::set<TopicPartitionName> partitions;
  for (const auto& [name, info] : named) partitions.insert(name);
  TRY_ASSIGN(Positions positions, start_positions(cluster, partitions, range, {}, warn));
  client::Reader reader(cluster, range.reader, std::move(positions));
  bool wants_more = true;
  const client::Reader::Each each = [&](const auto&... record) {
    return wants_more = print_record(record...);
  };
  while (wants_more && !reader.finished() && flush()) TRY(reader.poll(each, warn));
  return printer.status();
}

}  // namespace

void add_consume_action(CommandLine& line) {
  auto options = std::make_shared<ConsumeOptions>();
  CLI::App& app = line.only([options](Session& s) { return consume(s, *options); });
  app.add_option("TOPIC", options->topics, "topics, or partitions as in orders:0,1")->required();
  app.add_option_function<std::string>(
      "-g,--group", [options](const std::string& name) { options->group = name; },
      "read as a member of this consumer group, and commit the offsets of the printed records");
  app.add_option("-p,--partition", options->partitions, "read only these partitions, as in 0,3")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->check(CLI::NonNegativeNumber)
      ->excludes("--group");
  app.add_option(
         "-o,--from,--offset", options->from,
         "where to start in each partition: earliest (beginning), latest (end), an offset, -10 (the last ten "
         "records), -1h (an age in w, d, h, m, s, ms), 2026-11-30T12:00 (UTC) or @1764504000000. A group's "
         "committed offsets take precedence")
      ->capture_default_str();
  app.add_option("--until", options->until,
                 "stop before this offset, or before the first record of this time; written like --from. It "
                 "implies --exit");
  app.add_flag("--from-beginning")
      ->description("start at the first record, which is the default")
      ->excludes("--from");
  app.add_option("-n,--max-messages", options->max_messages, "stop after this many records")
      ->check(CLI::NonNegativeNumber);
  app.add_flag("-e,--exit", options->exit_at_end, "stop at the current end; default: wait for more records");
  add_record_text_options(app, options->text);
  app.add_option("--isolation", options->isolation,
                 "read_uncommitted also prints the records of open and aborted transactions")
      ->check(CLI::IsMember({"read_uncommitted", "read_committed"}))
      ->capture_default_str();
  app.add_option_function<std::string>(
         "--share-group", [options](const std::string& name) { options->share_group = name; },
         "read as a member of this share group, and accept the printed records. The group's "
         "share.auto.offset.reset and share.isolation.level apply. --exit stops after 2 s without a record")
      ->type_name("NAME")
      ->excludes("--group", "--partition", "--from", "--from-beginning", "--isolation", "--until");
  app.add_option("--filter", options->filter,
                 "print only the records whose key, value or headers contain this text after decoding, in "
                 "any case. Not with a group");
  app.add_flag("--decode", options->decode,
               "print Avro, Protobuf, JSON Schema and internal records as JSON; the options below imply it");
  add_decoding_options(app, options->schemas);
}

}  // namespace moldau::cli

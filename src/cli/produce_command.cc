#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <istream>
#include <utility>

#include "base/json/json_scan.h"
#include "base/utf8.h"
#include "cli/commands.h"
#include "cli/line_reader.h"
#include "cli/record_import.h"
#include "cli/schemas/record_encoder.h"
#include "cli/schemas/schema_options.h"
#include "cli/schemas/topic_schemas.h"
#include "client/sender.h"
#include "config/suggestion.h"
#include "config/value.h"

namespace moldau::cli {
namespace {

struct ProduceOptions {
  std::string topic, key_separator, compression = "none", acks = "all", input = "lines";
  std::optional<std::string> null_value;
  std::vector<std::string> headers;
  int32_t partition = -1;
  int16_t quorum_required_acks = 0;  // 0: not given
  bool new_timestamps = false, plain = false;
  SchemaOptions schemas;

  bool leaves_schemas_open() const {
    return !plain && input == "lines" && !schemas.key.is_set() && !schemas.value.is_set();
  }
  bool reads_json() const { return input == "json" || schemas.value.is_set(); }
};

Result<RecordEncoder> open_encoder(Session& session, const SchemaOptions& options) {
  if (!options.is_set()) return RecordEncoder();
  if (!options.key.is_set() && !options.value.is_set())
    return invalid_request(
        "name a schema with --value-subject, --value-schema-id or --value-message, or likewise for the key");
  TRY_ASSIGN(OpenSchemas schemas, open_schemas(session.schemas, session.cluster, options));
  return RecordEncoder(std::move(schemas.serde), std::move(schemas.key), std::move(schemas.value),
                       [&session, has_warned = false](std::string_view note) mutable {
                         if (!std::exchange(has_warned, true)) session.warn(std::string(note));
                       });
}

// Of the JSON object, array or string at the start, which may contain the key separator. 0: there is none.
size_t bracketed_size(std::string_view line) {
  const size_t size = line.find_first_of("{[\"") == 0 ? json::take_value(line).size() : 0;
  return line.empty() ? 0 : size;  // an unclosed quote takes the whole line
}

Result<RecordToSend> read_line(const ProduceOptions& options, const RecordEncoder& encoder,
                               RecordImport& importer, std::string line) {
  RecordToSend record;
  if (options.input == "json") {
    TRY_ASSIGN(record, encoder.parse(line));
    if (options.new_timestamps) record.timestamp.reset();
    if (options.partition >= 0) record.partition.reset();
    TRY(importer.fit(record));
  } else {
    const std::string& separator = options.key_separator;
    const size_t at = separator.empty()
                          ? line.npos
                          : line.find(separator, options.schemas.key.is_set() ? bracketed_size(line) : 0);
    if (!separator.empty() && at == line.npos)
      return fail(ErrorCode::kInvalidRequest, fmt::format("the key separator {} is missing", separator));
    if (at != line.npos) {
      record.key = line.substr(0, at);
      line.erase(0, at + separator.size());
    }
    if (options.null_value != line) record.value = std::move(line);
    TRY(encoder.encode(record));
  }
  if (options.partition >= 0) record.partition = options.partition;
  return record;
}

Result<SenderOptions> sender_options(const ProduceOptions& options) {
  SenderOptions out;
  out.acks = options.acks == "0" ? 0 : options.acks == "1" ? 1 : -1;
  if (options.quorum_required_acks > 0) out.acks = options.quorum_required_acks;
  const auto codec = parse_codec(options.compression);
  if (!codec)
    return fail(ErrorCode::kInvalidRequest,
                config::unknown_choice("--compression", options.compression,
                                       {"none", "gzip", "snappy", "lz4", "zstd"}));
  out.codec = *codec;
  return out;
}

// A blank line is not a record where a record needs JSON or a key separator.
bool is_skipped(const ProduceOptions& options, std::string_view line) {
  if (!config::trim(line).empty()) return false;
  return options.input == "json" || (options.schemas.value.is_set() && options.null_value != line) ||
         (!options.key_separator.empty() && line.find(options.key_separator) == line.npos);
}

// Lines are sent as they are. Warns once about each kind of line that is probably a mistake in the file.
class OddLines {
 public:
  OddLines(Session& session, const ProduceOptions& options) : session_(session), options_(options) {}

  void check(int64_t number, std::string_view line) {
    if (line.empty() && options_.null_value != "")
      warn_once(empty_, number, "is empty; empty lines are sent as records with an empty value");
    else if (number == 1 && looks_like_utf16(line))
      warn_once(encoding_, number,
                "looks like UTF-16 without a byte-order mark; bytes are not converted. For text, use iconv "
                "-t UTF-8");
    else if (!encoding_ && !is_utf8(line))
      warn_once(encoding_, number,
                "is not UTF-8 (Latin-1?); bytes are not converted. For text, use iconv -t UTF-8");
    else if (line.starts_with(kByteOrderMark))
      warn_once(mark_, number, "begins with a byte-order mark, which is sent as part of the record");
  }

 private:
  static bool looks_like_utf16(std::string_view line) {
    const auto zero = [&](size_t at) { return line[at] == '\0'; };
    return line.size() >= 4 && zero(0) == zero(2) && zero(1) == zero(3) && zero(0) != zero(1);
  }
  void warn_once(bool& warned, int64_t number, std::string_view finding) {
    if (!std::exchange(warned, true)) session_.warn(fmt::format("line {} {}", number, finding));
  }

  Session& session_;
  const ProduceOptions& options_;
  bool empty_ = false, encoding_ = false, mark_ = false;
};

// As many lines as are there already, so that what is typed leaves at once and what is piped leaves in large batches.
Status send_lines(Session& session, const ProduceOptions& options, const RecordEncoder& encoder,
                  Sender& sender) {
  std::vector<std::pair<std::string, std::optional<std::string>>> headers;
  for (const std::string& header : options.headers) {
    TRY_ASSIGN(const auto pair, split_pair("--header", header));
    headers.emplace_back(std::string(pair.first), std::string(pair.second));
  }
  LineReader lines(session.in, options.reads_json());
  OddLines odd_lines(session, options);
  RecordImport importer(session, options.topic, sender.partition_count());
  for (std::string line;;) {
    if (sender.is_full() || (sender.bytes() > 0 && !lines.has_more())) TRY(sender.flush());
    const int64_t number = lines.number() + 1;
    const Result<bool> has_line = lines.next(line);
    if (has_line && !*has_line) break;
    if (has_line && is_skipped(options, line)) continue;
    if (has_line) odd_lines.check(number, line);
    auto record = has_line ? read_line(options, encoder, importer, std::exchange(line, {}))
                           : std::unexpected(has_line.error());
    if (!record) {
      TRY(sender.flush());
      return fail(ErrorCode::kInvalidRecord, fmt::format("line {}: {}", number, record.error().message));
    }
    record->headers.insert(record->headers.end(), headers.begin(), headers.end());
    const int32_t partition = record->partition ? *record->partition : sender.choose_partition(*record);
    if (!sender.has_partition(partition)) {
      TRY(sender.flush());
      return fail(ErrorCode::kUnknownTopicOrPartition,
                  fmt::format("line {}: topic {} has no partition {}", number, options.topic, partition));
    }
    sender.add(*record, partition, session.wall_ms());
  }
  return sender.flush();
}

std::string sent_sentence(const std::string& topic, const Sender& sender) {
  int64_t records = 0;
  for (const auto& entry : sender.sent()) records += entry.second.records;
  const std::string start = "Sent " + count_phrase(records, "record");
  if (sender.sent().size() != 1)
    return fmt::format("{} to {} partitions of topic {}.", start, sender.sent().size(), topic);
  const auto& [partition, sent] = *sender.sent().begin();
  const std::string offsets = sent.first_offset < 0 ? ""
                              : records == 1
                                  ? fmt::format(", at offset {}", sent.first_offset)
                                  : fmt::format(", at offsets {} to {}", sent.first_offset, sent.last_offset);
  return fmt::format("{} to partition {} of topic {}{}.", start, partition, topic, offsets);
}

Status produce(Session& session, ProduceOptions options) {
  TRY_ASSIGN(const SenderOptions how, sender_options(options));
  if (options.schemas.key.is_set() && options.input != "json" && options.key_separator.empty())
    return invalid_request("a schema for the key needs --key-separator or --input json");
  TRY_ASSIGN(auto topic, existing_topic(session.cluster, options.topic));
  if (options.leaves_schemas_open())
    TRY(pick_topic_schemas(session.schemas, session.cluster, topic, !options.key_separator.empty(),
                           options.schemas));
  TRY_ASSIGN(const RecordEncoder encoder, open_encoder(session, options.schemas));
  Sender sender(session.cluster, std::move(topic), how);
  TRY(sender.begin());
  if (session.interactive)
    session.warn("waiting for records on standard input, one per line; Ctrl-D ends it");
  const Status sent = send_lines(session, options, encoder, sender);
  if (const Partitioner* used = sender.partitioner(); used && used != &kJavaPartitioner)
    session.warn(fmt::format("the partitioner is {}, as for the newest records of topic {}", used->name,
                             options.topic));
  Table table{"sent", {"topic", "partition", "records", "first_offset", "last_offset"}, {}};
  for (const auto& [partition, s] : sender.sent()) {
    const auto known = [](int64_t offset) { return offset < 0 ? Cell() : Cell(offset); };
    table.rows.push_back({options.topic, partition, s.records, known(s.first_offset), known(s.last_offset)});
  }
  session.conclude(sent_sentence(options.topic, sender), table);
  return sent;
}

}  // namespace

void add_produce_action(CommandLine& line) {
  auto options = std::make_shared<ProduceOptions>();
  CLI::App& app = line.only([options](Session& s) { return produce(s, *options); });
  app.add_option("TOPIC", options->topic, "the topic name")->required();
  app.add_option("--input", options->input,
                 "lines: each line is a value; json: each line is an object as `moldau consume --format "
                 "json` prints it")
      ->check(CLI::IsMember({"lines", "json"}))
      ->capture_default_str();
  app.add_flag("--new-timestamps", options->new_timestamps,
               "give JSON records the present time instead of their own");
  app.add_option("-k,--key-separator", options->key_separator,
                 "the text between the key and the value in a line");
  app.add_option_function<std::string>(
      "--null-value", [options](const std::string& text) { options->null_value = text; },
      "send this text as a null value, which deletes its key in a compacted topic");
  app.add_option("-H,--header", options->headers, "a header for every record, as key=value; may be repeated")
      ->allow_extra_args(false);
  app.add_option("-p,--partition", options->partition,
                 "send all records to this partition; default: by the key's hash, as for the topic's newest "
                 "records; without a key, each batch "
                 "goes to the next partition, starting at a random one")
      ->check(CLI::NonNegativeNumber);
  app.add_option("-z,--compression", options->compression, "none, gzip, snappy, lz4 or zstd")
      ->capture_default_str();
  CLI::Option* acks =
      app.add_option("--acks", options->acks,
                     "the replicas that must acknowledge a record: all (the ISR), 1 (the leader) or 0")
          ->check(CLI::IsMember({"all", "1", "0"}))
          ->capture_default_str();
  app.add_option("--quorum-required-acks", options->quorum_required_acks,
                 "wait for this many replicas; the topic needs quorum.required.acks")
      ->check(CLI::Range(2, INT16_MAX))
      ->excludes(acks);
  add_encoding_options(app, options->schemas);
  app.add_flag("--plain", options->plain, "do not encode lines with the subjects TOPIC-key and TOPIC-value");
}

}  // namespace moldau::cli

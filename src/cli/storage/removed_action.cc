// `moldau storage removed`: lists files of removed batches, or prints their records. It needs no running node.
#include <fmt/format.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <filesystem>
#include <map>
#include <ostream>
#include <set>

#include "base/escape.h"
#include "cli/command_line.h"
#include "cli/record_format.h"
#include "cli/storage/storage_actions.h"
#include "cli/times.h"
#include "client/record_text.h"
#include "io/posix/posix_file_system.h"
#include "log/log_directory.h"
#include "log/removed/removed_reader.h"
#include "log/state/removed_names.h"
#include "record/record_reader.h"

namespace moldau::cli {
namespace {

struct RemovedArguments {
  std::vector<std::string> paths;
  bool records = false;
  std::string isolation = "read_committed";
  RecordTextOptions text;
};

class RemovedCommand {
 public:
  RemovedCommand(const RemovedArguments& arguments, Format format, std::ostream& out, std::ostream& err)
      : arguments_(arguments), format_(format), out_(out), err_(err) {}

  int run() {
    auto text = RecordText::parse(arguments_.text, format_, isatty(STDOUT_FILENO) == 1);
    if (!text) return warn(text.error().message), kWrongUse;
    text_ = std::move(*text);
    for (const std::string& path : arguments_.paths) find_files(path);
    for (const auto& [directory, paths] : found_) read_partition(directory, paths);
    if (!arguments_.records) print(out_, format_, table_);
    if (arguments_.records && found_.empty() && exit_code_ == kDone) warn("there are no removed batches");
    if (totals_.aborted + totals_.undecided > 0)
      warn(
          fmt::format("{} {} records of aborted transactions, and {} of transactions whose outcome is not in "
                      "these files{}",
                      prints_all() ? "printed" : "left out", totals_.aborted, totals_.undecided,
                      prints_all() ? "" : "; --isolation read_uncommitted prints them"));
    return out_.flush() ? exit_code_ : kRefused;
  }

 private:
  struct Counts {
    int64_t records = 0, aborted = 0, undecided = 0;
    std::optional<int64_t> first_offset, last_offset;

    void add(const RecordView& record, RemovedKind kind) {
      ++records;
      aborted += kind == RemovedKind::kAborted ? 1 : 0;
      undecided += kind == RemovedKind::kUndecided ? 1 : 0;
      first_offset = first_offset.value_or(record.offset.value);
      last_offset = record.offset.value;
    }
  };

  bool prints_all() const { return arguments_.isolation == "read_uncommitted"; }

  void warn(std::string_view message) {
    out_.flush();
    err_ << "moldau storage removed: " << escape_controls(message) << '\n';
  }

  void failed(std::string_view message) {
    warn(message);
    exit_code_ = kRefused;
  }

  void find_files(const std::string& given) {
    std::error_code error;
    const std::filesystem::path path = std::filesystem::canonical(given, error);
    if (error) return failed(fmt::format("cannot read {}: {}", given, error.message()));
    if (std::filesystem::is_directory(path, error)) return find_in_directory(path, true);
    if (!std::filesystem::is_regular_file(path, error))
      return failed(given + " is not a file or a directory");
    found_[path.parent_path()].insert(path);
  }

  void find_in_directory(const std::string& directory, bool with_partitions) {
    const auto entries = disk_.list(directory);
    if (!entries) return failed(entries.error().message);
    for (const io::DirectoryEntry& entry : *entries) {
      const std::string path = directory + "/" + entry.name;
      if (!entry.is_directory && parse_removed_file_name(entry.name)) found_[directory].insert(path);
      if (entry.is_directory && with_partitions && parse_partition_directory_name(entry.name))
        find_in_directory(path, false);
    }
  }

  void read_partition(const std::string& directory, const std::set<std::string>& paths) {
    partition_ = parse_partition_directory_name(directory.substr(directory.rfind('/') + 1));
    RemovedReader reader(disk_);
    for (const std::string& path : paths)
      if (const Status added = reader.add(path); !added) failed(added.error().message);
    std::vector<Counts> counts(reader.files().size());
    const Status read = reader.read([&](const RemovedReader::Batch& batch) {
      read_batch(reader.files()[batch.file].path, batch, counts[batch.file]);
      return out_.good();
    });
    if (!read) return failed(read.error().message);
    for (size_t i = 0; i < counts.size(); ++i) add_row(reader.files()[i], counts[i]);
  }

  void read_batch(const std::string& path, const RemovedReader::Batch& batch, Counts& counts) {
    if (batch.kind == RemovedKind::kControl || batch.kind == RemovedKind::kRepeated) return;
    const RecordsOutcome outcome = records_.for_each_stored(batch.bytes, [&](const RecordView& record) {
      counts.add(record, batch.kind);
      if (!arguments_.records) return Visit::kNext;
      totals_.add(record, batch.kind);
      if (batch.kind == RemovedKind::kCommitted || prints_all()) print_record(record);
      return Visit::kNext;
    });
    if (!outcome.ok())
      failed(fmt::format("{}: the batch at offset {} cannot be read: {}", path, batch.frame.base_offset.value,
                         to_error(outcome).message));
  }

  // Only the directory's name says which partition it is.
  void print_record(const RecordView& record) {
    const std::string_view topic = partition_ ? std::string_view(partition_->topic) : "";
    const int32_t partition = partition_ ? partition_->partition.value : -1;
    if (format_ != Format::kJson) return text_.print(out_, topic, partition, record);
    out_ << client::record_json(topic, partition, record, client::bytes_member("key", record.key),
                                client::bytes_member("value", record.value))
         << '\n';
  }

  void add_row(const RemovedReader::File& file, const Counts& counts) {
    if (file.damaged_bytes > 0)
      failed(fmt::format("{}: {} of {} bytes are not batches with valid checksums, and were skipped",
                         file.path, file.damaged_bytes, file.bytes));
    const auto name = parse_removed_file_name(file.path.substr(file.path.rfind('/') + 1));
    table_.rows.push_back({file.path, name ? Cell(time_text(name->removed_ms)) : Cell(),
                           name ? Cell(name->by == RemovedBy::kTruncation ? "truncation" : "damage") : Cell(),
                           counts.first_offset, counts.last_offset, counts.records, counts.aborted,
                           counts.undecided, file.bytes, file.damaged_bytes});
  }

  const RemovedArguments& arguments_;
  Format format_;
  std::ostream& out_;
  std::ostream& err_;
  io::PosixFileSystem disk_;
  RecordReader records_{RecordLimits::stored()};
  RecordText text_;
  std::map<std::string, std::set<std::string>> found_;  // by directory
  std::optional<PartitionDirectoryName> partition_;
  Table table_{"files",
               {"file", "removed_at", "cause", "first_offset", "last_offset", "records", "aborted",
                "undecided", "bytes", "damaged_bytes"},
               {}};
  Counts totals_;
  int exit_code_ = kDone;
};

}  // namespace

void add_removed_action(CommandLine& line) {
  auto arguments = std::make_shared<RemovedArguments>();
  CLI::App& app = line.add_local(
      "removed",
      "list or print the batches that a truncation or a recovery took out of logs; needs no running node",
      [arguments](Format format, std::ostream& out, std::ostream& err) {
        return RemovedCommand(*arguments, format, out, err).run();
      });
  app.add_option("PATH", arguments->paths,
                 "log directories, directories of partitions, or removed-*.batches files")
      ->required();
  CLI::Option* records = app.add_flag("--records", arguments->records,
                                      "print the records as `moldau consume` does; default: list the files");
  add_record_text_options(app, arguments->text);
  app.add_option(
         "--isolation", arguments->isolation,
         "read_uncommitted also prints transactions that were aborted, or whose outcome is not in the files")
      ->check(CLI::IsMember({"read_uncommitted", "read_committed"}))
      ->capture_default_str();
  for (const char* name : {"--fields", "--separator", "--format-string", "--isolation"})
    app.get_option(name)->needs(records);
}

}  // namespace moldau::cli

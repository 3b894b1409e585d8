// The actions of `moldau backup`, and what they share.
#pragma once
#include "backup/store/catalog.h"
#include "cli/backup/store_thread.h"
#include "cli/command_line.h"
#include "mirror/settings.h"

namespace moldau::cli {

void add_backup_run(CommandLine& line, TierFileReader read_file);
void add_backup_views(CommandLine& line, TierFileReader read_file);     // list, verify and export
void add_backup_restores(CommandLine& line, TierFileReader read_file);  // restore and retention

void add_store_options(CLI::App& app, BackupStore& store);

struct TopicChoice {
  std::string include = ".*", exclude;
};
void add_topic_choice(CLI::App& app, TopicChoice& choice);
Result<mirror::NameFilter> filter_of(const TopicChoice& choice);

void add_point_option(CLI::App& app, std::string& at, const std::string& description);
// The points up to that time, or all if `at` is empty. An error if there is none.
Result<std::vector<backup::ListedPoint>> points_until(backup::Bucket& bucket, const std::string& at);

// A sentence about the first expression of --topics that matches none of the names; empty: there is none.
std::string unmatched_choice(const TopicChoice& choice, std::span<const std::string_view> names);

// Writes a line of progress on standard error every few seconds.
class ProgressLines {
 public:
  explicit ProgressLines(Warn write) : write_(std::move(write)) {}
  // `rest` continues "VERB 1 GiB (50 MiB/s)".
  void report(std::string_view verb, int64_t bytes, const std::function<std::string()>& rest);
  void restart(int64_t bytes);

 private:
  using Clock = std::chrono::steady_clock;
  Warn write_;
  Clock::time_point last_ = Clock::now();
  int64_t last_bytes_ = 0;
};

}  // namespace moldau::cli

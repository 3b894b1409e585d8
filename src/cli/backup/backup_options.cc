#include <fmt/format.h>

#include <CLI/CLI.hpp>

#include "base/metrics/size_text.h"
#include "cli/backup/backup_actions.h"
#include "cli/times.h"
#include "config/value.h"

namespace moldau::cli {

void add_store_options(CLI::App& app, BackupStore& store) {
  app.add_option("STORE", store.file.path, "a directory, or a file with the rsm.config.* keys of a bucket")
      ->required();
  app.add_option("--override", store.file.overrides, "key=value that overrides the file; may be repeated")
      ->allow_extra_args(false);
}

void add_topic_choice(CLI::App& app, TopicChoice& choice) {
  app.add_option("--topics", choice.include, "regular expressions, separated by commas; default: all topics");
  app.add_option("--exclude-topics", choice.exclude, "regular expressions for topics to leave out");
}

Result<mirror::NameFilter> filter_of(const TopicChoice& choice) {
  for (const auto& [key, value] :
       {std::pair(mirror::kTopicsInclude, choice.include), {mirror::kTopicsExclude, choice.exclude}})
    if (const Status valid = mirror::validate_setting(key, value); !valid)
      return invalid_request(valid.error().message);
  // Other topics whose names begin with two underscores are the applications'.
  return mirror::NameFilter(
      choice.include,
      "__consumer_offsets,__transaction_state,__share_group_state,__remote_log_metadata," + choice.exclude);
}

std::string unmatched_choice(const TopicChoice& choice, std::span<const std::string_view> names) {
  if (choice.include == TopicChoice().include) return {};
  for (const std::string_view pattern : config::split_list(choice.include))
    if (const mirror::NameFilter filter(pattern, "");
        std::ranges::none_of(names, [&](std::string_view name) { return filter.matches(name); }))
      return fmt::format("{} of --topics matches no topic", pattern);
  return {};
}

void add_point_option(CLI::App& app, std::string& at, const std::string& description) {
  app.add_option("--at", at, description + ", as in 2027-01-08T10:15Z; a time without a zone is in UTC");
}

Result<std::vector<backup::ListedPoint>> points_until(backup::Bucket& bucket, const std::string& at) {
  const std::optional<WallMs> until = at.empty() ? INT64_MAX : parse_time(at);
  if (!until) return invalid_request(fmt::format("--at {} is no time such as 2027-01-08T10:15Z", at));
  TRY_ASSIGN(std::vector<backup::ListedPoint> points, backup::list_points(bucket));
  if (points.empty())
    return fail(ErrorCode::kResourceNotFound, bucket.full_name("") + " has no point of a backup");
  const WallMs oldest = points.front().time_ms;
  std::erase_if(points, [&](const backup::ListedPoint& point) { return point.time_ms > *until; });
  if (points.empty())
    return fail(ErrorCode::kResourceNotFound,
                fmt::format("the backup has no point at or before {}; its oldest is {}", time_text(*until),
                            time_text(oldest)));
  return points;
}

void ProgressLines::report(std::string_view verb, int64_t bytes, const std::function<std::string()>& rest) {
  const std::chrono::duration<double> passed = Clock::now() - last_;
  if (passed < std::chrono::seconds(5)) return;
  const auto rate = static_cast<int64_t>(static_cast<double>(bytes - last_bytes_) / passed.count());
  if (bytes > last_bytes_)
    write_(fmt::format("{} {} ({}/s){}", verb, size_text(bytes), size_text(rate), rest()));
  restart(bytes);
}

void ProgressLines::restart(int64_t bytes) {
  last_ = Clock::now();
  last_bytes_ = bytes;
}

}  // namespace moldau::cli

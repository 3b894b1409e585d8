#include "log/load/format3_files.h"

#include <fmt/format.h>
#include <algorithm>
#include <sstream>

#include "base/crc32c.h"
#include "log/state/checkpoint_files.h"

namespace moldau {

namespace {

// Rows of four numbers, then a line with their checksum.
std::optional<std::vector<DamageRow>> parse_checked_rows(const std::string& text) {
  const std::string body = text.substr(0, text.rfind("crc32c "));
  if (text != fmt::format("{}crc32c {:08x}\n", body, crc32c(as_bytes(body)))) return std::nullopt;
  std::vector<DamageRow> rows;
  std::istringstream numbers(body);
  for (DamageRow row{}; numbers >> row[0] >> row[1] >> row[2] >> row[3];) rows.push_back(row);
  return rows;
}

std::optional<Offset> offset_after(std::string_view prefix, std::string_view name) {
  return name.starts_with(prefix) ? offset_of_file_name(name.substr(prefix.size())) : std::nullopt;
}

io::IoStatus complete_format3_restart(const LogFiles& files, std::set<std::string>& names, Offset start) {
  const std::string segment = offset_file_name(start, kLogSuffix);
  if (std::ranges::any_of(
          names, [&](const std::string& name) { return name.ends_with(kLogSuffix) && name != segment; }))
    return {};
  TRY_ASSIGN(const auto file, files.disk().open(files.path(segment), io::OpenMode::kCreate));
  TRY_ASSIGN(const int64_t size, file->size());
  if (size > 0) return {};
  names.insert(segment);
  for (const auto& [suffix, to] : {std::pair(".producers", offset_file_name(start, kSnapshotSuffix)),
                                   std::pair(".epochs", std::string(kLeaderEpochFile))}) {
    const std::string from = "restart-" + offset_file_name(start, suffix);
    if (!names.contains(from)) continue;
    TRY(files.sync_names());
    TRY(files.disk().rename(files.path(from), files.path(to)));
    names.insert(to);
  }
  return files.sync_names();
}

}  // namespace

io::IoResult<Format3Files> read_format3_files(const LogFiles& files, std::set<std::string>& names) {
  Format3Files found;
  for (const std::string& name : names) {
    const auto truncation = offset_after("truncation-", name), restart = offset_after("restart-", name);
    if (!truncation && !restart && !name.starts_with("segment-list") && !name.starts_with("damaged-ranges"))
      continue;
    found.names.push_back(name);
    if (truncation && !found.truncating_to) found.truncating_to = truncation;
    if (restart && name.ends_with(".epochs")) TRY(complete_format3_restart(files, names, *restart));
    if (name != "damaged-ranges" && name != "segment-list-start") continue;
    TRY_ASSIGN(const std::string text, files.disk().read_whole(files.path(name)));
    auto rows = parse_checked_rows(text);
    if (name == "damaged-ranges")
      found.damage = std::move(rows);
    else if (rows && !rows->empty())
      found.deleted_below = Offset(rows->front()[0]);
  }
  return found;
}

}  // namespace moldau

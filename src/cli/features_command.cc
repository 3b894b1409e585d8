// moldau features: at which levels the cluster's features are, and setting them (KIP-584). What kafka-features does.
#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <charconv>
#include <ostream>

#include "cli/commands.h"
#include "config/suggestion.h"
#include "metadata/features.h"
#include "operations/admin/feature_levels.h"

namespace moldau::cli {
namespace {

struct Change {
  std::string name;
  int16_t level;
};

// Of metadata.version by its name, where this release knows one.
std::string level_text(std::string_view feature, int16_t level) {
  const MetadataVersion* version =
      feature == kMetadataVersionFeature ? find_metadata_version(level) : nullptr;
  return version ? std::string(version->name) : std::to_string(level);
}

Status describe_features(Session& session) {
  TRY_ASSIGN(const io::Endpoint at, session.cluster.reachable());
  TRY_ASSIGN(const BrokerVersions* versions, session.cluster.versions_of(at));
  const auto& answer = versions->message;
  Table table{"features", {"feature", "level", "name", "supported_from", "supported_to"}, {}};
  for (const auto& supported : answer.supported_features) {
    const auto finalized = std::ranges::find(answer.finalized_features, supported.name,
                                             &protocol::ApiVersionsResponse::FinalizedFeatureKey::name);
    const int16_t level =
        finalized == answer.finalized_features.end() ? int16_t{0} : finalized->max_version_level;
    table.rows.push_back({supported.name, int32_t{level}, level_text(supported.name, level),
                          level_text(supported.name, supported.min_version),
                          level_text(supported.name, supported.max_version)});
  }
  std::ranges::sort(table.rows, {}, [](const std::vector<Cell>& row) { return row.front().text; });
  print(session.out, session.format, table);
  return {};
}

std::optional<int16_t> parse_level(std::string_view text) {
  int16_t level = 0;
  const char* end = text.data() + text.size();
  const auto number = std::from_chars(text.data(), end, level);
  return number.ec == std::errc() && number.ptr == end ? std::optional(level) : std::nullopt;
}

// By its name, or by its number, which the cluster may know though this release doesn't.
Result<int16_t> level_of_release(const std::string& name) {
  if (const auto level = parse_level(name)) return *level;
  if (const MetadataVersion* version = find_metadata_version(std::string_view(name))) return version->level;
  return fail(ErrorCode::kInvalidRequest, fmt::format("{}: unknown metadata.version. This release knows {}",
                                                      name, known_metadata_version_names()));
}

// NAME=LEVEL; of metadata.version also by its name.
Result<Change> parse_change(const std::string& text) {
  TRY_ASSIGN(const auto pair, split_pair("--feature", text));
  const auto [name, level_text] = pair;
  if (name != kMetadataVersionFeature && !parse_level(level_text))
    return fail(ErrorCode::kInvalidRequest, fmt::format("--feature {}: the level must be a number", text));
  TRY_ASSIGN(const int16_t level, level_of_release(std::string(level_text)));
  return Change{std::string(name), level};
}

struct Wish {
  std::vector<std::string> features;
  std::string release;
  bool unsafe = false, dry_run = false;

  Result<std::vector<Change>> changes() const {
    std::vector<Change> out;
    for (const std::string& text : features) {
      TRY_ASSIGN(Change change, parse_change(text));
      out.push_back(std::move(change));
    }
    if (release.empty()) return out;
    for (const Change& change : out)
      if (change.name == kMetadataVersionFeature)
        return fail(ErrorCode::kInvalidRequest,
                    "give --release-version or --feature metadata.version, not both");
    TRY_ASSIGN(const int16_t level, level_of_release(release));
    out.push_back({std::string(kMetadataVersionFeature), level});
    return out;
  }
};

Status warn_of_unknown_features(Session& session, const std::vector<Change>& changes) {
  TRY_ASSIGN(const io::Endpoint at, session.cluster.reachable());
  TRY_ASSIGN(const BrokerVersions* versions, session.cluster.versions_of(at));
  config::Words known;
  for (const auto& supported : versions->message.supported_features) known.emplace_back(supported.name);
  for (const Change& change : changes)
    if (std::ranges::find(known, std::string_view(change.name)) == known.end())
      session.warn(fmt::format("the broker lists no feature {}{}", change.name,
                               config::did_you_mean(change.name, known)));
  return {};
}

// The controller would advise a downgrade, which metadata.version rarely allows.
Status refuse_lower_levels(Session& session, const std::vector<Change>& changes) {
  TRY_ASSIGN(const io::Endpoint at, session.cluster.reachable());
  TRY_ASSIGN(const BrokerVersions* versions, session.cluster.versions_of(at));
  for (const Change& change : changes)
    for (const auto& now : versions->message.finalized_features)
      if (now.name == change.name && now.max_version_level > change.level)
        return fail(
            ErrorCode::kInvalidUpdateVersion,
            fmt::format("nothing was changed: {} is at {} already, which is higher than {}{}", change.name,
                        level_text(change.name, now.max_version_level), level_text(change.name, change.level),
                        change.name == kMetadataVersionFeature || change.name == kKraftFeature
                            ? ""
                            : ". `moldau features downgrade` lowers a level"));
  return {};
}

Status update(Session& session, const std::vector<Change>& changes, UpgradeType type, bool dry_run) {
  if (changes.empty())
    return fail(ErrorCode::kInvalidRequest,
                "no feature was given: use --feature NAME=LEVEL or --release-version NAME");
  TRY(warn_of_unknown_features(session, changes));
  if (std::ranges::any_of(
          changes, [](const Change& change) { return change.name == kRegistryFeature && change.level == 0; }))
    session.warn(fmt::format("a broker that still has moldau.schema.registry.listener raises {} again",
                             kRegistryFeature));
  std::vector<FeatureUpdate> updates;
  for (const Change& change : changes)
    updates.push_back({change.name, change.level, static_cast<int8_t>(type)});
  const Status updated = update_features(session.cluster, updates, dry_run);
  // Only after a refusal, because the broker's levels may be outdated.
  if (!updated && type == UpgradeType::kUpgrade && updated.error().code == ErrorCode::kInvalidUpdateVersion)
    TRY(refuse_lower_levels(session, changes));
  TRY(updated);
  for (const Change& change : changes)
    session.out << fmt::format("{} {} {}.\n", change.name, dry_run ? "can be set to" : "is set to",
                               level_text(change.name, change.level));
  if (dry_run) session.note_dry_run();
  return {};
}

void add_change(CommandLine& line, const std::string& action, const std::string& description, bool down) {
  auto wish = std::make_shared<Wish>();
  CLI::App& app = line.add(action, description, [wish, down](Session& session) -> Status {
    TRY_ASSIGN(const auto changes, wish->changes());
    const UpgradeType type = !down          ? UpgradeType::kUpgrade
                             : wish->unsafe ? UpgradeType::kUnsafeDowngrade
                                            : UpgradeType::kSafeDowngrade;
    return update(session, changes, type, wish->dry_run);
  });
  app.add_option("--feature", wish->features, "NAME=LEVEL; may be repeated")->allow_extra_args(false);
  app.add_option("--release-version,--metadata", wish->release,
                 "the level of metadata.version by name or number, such as 4.4-IV2, moldau-1.0-IV0, 1000");
  app.add_flag("--dry-run", wish->dry_run, "validate the request and change nothing");
  if (down) app.add_flag("--unsafe", wish->unsafe, "allow a downgrade that loses metadata");
}

void add_disable(CommandLine& line) {
  auto wish = std::make_shared<Wish>();
  CLI::App& app = line.add("disable", "set features to level 0", [wish](Session& session) -> Status {
    std::vector<Change> changes;
    for (const std::string& name : wish->features) changes.push_back({name, 0});
    return update(session, changes,
                  wish->unsafe ? UpgradeType::kUnsafeDowngrade : UpgradeType::kSafeDowngrade, wish->dry_run);
  });
  app.add_option("--feature", wish->features, "a feature's name; may be repeated")
      ->allow_extra_args(false)
      ->required();
  app.add_flag("--dry-run", wish->dry_run, "validate the request and change nothing");
  app.add_flag("--unsafe", wish->unsafe, "allow a downgrade that loses metadata");
}

}  // namespace

void add_feature_actions(CommandLine& line) {
  line.add("describe", "show the finalized and the supported level of each feature", describe_features);
  add_change(line, "upgrade", "raise feature levels atomically", false);
  add_change(line, "downgrade", "lower feature levels atomically", true);
  add_disable(line);
}

}  // namespace moldau::cli

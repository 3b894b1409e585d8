#include "tiered/read/upload_searches.h"

#include <fmt/format.h>

#include <algorithm>
#include <deque>

#include "io/lifetime.h"
#include "tiered/manifest.h"
#include "tiered/object_layout.h"
#include "tiered/restore/leader_note.h"

namespace moldau::tiered {
namespace {

using UploadedLog = ports::RemoteLogs::UploadedLog;

std::optional<UploadedLog> uploaded_log_of(const SegmentTable& table) {
  std::optional<UploadedLog> log;
  table.for_each_finished(Offset(0), [&](const RemoteSegment& segment) {
    const OffsetAndEpoch last{segment.end_offset,
                              segment.epoch_at(segment.end_offset).value_or(segment.epochs.front().epoch)};
    if (!log) log = {segment.start_offset, last};
    log->start = std::min(log->start, segment.start_offset);
    if (last.epoch >= log->last.epoch) log->last = last;
    return true;
  });
  return log;
}

// Whether the note's leader had deleted or discarded all records of the segment.
bool is_ruled_out(const RemoteSegment& segment, const LeaderNote& note) {
  if (segment.end_offset < note.log_start) return true;
  if (note.epoch_history.empty() || segment.epochs.back().epoch >= note.epoch_history.back().epoch)
    return false;
  const Offset first = segment.first_comparable(note.epoch_history);
  return segment.agrees_until(note.epoch_history, first) <= first;
}

}  // namespace

// catch up ─► list and read the unlisted manifests ─► read the newest note ─► catch up ─► register
class UploadSearches::Search {
 public:
  Search(UploadSearches& owner, NamedPartition name, LeaderEpoch epoch,
         ports::RemoteLogs::UploadedLogDone done)
      : owner_(owner), name_(std::move(name)), epoch_(epoch), done_(std::move(done)) {}

  void start(bool asks_store) {
    asks_store_ = asks_store;
    owner_.catalog_.catch_up(name_.id, then(asks_store ? &Search::list_segments : &Search::conclude));
  }

 private:
  using Step = void (Search::*)();

  Catalog::Done then(Step next) {
    return lifetime_.guard([this, next](const Status& status) {
      if (!status) return give_up(status.error().message);
      const auto table = owner_.catalog_.table(name_.id);
      if (!table) return give_up("the metadata of remote segments is not loaded yet");
      table_ = *table;
      (this->*next)();
    });
  }

  void list(const std::string& folder, std::string token, Step next) {
    call_ = owner_.store_.list({folder, std::move(token)}, [this, folder, next](const auto& page) {
      if (!page) return on_store_error(page.error());
      for (const auto& object : page->objects)
        if (object.key.ends_with(".rsm-manifest") || object.key.ends_with(".json"))
          keys_.push_back(object.key);
      page->next.empty() ? (this->*next)() : list(folder, page->next, next);
    });
  }

  // Passes over an object that does not exist.
  void read(const std::string& key, Status (Search::*take)(std::string_view), Step next) {
    call_ = owner_.store_.get(
        {.key = key, .length = kMaxManifestBytes}, [this, key, take, next](const auto& got) {
          if (!got && got.error().cause != ports::StoreError::Cause::kNotFound)
            return on_store_error(got.error());
          if (const Status taken = got ? (this->*take)(got->bytes) : Status(); !taken)
            return give_up(fmt::format("cannot use {}: {}. Restore that object, or move it out of the store",
                                       key, taken.error().message));
          (this->*next)();
        });
  }

  void list_segments() { list(partition_key_prefix(owner_.key_prefix_, name_), {}, &Search::drop_listed); }

  void drop_listed() {
    // Unlike a listing, a read fails in a directory that may not be mounted.
    if (keys_.empty())
      return read(leader_note_key(owner_.key_prefix_, name_, epoch_), &Search::take_note, &Search::conclude);
    std::map<Uuid, SegmentState> states;
    table_.for_each([&](const RemoteSegment& segment) { states[segment.id] = segment.state; });
    bool has_unlisted = false;
    std::erase_if(keys_, [&](const std::string& key) {
      const auto parsed = parse_object_key(owner_.key_prefix_, key);
      if (!parsed) return true;
      const auto known = states.find(parsed->segment_id);
      has_unlisted |= known == states.end();
      return known != states.end() && known->second != SegmentState::kCopyStarted;
    });
    has_unlisted ? read_manifests() : conclude();
  }

  void read_manifests() {
    if (keys_.empty()) return list(leader_note_prefix(owner_.key_prefix_, name_), {}, &Search::read_note);
    read(keys_.front(), &Search::take_manifest, &Search::read_manifests);
    keys_.pop_front();
  }

  Status take_manifest(std::string_view text) {
    TRY_ASSIGN(Manifest manifest, parse_manifest(text));
    if (!manifest.segment || manifest.partition != name_)
      return fail(ErrorCode::kCorruptMessage, "it does not describe a segment of this partition");
    manifest.segment->custom_metadata.clear();  // the objects are where they were listed
    found_.push_back(*std::move(manifest.segment));
    return {};
  }

  // A note above this epoch may be another cluster's, and must not rule out the uploads of this one.
  void drop_later_notes() {
    const std::string own = leader_note_key(owner_.key_prefix_, name_, epoch_);
    while (keys_.size() > 1 && keys_.back() > own) keys_.pop_back();
  }

  void read_note() {
    drop_later_notes();
    keys_.empty() ? catch_up_again() : read(keys_.back(), &Search::take_note, &Search::catch_up_again);
  }

  Status take_note(std::string_view text) {
    TRY_ASSIGN(const LeaderNote note, parse_leader_note(text));
    std::erase_if(found_, [&](const RemoteSegment& segment) { return is_ruled_out(segment, note); });
    return {};
  }

  // A deposed leader may have begun an upload meanwhile.
  void catch_up_again() { owner_.catalog_.catch_up(name_.id, then(&Search::judge)); }

  // An unfinished upload counts only beside an unlisted one, which proves a loss. Otherwise its uploader may still withdraw it.
  void judge() {
    const auto is_listed = [this](const RemoteSegment& segment) {
      return table_.get(segment.end_offset, segment.id) != nullptr;
    };
    if (std::ranges::all_of(found_, is_listed)) return conclude();
    for (const RemoteSegment& segment : found_)
      if (segment.epochs.back().epoch >= epoch_) return on_later_leader(segment.epochs.back().epoch);
    owner_.runtime_.logger().warn(
        "tiered",
        fmt::format("{}-{}: registering {} segments that the store has and __remote_log_metadata lacks",
                    name_.topic, name_.id.partition.value, found_.size()));
    register_found();
  }

  void register_found() {
    constexpr size_t kMaxRecords = 200;
    if (found_.empty()) return conclude();
    std::vector<RemoteSegment> records;
    for (; !found_.empty() && records.size() < kMaxRecords; found_.pop_front())
      for (const SegmentState state : {SegmentState::kCopyStarted, SegmentState::kCopyFinished})
        records.emplace_back(found_.front()).state = state;
    owner_.catalog_.write(name_, std::move(records), then(&Search::register_found));
  }

  void conclude() {
    const auto log = uploaded_log_of(table_);
    if (log) return log->last.epoch >= epoch_ ? on_later_leader(log->last.epoch) : finish(log);
    if (!asks_store_) return finish(log);
    keys_.clear();
    list(leader_note_prefix(owner_.key_prefix_, name_), {}, &Search::read_log_start);
  }

  // Once all uploads have expired, only a note shows which offsets were given out.
  void read_log_start() {
    drop_later_notes();
    keys_.empty() ? finish_empty() : read(keys_.back(), &Search::take_log_start, &Search::finish_empty);
  }

  // A damaged note hides no record here, so it does not keep the replica from leading.
  Status take_log_start(std::string_view text) {
    if (const auto note = parse_leader_note(text))
      deleted_below_ = note->log_start;
    else
      owner_.runtime_.logger().warn("tiered",
                                    fmt::format("ignoring {}: {}", keys_.back(), note.error().message));
    return {};
  }

  void finish_empty() {
    std::optional<UploadedLog> log;
    if (deleted_below_ > Offset(0)) log = {deleted_below_, {deleted_below_ - 1, kNoLeaderEpoch}};
    finish(log);
  }

  void on_later_leader(LeaderEpoch later) {
    give_up(fmt::format(
        "the store has records of leader epoch {}, and the partition is only in epoch {}. Stop any "
        "other cluster that has this topic. Then restart this broker until the epoch is higher, or "
        "restore the topic into a new cluster",
        later.value, epoch_.value));
  }

  void on_store_error(const ports::StoreError& error) {
    give_up(error.message + ". Run `moldau tier check` on this broker");
  }

  void give_up(std::string cause) { finish(fail(ErrorCode::kReplicaNotAvailable, std::move(cause))); }

  void finish(const Result<std::optional<UploadedLog>>& result) {
    auto done = std::move(done_);
    const TopicPartition id = name_.id;
    owner_.on_end(id, result ? nullptr : &result.error());  // destroys this search
    done(result);
  }

  UploadSearches& owner_;
  const NamedPartition name_;
  const LeaderEpoch epoch_;
  ports::RemoteLogs::UploadedLogDone done_;
  bool asks_store_ = false;
  Offset deleted_below_{0};
  SegmentTable table_;
  std::deque<std::string> keys_;
  std::deque<RemoteSegment> found_;
  ports::ObjectStore::Call call_;
  io::Lifetime lifetime_;
};

void UploadSearches::start(const std::string& topic, const ports::RemoteLogs::Successor& successor,
                           ports::RemoteLogs::UploadedLogDone done) {
  const auto [entry, added] = waits_.try_emplace(successor.partition);
  Wait& wait = entry->second;
  if (wait.search) return done(fail(ErrorCode::kReplicaNotAvailable, "an earlier search is still running"));
  if (added) {
    wait.topic = topic;
    wait.since = runtime_.clock().now();
    wait.cause = "it is reading __remote_log_metadata or the store";
  }
  wait.expiry = {};
  wait.search = std::make_shared<Search>(*this, NamedPartition{topic, successor.partition}, successor.epoch,
                                         std::move(done));
  wait.search->start(successor.asks_store);
}

void UploadSearches::on_end(const TopicPartition& partition, const Error* error) {
  constexpr Duration kLongerThanARetry = std::chrono::seconds(3);
  if (!error) {
    waits_.erase(partition);
    return;
  }
  Wait& wait = waits_.at(partition);
  wait.cause = error->message;
  wait.search.reset();
  wait.expiry =
      runtime_.tier_lane().after(kLongerThanARetry, [this, partition] { on_end(partition, nullptr); });
}

void UploadSearches::add_to(ports::TierStatus& status) const {
  constexpr Duration kLasting = std::chrono::seconds(5);
  for (const auto& [id, wait] : waits_)
    if (runtime_.clock().now() - wait.since >= kLasting)
      status.partitions.push_back(
          {.topic = wait.topic,
           .partition = id.partition.value,
           .log_end = -1,  // it has only its error
           .error = "its leader serves no client until it knows what was uploaded: " + wait.cause});
}

}  // namespace moldau::tiered

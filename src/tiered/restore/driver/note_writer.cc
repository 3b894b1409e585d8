#include "tiered/restore/driver/note_writer.h"

#include <algorithm>
#include <utility>

#include "metadata/topic_names.h"
#include "tiered/object_layout.h"

namespace moldau::tiered {
namespace {

// Only that note tells a restore that the later history omits records of another cluster.
bool shows_foreign_uploads(const LeaderNote& earlier, const LeaderNote& own) {
  const auto fork = fork_after(earlier.epoch, own.epoch_history);
  return earlier.cluster_id != own.cluster_id && fork && earlier.uploaded_end > *fork;
}

// Removes the keys of a folder that sort before `limit`.
struct NoteRemoval {
  ports::ObjectStore& store;
  std::string folder;
  std::string limit;
  ports::ObjectStore::Done<void> done;
  std::optional<LeaderNote> own{};  // if set, the notes of foreign uploads stay
  ports::ObjectStore::Page page{};
  ports::ObjectStore::Call call{};
  std::string later{};  // a key after `limit`

  void list() {
    call = store.list({folder, page.next}, [this](ports::StoreResult<ports::ObjectStore::Page> listed) {
      if (!listed) return finish(std::unexpected(listed.error()));
      page = *std::move(listed);
      if (!page.objects.empty() && page.objects.back().key > limit) later = page.objects.back().key;
      std::erase_if(page.objects, [this](const auto& object) { return object.key >= limit; });
      remove_next();
    });
  }

  void remove_next() {
    if (page.objects.empty()) return page.next.empty() ? finish({}) : list();
    if (!own) return remove_last();
    call = store.get({page.objects.back().key},
                     [this](const ports::StoreResult<ports::ObjectStore::Content>& content) {
                       if (!content && content.error().cause != ports::StoreError::Cause::kNotFound)
                         return finish(std::unexpected(content.error()));
                       const auto earlier = parse_leader_note(content ? content->bytes : "");
                       if (!earlier || !shows_foreign_uploads(*earlier, *own)) return remove_last();
                       page.objects.pop_back();
                       remove_next();
                     });
  }

  void remove_last() {
    call = store.remove(page.objects.back().key, [this](const ports::StoreStatus& removed) {
      page.objects.pop_back();
      removed ? remove_next() : finish(removed);
    });
  }

  void finish(const ports::StoreStatus& status) { std::exchange(done, nullptr)(status); }
};

// As after a rehearsal of a restore: the later epochs begin where the uploads ended, and have added none. Further uploads of the
// earlier leader then mix with nothing, and a restore reports the fork.
bool adds_no_uploads(const LeaderNote& later, const LeaderNote& own) {
  if (later.cluster_id.empty() || later.cluster_id == own.cluster_id)
    return false;  // its leader would remove the evidence
  return fork_after(own.epoch, later.epoch_history) == later.uploaded_end && later.uploaded_end > Offset(0) &&
         later.uploaded_end <= std::max(own.uploaded_end, own.log_start);
}

struct NoteUpdate {
  NoteRemoval removal;
  ports::ObjectStore::Done<std::optional<LaterNote>> done;

  void read_later() {
    if (!removal.later.ends_with(".json")) return finish(std::nullopt);
    removal.call = removal.store.get(
        {removal.later}, [this](const ports::StoreResult<ports::ObjectStore::Content>& content) {
          const auto later = parse_leader_note(content ? content->bytes : "");
          finish(LaterNote{removal.later, !later || !adds_no_uploads(*later, *removal.own)});
        });
  }

  void finish(ports::StoreResult<std::optional<LaterNote>> found) {
    std::exchange(done, nullptr)(std::move(found));
  }
};

}  // namespace

std::string LaterNote::advice() const {
  return "the store has the note of a later leader, " + key + ", so this one " +
         (stops_uploads ? "neither uploads nor deletes" : "deletes nothing") +
         ". If this cluster was set back to an earlier state, only the store has the later records: stop "
         "the cluster, do not start it again, and restore the topic into a new one. If instead the topic "
         "was restored into another cluster, stop one of the two without deleting the topic. To keep this "
         "one, move the note and the other's uploads out of the store";
}

std::optional<LeaderNote> make_leader_note(const ClusterImage& image, const std::string& cluster_id,
                                           const TopicPartition& id, LeaderEpoch epoch, Offset log_start) {
  const PartitionRegistration* partition = image.partition(id);
  if (!partition) return std::nullopt;
  const TopicImage& topic = *image.topic(id.topic_id);
  LeaderNote note{epoch,
                  log_start,
                  static_cast<int32_t>(topic.partitions.size()),
                  static_cast<int32_t>(partition->replicas.size() - partition->removing_replicas.size()),
                  {}};
  note.cluster_id = cluster_id;
  if (const ConfigValues* configs = image.configs(ConfigType::kTopic, topic.name))
    configs->for_each([&](const std::string& key, const std::string& value) {
      const bool is_about_this_cluster = key.ends_with(".throttled.replicas") || key.starts_with(kMirrorKey);
      if (!is_about_this_cluster) note.configs[key] = value;
    });
  return note;
}

ports::ObjectStore::Call write_leader_note(ports::ObjectStore& store, std::string_view prefix,
                                           const NamedPartition& partition, const LeaderNote& note,
                                           ports::ObjectStore::Done<std::optional<LaterNote>> done) {
  const std::string key = leader_note_key(prefix, partition, note.epoch);
  auto update = std::make_shared<NoteUpdate>(
      NoteUpdate{{store, leader_note_prefix(prefix, partition), key, nullptr, note}, std::move(done)});
  update->removal.done = [next = update.get()](const ports::StoreStatus& removed) {
    removed ? next->read_later() : next->finish(std::unexpected(removed.error()));
  };
  update->removal.call =
      store.put({key, format_leader_note(note)}, [next = &update->removal](const ports::StoreStatus& stored) {
        stored ? next->list() : next->finish(stored);
      });
  return update;
}

ports::ObjectStore::Call remove_leader_notes(ports::ObjectStore& store, std::string_view prefix,
                                             const NamedPartition& partition,
                                             ports::ObjectStore::Done<void> done) {
  auto removal = std::make_shared<NoteRemoval>(
      NoteRemoval{store, leader_note_prefix(prefix, partition),
                  leader_note_key(prefix, partition, LeaderEpoch(INT32_MAX)), std::move(done)});
  removal->list();
  return removal;
}

ports::ObjectStore::Call remove_topic_notes(ports::ObjectStore& store, std::string_view prefix,
                                            std::string_view topic, const Uuid& topic_id,
                                            ports::ObjectStore::Done<void> done) {
  const std::string folder = topic_key_prefix(leader_note_root(prefix), topic, topic_id);
  auto removal = std::make_shared<NoteRemoval>(NoteRemoval{store, folder, folder + "~", std::move(done)});
  removal->list();
  return removal;
}

}  // namespace moldau::tiered

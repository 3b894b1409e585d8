#include "io/reserve/reserving_file_system.h"

#include <algorithm>
#include <utility>

namespace moldau::io {
namespace {

// Another thread or process may take the released space first. And btrfs frees nothing until a whole step of the file is gone.
constexpr int kMaxReleases = 10;

bool found_no_space(const auto& result) {
  return !result && result.error().kind == IoError::Kind::kNoSpace;
}

auto call_with_reserve(DiskReserve& reserve, const WriteRule& rule, int64_t bytes, const auto& call) {
  auto result = call();
  if (!found_no_space(result)) return result;
  (void)reserve.measure();  // stops producers before they can take what is released
  const Urgency urgency = bytes <= rule.max_urgent_bytes ? rule.urgency : Urgency::kNone;
  for (int i = 0; i < kMaxReleases && found_no_space(result) && reserve.release(urgency, bytes); ++i)
    result = call();
  if (rule.is_metadata_log && found_no_space(result)) reserve.set_blocks_metadata(true);
  return result;
}

class ReservingFile final : public File {
 public:
  ReservingFile(std::shared_ptr<File> inner, std::shared_ptr<DiskReserve> reserve, const WriteRule& rule)
      : inner_(std::move(inner)), reserve_(std::move(reserve)), rule_(rule) {}

  IoStatus write_at(int64_t position, std::span<const Bytes> parts) override {
    const auto is_refused = [this] { return rule_.use && !reserve_->admits(*rule_.use); };
    if (is_refused()) (void)reserve_->measure();  // the writer may just have removed a copy
    if (is_refused())
      return std::unexpected(
          IoError{IoError::Kind::kNoSpace, "write " + path() + ": the disk is full up to its reserve"});
    int64_t bytes = 0;
    for (const Bytes part : parts) bytes += std::ssize(part);
    TRY(call_with_reserve(*reserve_, rule_, bytes, [&] { return inner_->write_at(position, parts); }));
    if (rule_.is_metadata_log && reserve_->blocks_metadata()) reserve_->set_blocks_metadata(false);
    reserve_->note_write(path(), position, bytes);
    allocate_ahead(position + bytes);
    return {};
  }

  const std::string& path() const override { return inner_->path(); }
  IoResult<int64_t> size() const override { return inner_->size(); }
  IoResult<size_t> read_at(int64_t position, MutableBytes into) const override {
    return inner_->read_at(position, into);
  }
  IoResult<size_t> read_uncached(int64_t position, MutableBytes into) const override {
    return inner_->read_uncached(position, into);
  }
  void allocate(int64_t position, int64_t length) override { inner_->allocate(position, length); }
  IoStatus truncate(int64_t size) override {
    allocated_to_ = 0;
    return inner_->truncate(size);
  }
  IoStatus sync() override {
    return reserve_->watch_sync([this] { return inner_->sync(); });
  }
  IoStatus check_write_back() override { return inner_->check_write_back(); }
  bool cached(int64_t position, int64_t length) const override { return inner_->cached(position, length); }
  bool fresh_from(int64_t position) const override { return inner_->fresh_from(position); }
  bool is_trusted(int64_t position, int64_t length) const override {
    return inner_->is_trusted(position, length);
  }
  void note_verified(int64_t position, int64_t length) const override {
    inner_->note_verified(position, length);
  }
  int descriptor() const override { return inner_->descriptor(); }

 private:
  void allocate_ahead(int64_t end) {
    if (rule_.ahead_bytes == 0 || end + rule_.ahead_bytes <= allocated_to_) return;
    if (!reserve_->favors_root() || reserve_->reserve_bytes() == 0 || reserve_->is_full()) return;
    inner_->allocate(end, 2 * rule_.ahead_bytes);
    allocated_to_ = end + (2 * rule_.ahead_bytes);
  }

  std::shared_ptr<File> inner_;
  std::shared_ptr<DiskReserve> reserve_;
  WriteRule rule_;
  std::atomic<int64_t> allocated_to_{0};
};

}  // namespace

ReservingFileSystem::ReservingFileSystem(FileSystem& inner, const std::vector<std::string>& directories,
                                         int64_t reserve_bytes, Rules rules)
    : inner_(inner), rules_(std::move(rules)) {
  for (const std::string& directory : directories)
    if (std::ranges::find(reserves_, directory, &DiskReserve::directory) == reserves_.end())
      reserves_.push_back(std::make_shared<DiskReserve>(inner, directory, reserve_bytes, speculative_));
}

std::shared_ptr<DiskReserve> ReservingFileSystem::reserve_of(std::string_view path) const {
  std::shared_ptr<DiskReserve> innermost;
  for (const auto& reserve : reserves_) {
    const std::string& root = reserve->directory();
    if (path.starts_with(root) && (path.size() == root.size() || path[root.size()] == '/') &&
        (!innermost || root.size() > innermost->directory().size()))
      innermost = reserve;
  }
  return innermost;
}

bool ReservingFileSystem::admits(std::string_view path, SpaceUse use) const {
  return std::ranges::all_of(
      reserves_, [&](const auto& reserve) { return reserve->admits(use) || reserve_of(path) != reserve; });
}

WriteRule ReservingFileSystem::rule_of(const DiskReserve& reserve, std::string_view path) const {
  return rules_(path.substr(std::min(path.size(), reserve.directory().size() + 1)));
}

template <class Call>
auto ReservingFileSystem::add_name(const std::string& path, const Call& call) {
  const auto reserve = reserve_of(path);
  return reserve ? call_with_reserve(*reserve, rule_of(*reserve, path), 0, call) : call();
}

IoResult<std::shared_ptr<File>> ReservingFileSystem::open(const std::string& path, OpenMode mode) {
  auto reserve = mode == OpenMode::kRead ? nullptr : reserve_of(path);
  const auto call = [&] { return inner_.open(path, mode); };
  if (!reserve) return call();
  const WriteRule rule = rule_of(*reserve, path);
  if (mode == OpenMode::kTruncate && rule.takes_spare && reserve->take_spare(path))
    mode = OpenMode::kReadWrite;
  TRY_ASSIGN(auto file, call_with_reserve(*reserve, rule, 0, call));
  return std::make_shared<ReservingFile>(std::move(file), std::move(reserve), rule);
}

IoResult<DiskSpace> ReservingFileSystem::space(const std::string& path) {
  TRY_ASSIGN(DiskSpace found, inner_.space(path));
  found.usable_bytes = std::min(found.usable_bytes + speculative_->bytes_on(found.volume), found.total_bytes);
  return found;
}

IoStatus ReservingFileSystem::create_directories(const std::string& path) {
  return add_name(path + "/", [&] { return inner_.create_directories(path); });  // as urgent as its files
}

IoStatus ReservingFileSystem::rename(const std::string& from, const std::string& to) {
  return add_name(from, [&] { return inner_.rename(from, to); });
}

IoResult<std::unique_ptr<FileLock>> ReservingFileSystem::lock(const std::string& path) {
  return add_name(path, [&] { return inner_.lock(path); });
}

}  // namespace moldau::io

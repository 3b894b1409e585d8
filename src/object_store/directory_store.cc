#include "object_store/directory_store.h"

#include <algorithm>
#include <optional>

#include "base/assert.h"
#include "object_store/object_directory.h"
#include "object_store/put_content.h"

namespace moldau::object_store {
namespace {

// One long sync would delay the syncs of logs on the same disk.
constexpr int64_t kMaxUnsyncedBytes = 16 * kPieceBytes;

template <class T>
struct PoolStep {
  int64_t bytes = 0;
  std::optional<StoreResult<T>> result{};  // of the last step
};

// Runs a function in the pool until it has a result, and paces the bytes that each step has moved.
template <class T>
class PoolSteps final : public Operation<T> {
 public:
  using Work = std::move_only_function<PoolStep<T>(ObjectDirectory&)>;

  PoolSteps(io::Lane& lane, io::BlockingPool& pool, std::shared_ptr<ObjectDirectory> directory, Work work,
            ObjectStore::Pace pace)
      : lane_(lane),
        pool_(pool),
        directory_(std::move(directory)),
        work_(std::make_shared<Work>(std::move(work))),
        pace_(std::move(pace)) {}

 private:
  void start() override {
    pool_.call(
        lane_, [work = work_, directory = directory_] { return (*work)(*directory); },
        this->guard([this](PoolStep<T> step) {
          this->paced(pace_, step.bytes, [this, result = std::move(step.result)]() mutable {
            if (!result) return start();
            this->finish(*std::move(result));
          });
        }));  // NOLINT(clang-analyzer-cplusplus.NewDeleteLeaks): std::move_only_function frees its target
  }

  io::Lane& lane_;
  io::BlockingPool& pool_;
  std::shared_ptr<ObjectDirectory> directory_;
  std::shared_ptr<Work> work_;
  ObjectStore::Pace pace_;
};

class ObjectWriter {
 public:
  ObjectWriter(ObjectStore::Upload upload, ObjectStore::Put& request)
      : upload_(std::move(upload)), content_(request) {}

  PoolStep<void> operator()(ObjectDirectory& directory) {
    const int64_t bytes = std::min(kPieceBytes, content_.size() - written_);
    StoreStatus status = write(directory, bytes);
    if (status && written_ < content_.size()) return {bytes};
    file_.reset();
    if (status) status = directory.complete(upload_);
    if (!status) (void)directory.abort(upload_);
    return {status ? bytes : 0, status};
  }

 private:
  StoreStatus write(ObjectDirectory& directory, int64_t bytes) {
    if (!file_) {
      TRY_ASSIGN(file_, directory.begin(upload_));
    }
    TRY(content_.scan(written_, bytes, [this](Bytes block) {
      return in_directory(file_->write_at(std::exchange(written_, written_ + std::ssize(block)), block));
    }));
    if (written_ < content_.size() && written_ % kMaxUnsyncedBytes != 0) return {};
    return in_directory(file_->sync());
  }

  ObjectStore::Upload upload_;
  PutContent content_;
  std::shared_ptr<io::File> file_;
  int64_t written_ = 0;
};

class ObjectReader {
 public:
  explicit ObjectReader(ObjectStore::Get request)
      : request_(std::move(request)), content_{std::move(request_.buffer)} {}

  PoolStep<ObjectStore::Content> operator()(ObjectDirectory& directory) {
    const int64_t before = length();
    const StoreStatus status = read(directory);
    const int64_t bytes = length() - before;
    if (status && length() < request_.length) return {bytes};
    file_.reset();
    if (!status) return {0, std::unexpected(status.error())};
    return {bytes, std::move(content_)};
  }

 private:
  StoreStatus read(ObjectDirectory& directory) {
    if (!file_) {
      TRY_ASSIGN(file_, directory.open(request_.key));
      TRY_ASSIGN(content_.object_size, in_directory(file_->size()));
      request_.length = std::clamp<int64_t>(content_.object_size - request_.position, 0, request_.length);
      content_.bytes.reserve(static_cast<size_t>(request_.length));
    }
    const int64_t begin = length();
    content_.bytes.resize(static_cast<size_t>(std::min(request_.length, begin + kPieceBytes)));
    const MutableBytes piece(reinterpret_cast<uint8_t*>(content_.bytes.data()) + begin,
                             static_cast<size_t>(length() - begin));
    if (piece.empty()) return {};
    TRY_ASSIGN(const size_t count, in_directory(file_->read_at(request_.position + begin, piece)));
    if (count < piece.size())
      return store_failure(StoreError::Cause::kUnavailable, file_->path() + " was truncated during a read");
    return {};
  }

  int64_t length() const { return std::ssize(content_.bytes); }

  ObjectStore::Get request_;
  std::shared_ptr<io::File> file_;
  ObjectStore::Content content_;
};

class DirectoryStore final : public ObjectStore {
 public:
  DirectoryStore(io::Runtime& runtime, io::Lane& lane, io::BlockingPool& pool, DirectoryOptions options)
      : random_(runtime.random()),
        lane_(lane),
        pool_(pool),
        directory_(std::make_shared<ObjectDirectory>(runtime.files(), std::move(options))) {}

  Call put(Put request, Done<void> done) override {
    ObjectWriter writer(
        {request.key, ObjectDirectory::upload_id(request.key, random_.next()), lane_.clock().wall_ms()},
        request);
    return in_steps<void>(std::move(done), std::move(writer), std::move(request.pace));
  }
  Call get(Get request, Done<Content> done) override {
    ASSERT(request.position >= 0 && request.length > 0, "a get names a range");
    Pace pace = std::exchange(request.pace, nullptr);
    return in_steps<Content>(std::move(done), ObjectReader(std::move(request)), std::move(pace));
  }
  Call remove(std::string key, Done<void> done) override {
    return in_one_step<void>(std::move(done), [key](ObjectDirectory& root) { return root.remove(key); });
  }
  Call list(List request, Done<Page> done) override {
    return in_one_step<Page>(std::move(done),
                             [request](ObjectDirectory& root) { return root.list(request); });
  }
  Call list_uploads(std::string key, Done<std::vector<Upload>> done) override {
    return in_one_step<std::vector<Upload>>(std::move(done),
                                            [key](ObjectDirectory& root) { return root.uploads(key); });
  }
  Call abort_upload(Upload upload, Done<void> done) override {
    return in_one_step<void>(std::move(done), [upload](ObjectDirectory& root) { return root.abort(upload); });
  }
  Call purge(std::string key, Done<void> done) override {
    return in_one_step<void>(std::move(done), [key](ObjectDirectory& root) -> StoreStatus {
      TRY_ASSIGN(const auto uploads, root.uploads(key));
      for (const Upload& upload : uploads) TRY(root.abort(upload));
      return root.remove(key);
    });
  }

 private:
  template <class T>
  Call in_steps(Done<T> done, typename PoolSteps<T>::Work work, Pace pace = {}) {
    return Operation<T>::launch(
        lane_, std::make_shared<PoolSteps<T>>(lane_, pool_, directory_, std::move(work), std::move(pace)),
        std::move(done));
  }
  template <class T, class Work>
  Call in_one_step(Done<T> done, Work work) {
    return in_steps<T>(std::move(done), [work = std::move(work)](ObjectDirectory& root) {
      return PoolStep<T>{0, work(root)};
    });
  }

  io::Random& random_;
  io::Lane& lane_;
  io::BlockingPool& pool_;
  std::shared_ptr<ObjectDirectory> directory_;
};

}  // namespace

std::unique_ptr<ObjectStore> make_directory_store(io::Runtime& runtime, io::Lane& lane,
                                                  io::BlockingPool& pool, DirectoryOptions options) {
  return std::make_unique<DirectoryStore>(runtime, lane, pool, std::move(options));
}

}  // namespace moldau::object_store

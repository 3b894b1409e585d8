#include "cli/restore/store_bucket.h"

namespace moldau::cli {
namespace {

std::unexpected<Error> bucket_failure(const ports::StoreError& error) {
  return fail(ErrorCode::kKafkaStorageError, error.message + "; `moldau tier check` tests the store");
}

}  // namespace

Status StoreBucket::each_page(ports::ObjectStore::List request,
                              const std::function<void(const ports::ObjectStore::Page&)>& take) {
  do {
    const auto page = store_.wait(&ports::ObjectStore::list, request);
    if (!page) return bucket_failure(page.error());
    take(*page);
    request.token = page->next;
  } while (!request.token.empty());
  return {};
}

Result<StoreBucket::Listing> StoreBucket::list(const std::string& prefix) {
  Listing listing;
  const auto take = [&](const ports::ObjectStore::Page& page) {
    for (const auto& object : page.objects) listing[object.key] = {object.size, object.modified_ms};
  };
  TRY(each_page({prefix}, take));
  return listing;
}

Result<std::vector<std::string>> StoreBucket::list_folders(const std::string& prefix) {
  std::vector<std::string> folders;
  const auto take = [&](const ports::ObjectStore::Page& page) {
    for (const std::string& folder : page.prefixes)
      if (folder.starts_with(prefix)) folders.push_back(folder);
  };
  TRY(each_page({.prefix = prefix, .delimited = true}, take));
  return folders;
}

Result<std::vector<std::string>> StoreBucket::read(std::span<const Range> ranges) {
  std::vector<std::string> contents(ranges.size());
  std::vector<ports::ObjectStore::Call> calls(ranges.size());
  size_t missing = ranges.size();
  Status status;
  const auto start = [&] {
    for (size_t i = 0; i < ranges.size(); ++i)
      calls[i] = store_.store().get({ranges[i].key, ranges[i].span.position, ranges[i].span.size},
                                    [&, i](ports::StoreResult<ports::ObjectStore::Content> content) {
                                      if (content)
                                        contents[i] = std::move(content->bytes);
                                      else
                                        status = bucket_failure(content.error());
                                      --missing;
                                      calls[i].reset();
                                    });
  };
  store_.run(start, [&] { return missing == 0; });
  TRY(status);
  return contents;
}

}  // namespace moldau::cli

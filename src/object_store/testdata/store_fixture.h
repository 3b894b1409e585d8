// StoreFixture: runs a store's calls on a simulated node, and checks what every ObjectStore must do.
#pragma once
#include <gtest/gtest.h>

#include "object_store/operation.h"
#include "sim/sim_world.h"

namespace moldau::object_store {

class StoreFixture : public ::testing::Test {
 protected:
  using Cause = StoreError::Cause;
  using Names = std::vector<std::string>;

  void TearDown() override {
    on_lane([this] { call_.reset(), store_.reset(); });
  }

  io::Lane& lane() { return *node_.runtime().lanes()[0]; }
  void on_lane(io::Task task) {
    node_.post(std::move(task));
    world_.run_for(std::chrono::seconds(5));
  }

  template <class Request, class T>
  StoreResult<T> call(ObjectStore::Call (ObjectStore::*method)(Request, ObjectStore::Done<T>),
                      std::type_identity_t<Request> request) {
    std::optional<StoreResult<T>> result;
    node_.post([&] {
      call_ =
          ((*store_).*method)(std::move(request), [&](StoreResult<T> given) { result = std::move(given); });
    });
    world_.run_until([&] { return result.has_value(); }, std::chrono::hours(1));
    return std::move(result).value();
  }
  StoreStatus put(ObjectStore::Put request) { return call(&ObjectStore::put, std::move(request)); }
  StoreResult<ObjectStore::Content> get(ObjectStore::Get request) {
    return call(&ObjectStore::get, std::move(request));
  }
  size_t uploads(const std::string& key) { return call(&ObjectStore::list_uploads, key).value().size(); }
  static std::optional<Cause> cause(const auto& result) {
    return result ? std::nullopt : std::optional(result.error().cause);
  }

  Names list_all(ObjectStore::List request) {
    Names names;
    do {
      const auto page = call(&ObjectStore::list, request).value();
      EXPECT_LE(std::ssize(page.objects) + std::ssize(page.prefixes), request.limit);
      for (const auto& object : page.objects) names.push_back(object.key);
      names.insert(names.end(), page.prefixes.begin(), page.prefixes.end());
      request.token = page.next;
    } while (!request.token.empty());
    return names;
  }

  static std::string numbers(size_t size) {
    std::string text;
    while (text.size() < size) text += std::to_string(text.size()) + std::string(100, '.');
    return text.substr(0, size);
  }

  void check_ranges() {
    ASSERT_TRUE(put({"a b/ü+&%.log", "0123456789"}));
    EXPECT_EQ(get({"a b/ü+&%.log", 2, 3}).value().bytes, "234");
    EXPECT_EQ(get({"a b/ü+&%.log", 2, 3}).value().object_size, 10);
    EXPECT_EQ(get({"a b/ü+&%.log", 8, INT64_MAX}).value().bytes, "89");
    EXPECT_EQ(get({"a b/ü+&%.log", 10}).value().bytes, "");
    ASSERT_TRUE(put({"empty"}));
    EXPECT_EQ(get({"empty"}).value().bytes, "");
    for (int i = 0; i < 2; ++i) EXPECT_TRUE(call(&ObjectStore::remove, "empty"));
    EXPECT_EQ(cause(get({"empty"})), Cause::kNotFound);
    EXPECT_EQ(cause(call(&ObjectStore::remove, "")), Cause::kRejected);
  }

  void check_pages() {
    const Names keys{"p/t-1/0/a", "p/t.x", "p/t/0/a", "p/t/0/b", "p/t/1/a", "p/u&<", "q"};
    for (const std::string& key : keys) ASSERT_TRUE(put({key, "x"}));
    for (const int limit : {1, 3, 1000}) EXPECT_EQ(list_all({.limit = limit}), keys);
    EXPECT_EQ(list_all({.prefix = "p/t", .delimited = true, .limit = 1}), (Names{"p/t-1/", "p/t.x", "p/t/"}));
    EXPECT_EQ(list_all({"none/"}), Names());
  }

  void check_slow_files() {
    const std::string text = numbers(2'500'000);
    const auto file = node_.disk().open("/local", io::OpenMode::kTruncate).value();
    ASSERT_TRUE(file->write_at(7, as_bytes(text)));
    int64_t paced = 0;
    io::Timer pause;
    const auto pace = [&](int64_t bytes, io::Task resume) {
      EXPECT_LE(bytes, 1 << 20);
      paced += bytes;
      pause = lane().after(std::chrono::minutes(2), std::move(resume));
    };
    std::string inspected;
    const auto inspect = [&](Bytes bytes) { return inspected += as_text(bytes), Status(); };
    ASSERT_TRUE(put({"k", "", {file, 7, std::ssize(text)}, pace, inspect}));
    EXPECT_TRUE(inspected == text);
    EXPECT_TRUE(get({.key = "k", .pace = pace}).value().bytes == text);
    EXPECT_EQ(paced, 2 * std::ssize(text));
    EXPECT_EQ(cause(put({"short", "", {file, 8, std::ssize(text)}})), Cause::kLocalFile);
    on_lane([&] { pause.cancel(); });
  }

  void check_unfinished_puts() {
    const std::string text = numbers(1'500'000);
    const auto inspect = [left = text.size()](Bytes bytes) mutable {
      left -= bytes.size();
      return left > 0 ? Status() : fail(ErrorCode::kCorruptMessage, "damaged");
    };
    EXPECT_EQ(cause(put({.key = "k", .bytes = text, .inspect = inspect})), Cause::kLocalFile);
    EXPECT_EQ(uploads("k"), 0U);
    const auto cancel = [this](int64_t, io::Task resume) { call_.reset(), resume(); };
    for (const char* key : {"k", "k2"})
      on_lane([&] {
        call_ = store_->put({key, text, {}, cancel}, [](const StoreStatus&) { ADD_FAILURE(); });
      });
    EXPECT_EQ(list_all({}), Names());
    EXPECT_EQ(uploads("k"), 1U);
    ASSERT_TRUE(put({"k", "x"}));
    EXPECT_TRUE(call(&ObjectStore::purge, "k"));
    EXPECT_EQ(list_all({}), Names());
    EXPECT_EQ(uploads("k"), 0U);
    const auto other = call(&ObjectStore::list_uploads, "k2").value().at(0);
    for (int i = 0; i < 2; ++i) EXPECT_TRUE(call(&ObjectStore::abort_upload, other));
    EXPECT_EQ(uploads("k2"), 0U);
  }

  sim::SimWorld world_{{}};
  sim::SimNode& node_ = world_.add_node("node");
  std::unique_ptr<ObjectStore> store_;
  ObjectStore::Call call_;
};

}  // namespace moldau::object_store

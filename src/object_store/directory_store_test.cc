#include "object_store/directory_store.h"

#include "object_store/testdata/store_fixture.h"

namespace moldau::object_store {
namespace {

class DirectoryStoreTest : public StoreFixture {
 protected:
  DirectoryStoreTest() {
    EXPECT_TRUE(disk_.create_directories("/root") && disk_.sync_dir("/"));
    reopen();
  }
  void reopen() {
    store_ = make_directory_store(node_.runtime(), lane(), node_.runtime().pool(), {"/root", "/witness"});
  }
  void expect_no_root() {
    EXPECT_EQ(cause(put({"k", "x"})), Cause::kNoBucket);
    EXPECT_EQ(cause(get({"k"})), Cause::kNoBucket);
    EXPECT_EQ(cause(call(&ObjectStore::remove, "k")), Cause::kNoBucket);
    EXPECT_EQ(cause(call(&ObjectStore::list, {})), Cause::kNoBucket);
  }

  sim::SimFileSystem& disk_ = node_.disk();
};

TEST_F(DirectoryStoreTest, ReadsRanges) {
  check_ranges();
}

TEST_F(DirectoryStoreTest, ListsInPages) {
  check_pages();
}

TEST_F(DirectoryStoreTest, MovesFilesAtTheCallersPace) {
  check_slow_files();
}

TEST_F(DirectoryStoreTest, AnUnfinishedPutLeavesNoObject) {
  check_unfinished_puts();
}

TEST_F(DirectoryStoreTest, PutsAndRemovalsSurviveAPowerLoss) {
  ASSERT_TRUE(put({"t/0/k", "x"}));
  for (uint64_t seed = 0; seed < 30; ++seed)
    EXPECT_EQ(disk_.after_power_loss(seed)->read_whole("/root/t/0/k").value_or(""), "x");
  ASSERT_TRUE(call(&ObjectStore::remove, "t/0/k"));
  for (uint64_t seed = 0; seed < 30; ++seed)
    EXPECT_FALSE(disk_.after_power_loss(seed)->exists("/root/t").value());
}

TEST_F(DirectoryStoreTest, AnUnmountedRootFailsEveryCallAlsoAfterARestart) {
  EXPECT_EQ(cause(get({"k"})), Cause::kNoBucket);
  ASSERT_TRUE(put({"k", "x"}));
  ASSERT_TRUE(disk_.rename("/root", "/away"));
  expect_no_root();
  ASSERT_TRUE(disk_.create_directories("/root"));
  expect_no_root();
  reopen();
  expect_no_root();
  ASSERT_TRUE(disk_.remove("/root") && disk_.rename("/away", "/root"));
  EXPECT_EQ(get({"k"}).value().bytes, "x");
}

TEST_F(DirectoryStoreTest, UsesARootThatKafkaFilled) {
  ASSERT_TRUE(disk_.replace("/root/k", as_bytes("x")));
  EXPECT_EQ(get({"k"}).value().bytes, "x");
  EXPECT_EQ(cause(get({"other"})), Cause::kNotFound);
  for (int i = 0; i < 2; ++i) EXPECT_TRUE(call(&ObjectStore::remove, "k"));
}

TEST_F(DirectoryStoreTest, AFailedPutKeepsTheOldObject) {
  ASSERT_TRUE(put({"k", "old"}));
  for (const auto step : {sim::DiskCall::kWrite, sim::DiskCall::kSync, sim::DiskCall::kRename}) {
    disk_.inject({.call = step, .error = io::IoError::Kind::kNoSpace});
    EXPECT_EQ(cause(put({"k", "new"})), Cause::kNoSpace);
    EXPECT_EQ(get({"k"}).value().bytes, "old");
    EXPECT_EQ(uploads("k"), 0U);
  }
}

TEST_F(DirectoryStoreTest, RejectsKeysOutsideTheRoot) {
  for (const char* key : {"../k", "a/../../k", "/k", "a/", ".moldau-uploads/k"}) {
    EXPECT_EQ(cause(put({key, "x"})), Cause::kRejected) << key;
    EXPECT_EQ(cause(get({key})), Cause::kRejected) << key;
    EXPECT_EQ(cause(call(&ObjectStore::remove, key)), Cause::kRejected) << key;
  }
}

TEST_F(DirectoryStoreTest, SplitsNamesThatAreTooLongForAFile) {
  const std::string fits(255, 'n');
  const Names keys{fits + "/k", fits + "n/k", fits + fits + fits};
  for (const std::string& key : keys) ASSERT_TRUE(put({key, key}));
  EXPECT_EQ(disk_.after_power_loss(1)->read_whole("/root/" + fits.substr(5) + "+more/nnnnnn/k").value(),
            keys[1]);
  EXPECT_EQ(list_all({.limit = 1}), keys);
  EXPECT_EQ(list_all({.prefix = fits + "n", .delimited = true}), (Names{keys[2], fits + "n/"}));
  for (const std::string& key : keys) {
    EXPECT_EQ(get({key}).value().bytes, key);
    ASSERT_TRUE(call(&ObjectStore::remove, key));
  }
  EXPECT_EQ(disk_.list("/root").value().size(), 1U);
}

}  // namespace
}  // namespace moldau::object_store

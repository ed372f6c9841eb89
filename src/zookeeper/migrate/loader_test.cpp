// The files are built here from docs/internals/spec/zookeeper-files.md. test/migration/migration.py imports real ones.

#include "zookeeper/migrate/loader.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <map>
#include <snappy.h>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "zookeeper/migrate/compression.hpp"
#include "zookeeper/migrate/conversion.hpp"
#include "zookeeper/migrate/snapshot_file.hpp"
#include "zookeeper/migrate/testing/zookeeper_bytes.hpp"
#include "zookeeper/tree/state.hpp"
#include "zookeeper/tree/tree.hpp"

namespace quorate::migrate {
namespace {

using ::testing::Contains;
using ::testing::HasSubstr;

std::string sealed(const std::string& bytes) {
  return bytes + jlong(adler(bytes)) + jtext("/");
}

// Builds a snapshot as ZooKeeper 3.4 writes it: without /zookeeper/config, and with a single checksum trailer.
std::string snapshot_with(const std::string& znodes = "", const std::string& sessions = jint(0)) {
  return sealed("ZKSN" + jint(2) + jlong(-1) + sessions + jint(0) + stored("") + stored("/zookeeper") +
                stored("/zookeeper/quota") + znodes + jtext("/"));
}

constexpr std::int64_t session = sample_session;
const std::string log_header = "ZKLG" + jint(2) + jlong(0);

std::string transaction(std::int64_t zxid, std::int32_t type, const std::string& body) {
  const std::string payload = bare_transaction(zxid, type, body);
  return jlong(adler(payload)) + jtext(payload) + "B";
}
std::string creates(std::int64_t first, std::int64_t last) {
  std::string log;
  for (std::int64_t zxid = first; zxid <= last; ++zxid) {
    log += transaction(zxid, 1, create_body("/n" + std::to_string(zxid)));
  }
  return log;
}

class ZooKeeperFiles : public ::testing::Test {
 protected:
  void add_snapshot(std::int64_t zxid, std::string bytes, const std::string& extension = "") {
    files_.snapshots.push_back({"snapshot." + std::to_string(zxid) + extension, zxid});
    contents_[files_.snapshots.back().path] = std::move(bytes);
  }
  void add_log(std::int64_t zxid, const std::string& records) {
    files_.logs.push_back({"log." + std::to_string(zxid), zxid});
    contents_[files_.logs.back().path] = log_header + records + std::string(64, '\0');
  }
  void cut_log(std::size_t size) { contents_[files_.logs.back().path].resize(size); }
  void clear() { files_ = {}; }

  Result<Loaded> try_load() {
    files_.read = [this](const std::string& path) -> Result<std::string> { return contents_.at(path); };
    return load(files_, options_);
  }
  std::string refusal() {
    const Result<Loaded> loaded = try_load();
    return loaded ? "imported" : loaded.error().message;
  }

  // The tree as a server loads it from the converted snapshot.
  tree::Tree imported() {
    Result<Loaded> loaded = try_load();
    if (!loaded) {
      ADD_FAILURE() << loaded.error().message;
      return tree::Tree(0);
    }
    loaded_ = std::move(*loaded);
    tree::Tree result = tree::Tree::for_loading();
    convert(*loaded_.tree, {.zxid = zxid_base_after(loaded_, 0), .time = {}, .hash_secret = 7, .server = NodeId{1}},
            [&result](const tree::SnapshotItem& item) { return result.load(item).has_value(); });
    const Result<void> finished = result.finish_loading();
    EXPECT_TRUE(finished) << finished.error().message;
    return result;
  }

  DataFiles files_;
  std::map<std::string, std::string> contents_;
  LoadOptions options_;
  Loaded loaded_;
};

TEST_F(ZooKeeperFiles, of_release_3_4_need_no_snapshot_and_no_list_of_ephemerals) {
  const std::string old_create = jtext("/old") + jtext("x") + jacl("sasl", "bob") + std::string(1, '\0');
  add_log(1, transaction(1, -10, jint(4000)) + transaction(2, 1, old_create) +
                 transaction(3, 1, create_body("/old/e", true)) + transaction(4, -11, ""));
  const tree::Tree tree = imported();
  ASSERT_TRUE(tree.find("/old"));
  EXPECT_EQ(tree.find("/old")->stat.cversion, 2);
  EXPECT_EQ(tree.find("/old")->stat.pzxid, Zxid{4});
  EXPECT_EQ(tree.acls().entries(tree.find("/old")->acl)[0].identity, (tree::Identity{"sasl", "bob"}));
  EXPECT_EQ(tree.sessions().size(), 0U);
  EXPECT_EQ(tree.find("/zookeeper/config")->stat.aversion, -1);
}

TEST_F(ZooKeeperFiles, may_end_with_any_of_the_optional_sections) {
  options_.trusts_logs = true;
  const std::string base = snapshot_with(stored("/a"));
  std::uint64_t digest = 0;
  for (const char* path : {"", "/zookeeper", "/a"}) {
    digest += wire::znode_digest(path, "", {});
  }
  const std::string with_digest = sealed(base + jlong(9) + jint(2) + jlong(static_cast<std::int64_t>(digest)));
  const std::string old_digest = sealed(base + jlong(9) + jint(1) + jtext("1f"));
  for (const std::string& bytes :
       {base, with_digest, sealed(with_digest + jlong(9)), sealed(base + jlong(9)), old_digest}) {
    clear();
    add_snapshot(9, bytes);
    EXPECT_TRUE(imported().find("/a"));
    EXPECT_EQ(loaded_.digest, bytes.starts_with(with_digest) ? DigestCheck::matches : DigestCheck::none_recorded);
  }
}

TEST_F(ZooKeeperFiles, keep_sessions_with_their_derived_passwords) {
  options_.trusts_logs = true;
  add_snapshot(0, snapshot_with("", jint(1) + jlong(session) + jint(9000)));
  const tree::Tree tree = imported();
  const tree::Session* found = tree.sessions().find(SessionId{session});
  ASSERT_NE(found, nullptr);
  EXPECT_EQ(ByteView(found->password.data(), 16), "\x21\x88\x83\x29\x9a\xcd\x4f\xc2\x67\xb2\xab\x2c\x73\xc8\xf9\xa5");
  EXPECT_EQ(found->timeout_ms, 9000);
}

TEST_F(ZooKeeperFiles, lose_the_ephemerals_of_ended_sessions_but_not_ttl_znodes) {
  options_.trusts_logs = true;
  add_snapshot(5, snapshot_with(stored("/e", {.owner = session}) + stored("/t", {.owner = tree::ttl_owner(5)})));
  const tree::Tree tree = imported();
  EXPECT_FALSE(tree.find("/e"));
  EXPECT_TRUE(tree.find("/t"));
  EXPECT_EQ(tree.find("/")->stat.pzxid, Zxid{5});
}

TEST_F(ZooKeeperFiles, with_ambiguous_owners_are_not_guessed_at) {
  options_.trusts_logs = true;
  add_snapshot(5, snapshot_with(stored("/t", {.owner = INT64_MIN + 700})));
  EXPECT_THAT(refusal(), HasSubstr("emulate353TTLNodes"));
  options_.has_353_ttls = true;
  (void)imported();
  EXPECT_EQ(loaded_.tree->find("/t")->stat.owner, tree::ttl_owner(700));
}

TEST_F(ZooKeeperFiles, of_release_3_4_5_or_server_255_have_sessions_that_look_like_a_ttl) {
  options_.trusts_logs = true;
  for (const std::int64_t owner : {std::int64_t{-0x74301a97ff0000}, tree::ttl_owner(0x1917f30000)}) {
    clear();
    add_snapshot(6, snapshot_with(stored("/e", {.owner = owner}) + stored("/t", {.owner = tree::ttl_owner(5)}),
                                  jint(1) + jlong(owner) + jint(9000)));
    tree::Tree tree = imported();
    tree.set_switches({});
    EXPECT_EQ(tree.find("/e")->stat.ephemeral_owner, owner);
    EXPECT_EQ(tree.ephemeral_count(), 1U);
    EXPECT_EQ(tree.expiry_of("/e").ttl_ms, 0);
    EXPECT_EQ(tree.expiry_of("/t").ttl_ms, 5);
  }
}

TEST_F(ZooKeeperFiles, replay_a_multi_whole_or_not_at_all) {
  const std::string element = jint(1) + jtext(create_body("/failed"));
  add_snapshot(0, snapshot_with());
  add_log(1, transaction(1, 14, jint(2) + element + jint(-1) + jtext(jint(-101))) +
                 transaction(2, 14, jint(1) + jint(15) + jtext(create_body("/done"))));
  const tree::Tree tree = imported();
  EXPECT_FALSE(tree.find("/failed"));
  EXPECT_TRUE(tree.find("/done"));
}

TEST_F(ZooKeeperFiles, drop_children_of_a_later_incarnation_until_the_log_creates_them) {
  add_snapshot(1, snapshot_with(stored("/a", {.czxid = 3, .mzxid = 3}) + stored("/a/x", {.czxid = 4, .mzxid = 4})));
  add_log(2, transaction(2, 2, jtext("/a")) + transaction(3, 1, create_body("/a")) +
                 transaction(4, 1, create_body("/a/x")));
  const tree::Tree tree = imported();
  EXPECT_EQ(tree.find("/a")->stat.num_children, 1);
  EXPECT_EQ(tree.find("/a/x")->data, "data");
}

TEST_F(ZooKeeperFiles, may_lack_a_parent_only_if_the_log_deletes_it) {
  const std::string child = transaction(2, 1, create_body("/gone/x")) + transaction(3, 2, jtext("/gone/x"));
  add_snapshot(1, snapshot_with());
  add_log(2, child);
  EXPECT_THAT(refusal(), HasSubstr("children of /gone"));
  add_log(4, transaction(4, 2, jtext("/gone")));
  EXPECT_EQ(imported().znode_count(), 4U);
}

TEST_F(ZooKeeperFiles, with_an_unknown_acl_need_the_log_to_supply_it) {
  options_.trusts_logs = true;
  add_snapshot(1, snapshot_with(stored("/a", {}, 77)));
  EXPECT_THAT(refusal(), HasSubstr("/a among them"));
  options_.accepts_loss = true;
  const tree::Tree closed = imported();
  EXPECT_FALSE(closed.allows(closed.find("/a")->acl, tree::permission::read, {}));
  options_.accepts_loss = false;
  add_log(2, transaction(2, 7, jtext("/a") + jacl("x509", "CN=a") + jint(1)));
  const tree::Tree healed = imported();
  EXPECT_EQ(healed.acls().entries(healed.find("/a")->acl)[0].identity.id, "CN=a");
  EXPECT_THAT(loaded_.warnings, Contains(HasSubstr("taken from the log")));
}

TEST_F(ZooKeeperFiles, may_be_torn_anywhere_in_the_last_record) {
  const std::string last = creates(3, 3);
  for (std::size_t length = 0; length < last.size(); ++length) {
    clear();
    add_snapshot(0, snapshot_with());
    add_log(1, creates(1, 2) + last.substr(0, length) + std::string(last.size(), '\0'));
    const Result<Loaded> loaded = try_load();
    ASSERT_TRUE(loaded) << length << ": " << loaded.error().message;
    EXPECT_EQ(loaded->last_zxid, 2);
    EXPECT_EQ(loaded->warnings.size(), length > 4 ? 1U : 0U) << length;
  }
}

TEST_F(ZooKeeperFiles, are_refused_wherever_the_newest_log_is_cut) {
  const std::string records = creates(1, 3);
  for (std::size_t length = 1; length <= records.size(); ++length) {
    clear();
    add_snapshot(0, snapshot_with());
    add_log(1, records);
    cut_log(log_header.size() + length);
    options_.trusts_logs = false;
    EXPECT_NE(refusal(), "imported") << length;
  }
  EXPECT_THAT(refusal(), HasSubstr("--trust-logs"));
  options_.trusts_logs = true;
  EXPECT_TRUE(imported().find("/n3"));
  EXPECT_FALSE(loaded_.has_loss);
}

TEST_F(ZooKeeperFiles, need_no_padding_after_a_large_record_or_a_truncation) {
  const std::string large = transaction(2, 5, jtext("/n1") + jtext(std::string(5000, 'x')) + jint(1));
  add_snapshot(0, snapshot_with());
  add_log(1, creates(1, 1) + large);
  cut_log(log_header.size() + creates(1, 1).size() + large.size());
  EXPECT_EQ(refusal(), "imported");
  cut_log(log_header.size() + creates(1, 1).size());
  options_.is_of_ensemble = true;
  EXPECT_THAT(refusal(), HasSubstr("cut short"));
  add_snapshot(1, snapshot_with());
  EXPECT_EQ(refusal(), "imported");
}

TEST_F(ZooKeeperFiles, are_refused_if_a_log_is_cut_before_a_new_epoch) {
  constexpr std::int64_t epoch = std::int64_t{3} << 32;
  add_snapshot(0, snapshot_with());
  add_log(1, creates(1, 5));
  cut_log(log_header.size() + creates(1, 2).size() + 20);
  add_log(epoch + 1, creates(epoch + 1, epoch + 2));
  EXPECT_THAT(refusal(), HasSubstr("after 0x2 would be lost"));
}

TEST_F(ZooKeeperFiles, may_have_anything_at_the_end_of_a_log_that_the_next_one_continues) {
  add_snapshot(0, snapshot_with());
  add_log(1, creates(1, 2) + creates(3, 3).substr(0, 30) + creates(3, 4));
  EXPECT_THAT(refusal(), HasSubstr("a record is damaged"));
  add_log(3, transaction(3, 1, create_body("/again")));
  const tree::Tree tree = imported();
  EXPECT_TRUE(tree.find("/again"));
  EXPECT_FALSE(tree.find("/n3"));
}

TEST_F(ZooKeeperFiles, may_be_left_empty_by_a_full_disk) {
  constexpr std::int64_t epoch = std::int64_t{2} << 32;
  for (const bool is_in_ensemble : {false, true}) {
    for (const std::size_t size : {0U, 7U, 16U}) {
      clear();
      options_.accepts_partial = is_in_ensemble;
      add_snapshot(0, snapshot_with());
      add_snapshot(2, "");
      add_snapshot(epoch, size == 0 ? "" : std::string(4096, 'x'));
      add_log(1, creates(1, 2));
      add_log(3, "");
      cut_log(size);
      EXPECT_TRUE(imported().find("/n2")) << size;
      EXPECT_FALSE(loaded_.is_partial || loaded_.has_loss);
    }
  }
  add_log(7, "");
  EXPECT_THAT(refusal(), HasSubstr("between 0x2 and 0x7 are missing"));
}

TEST_F(ZooKeeperFiles, without_a_log_are_refused_or_do_not_count) {
  add_snapshot(0, snapshot_with());
  EXPECT_THAT(refusal(), HasSubstr("there is no transaction log"));
  options_.accepts_partial = options_.is_of_ensemble = true;
  (void)imported();
  EXPECT_TRUE(loaded_.has_loss);
  files_.missing_log_directory = "/datalog/version-2";
  EXPECT_THAT(refusal(), HasSubstr("/datalog/version-2 does not exist"));
  options_.trusts_logs = true;
  (void)imported();
  EXPECT_FALSE(loaded_.has_loss);
}

TEST_F(ZooKeeperFiles, are_refused_whichever_byte_of_a_complete_record_is_damaged) {
  const std::string records = creates(1, 3);
  for (std::size_t at = 0; at < records.size(); ++at) {
    std::string damaged = records;
    damaged[at] = static_cast<char>(damaged[at] ^ 0x10);
    clear();
    add_snapshot(0, snapshot_with());
    add_log(1, damaged);
    const std::size_t offset = log_header.size() + at / (records.size() / 3) * (records.size() / 3);
    EXPECT_THAT(refusal(), HasSubstr("log.1: offset " + std::to_string(offset))) << at;
  }
}

TEST_F(ZooKeeperFiles, with_a_gap_are_refused_or_cut_there) {
  add_snapshot(0, snapshot_with());
  add_log(1, creates(1, 2));
  add_log(4, creates(4, 9));
  EXPECT_THAT(refusal(), HasSubstr("after 0x2, up to at least 0x9, would be lost"));
  options_.accepts_loss = true;
  EXPECT_FALSE(imported().find("/n4"));
  EXPECT_TRUE(loaded_.has_loss);
}

TEST_F(ZooKeeperFiles, may_change_epochs_and_repeat_transactions) {
  constexpr std::int64_t epoch = std::int64_t{3} << 32;
  add_snapshot(0, snapshot_with());
  add_log(1, creates(1, 3) + creates(2, 4) + creates(epoch + 1, epoch + 2));
  EXPECT_EQ(imported().znode_count(), 10U);
  EXPECT_EQ(zxid_base_after(loaded_, 7), Zxid{std::int64_t{8} << 32});
  add_log(epoch + 3, creates(epoch + 3, epoch + 3) + creates(2 * epoch + 2, 2 * epoch + 2));
  EXPECT_THAT(refusal(), HasSubstr("the next transaction is 0x600000002"));
}

TEST_F(ZooKeeperFiles, fall_back_to_an_older_snapshot_only_if_the_logs_reach_the_damaged_one) {
  add_snapshot(0, snapshot_with());
  add_snapshot(5, snapshot_with().substr(0, 100));
  add_log(1, creates(1, 4));
  EXPECT_THAT(refusal(), HasSubstr("snapshot.5 is damaged"));
  add_log(5, creates(5, 6));
  EXPECT_TRUE(imported().find("/n6"));
  EXPECT_THAT(loaded_.warnings, Contains(HasSubstr("snapshot.5: offset")));
}

TEST_F(ZooKeeperFiles, are_refused_if_the_snapshot_is_ahead_of_the_logs_or_missing) {
  add_log(7, creates(7, 8));
  EXPECT_THAT(refusal(), HasSubstr("no usable snapshot"));
  add_snapshot(6, snapshot_with(stored("/late", {.czxid = 9, .mzxid = 9})));
  EXPECT_THAT(refusal(), HasSubstr("writes up to 0x9"));
}

TEST_F(ZooKeeperFiles, of_a_follower_may_end_inside_the_snapshot) {
  options_.accepts_partial = true;
  add_snapshot(6, snapshot_with(stored("/late", {.czxid = 9, .mzxid = 9}, 77)));
  add_log(7, transaction(7, 1, create_body("/gone/x") + jint(2) + jlong(12345)));
  (void)imported();
  EXPECT_TRUE(loaded_.is_partial);
  EXPECT_FALSE(loaded_.has_loss);
  EXPECT_EQ(loaded_.last_zxid, 9);
  EXPECT_THAT(loaded_.warnings, Contains(HasSubstr("snapshot.6 is at 0x9, but the logs end at 0x7")));
  add_log(9, creates(9, 9));
  EXPECT_THAT(refusal(), HasSubstr("before 0x9 are missing"));
}

TEST_F(ZooKeeperFiles, of_a_follower_may_end_before_an_unfinished_snapshot) {
  options_.accepts_partial = true;
  constexpr std::int64_t epoch_start = std::int64_t{2} << 32;
  for (const auto& [name, last, is_partial] :
       {std::tuple<std::int64_t, std::int64_t, bool>{4, 4, false}, {7, 7, true}, {epoch_start, 4, true}}) {
    clear();
    add_snapshot(0, snapshot_with());
    add_snapshot(name, snapshot_with().substr(0, 100));
    add_log(1, creates(1, 4));
    (void)imported();
    EXPECT_EQ(loaded_.is_partial, is_partial) << name;
    EXPECT_EQ(loaded_.last_zxid, last) << name;
  }
}

TEST_F(ZooKeeperFiles, may_have_a_whole_snapshot_from_the_leader_beyond_the_logs) {
  options_.accepts_partial = true;
  add_snapshot(9, snapshot_with(stored("/sent", {.czxid = 9, .mzxid = 9})));
  add_log(1, creates(1, 4));
  EXPECT_TRUE(imported().find("/sent"));
  EXPECT_TRUE(loaded_.is_partial);
  options_.accepts_partial = false;
  EXPECT_THAT(refusal(), HasSubstr("newer log files are missing"));
  options_.accepts_partial = true;
  add_log(10, creates(10, 11));
  EXPECT_TRUE(imported().find("/n11"));
  EXPECT_FALSE(loaded_.is_partial);
}

TEST_F(ZooKeeperFiles, are_checked_against_the_last_digest) {
  add_snapshot(0, snapshot_with());
  add_log(1, transaction(1, 1, create_body("/a") + jint(2) + jlong(12345)) + transaction(2, -1, jint(-101)));
  EXPECT_THAT(refusal(), HasSubstr("recorded 12345 at zxid 0x1"));
  options_.ignores_digest = true;
  (void)imported();
  EXPECT_EQ(loaded_.digest, DigestCheck::differs);
  EXPECT_FALSE(loaded_.has_loss);
}

TEST_F(ZooKeeperFiles, cannot_claim_memory_that_they_do_not_fill) {
  const std::string header = std::string("\x82SNAPPY\0", 8) + jint(1) + jint(1);
  EXPECT_EQ(decompress("a.snappy", header + jtext("\xff\xff\xff\xff\x07x"), SIZE_MAX).error().code, ErrorCode::corrupt);
  std::string block;
  const std::string zeros(30000, '\0');
  snappy::Compress(zeros.data(), zeros.size(), &block);
  EXPECT_EQ(decompress("a.snappy", header + jtext(block) + header + jtext(block), 60000).value(), zeros + zeros);
  EXPECT_EQ(decompress("a.snappy", header + jtext(block), 29999).error().code, ErrorCode::refused);
  add_snapshot(1, "ZKSN" + jint(2) + jlong(-1) + jint(INT32_MAX));
  EXPECT_THAT(refusal(), HasSubstr("a length is wrong"));
}

TEST_F(ZooKeeperFiles, that_an_export_wrote_give_the_same_tree) {
  add_snapshot(0, snapshot_with());
  add_log(1, transaction(1, -10, jint(4000)) + creates(2, 5) +
                 transaction(6, 1, create_body("/n2/e", true, jacl("ip", "10.0.0.0/8"))));
  tree::Tree before = imported();
  std::vector<tree::SnapshotItem> items;
  before.begin_snapshot([&items](const tree::SnapshotItem& item) { items.push_back(item); });
  while (!before.step_snapshot(100)) {
  }
  std::string bytes;
  ASSERT_TRUE(write_snapshot(items, [&bytes](ByteView piece) {
    bytes += piece;
    return Result<void>{};
  }));
  clear();
  add_snapshot(raw(before.last_zxid()), bytes);
  const tree::Tree after = imported();
  EXPECT_TRUE(loaded_.warnings.empty());
  EXPECT_EQ(loaded_.digest, DigestCheck::none_recorded) << "ZooKeeper 3.9 cannot read a digest that it does not expect";
  before.advance(after.last_zxid(), {});
  EXPECT_EQ(after.digest(), before.digest());
}

}  // namespace
}  // namespace quorate::migrate

// Tests what the history conceals of the changes that were made before a caller's session began (H-418, H-419).

#include "zookeeper/history/disclosure/disclosure.hpp"

#include <functional>
#include <gtest/gtest.h>
#include <string>
#include <vector>

#include "zookeeper/history/pages.hpp"
#include "zookeeper/history/testing/recorded.hpp"
#include "zookeeper/tree/access/access_table.hpp"
#include "zookeeper/tree/common/session_ids.hpp"

namespace quorate::history {
namespace {

class LateCaller : public ::testing::Test {
 protected:
  static constexpr tree::Identity alice{.scheme = "digest", .id = "alice:right"};
  static constexpr tree::Identity root{.scheme = "super", .id = ""};

  LateCaller() {
    apply([this](const tree::ApplyContext& context) {
      session_ = tree_.create_session(context, NodeId{1}, 1, {}).value();
    });
  }

  void create(std::string_view path, std::string_view data, tree::Identity reader = tree::anyone) {
    const tree::AclEntry entry{.permissions = tree::permission::all, .identity = reader};
    apply([&](const tree::ApplyContext& context) {
      EXPECT_EQ(tree_.create(context, {.path = path, .data = data, .acl = {&entry, 1}}).status, tree::Status::ok);
    });
  }
  void set(std::string_view path, std::string_view data) {
    apply([&](const tree::ApplyContext& context) { tree_.set_data(context, {.path = path, .data = data}); });
  }
  void remove(std::string_view path) {
    apply([&](const tree::ApplyContext& context) { tree_.remove(context, {.path = path, .version = -1}); });
  }
  void apply(const std::function<void(const tree::ApplyContext&)>& operation) {
    const std::int64_t zxid = raw(tree_.last_zxid()) + 1;
    tree_.advance(Zxid{zxid}, WallTime{zxid});
    recorder_.begin_entry(Zxid{zxid}, WallTime{zxid});
    recorder_.set_author({.session = session_});
    operation({.zxid = Zxid{zxid},
               .time = WallTime{zxid},
               .session = session_,
               .credentials = {&root, 1},
               .changes = &recorder_});
    recorder_.end_entry();
  }

  zk::ChangePage page(const zk::ChangeQuery& query) {
    wire::ChangesRequest request{.path = "/", .query = query};
    request.concealed_through = concealed_through(audience_, is_local_, arrival_, logins_, tree_);
    zk::ChangePage found = recorder_.find(request);
    disclose(found, request, logins_, tree_, recorder_);
    return found;
  }
  zk::ChangePage page_from(std::int64_t zxid) { return page(testing::all_from(zxid).query); }
  // The changes that a listing shows, newest first.
  std::string listed() {
    const auto text_of = [](const std::optional<zk::ZnodeImage>& image) {
      return image && !image->has_data ? "?" + std::to_string(image->data_length)
                                       : image.value_or(zk::ZnodeImage()).data;
    };
    std::string text;
    const zk::ChangePage found = page({.recursive = true, .backwards = true, .with_data = true});
    for (const zk::Change& change : found.changes) {
      text += change.path + "=" + text_of(change.before) + ">" + text_of(change.after) + " ";
    }
    return text;
  }

  tree::Tree tree_{7};
  Recorder recorder_{RecorderConfig(), Zxid{}, WallTime{}, std::nullopt};
  SessionId session_{};
  Audience audience_ = Audience::local;
  bool is_local_ = false;
  Zxid arrival_{INT64_MAX};
  std::vector<tree::Identity> logins_{{.scheme = "ip", .id = "10.0.0.7"}};
};

TEST_F(LateCaller, sees_only_what_was_there_when_it_came) {
  create("/url", "password");
  create("/token", "secret");
  set("/url", "fixed");
  remove("/token");
  arrival_ = tree_.last_zxid();
  EXPECT_EQ(listed(), "/url=?0>fixed ");
  EXPECT_FALSE(page_from(4).changes.at(0).author);
  set("/url", "newer");
  EXPECT_EQ(listed(), "/url=fixed>newer ");
}

TEST_F(LateCaller, is_trusted_by_its_place_or_as_an_operator) {
  create("/a", "v");
  remove("/a");
  const std::string all = "/a=v> /a=>v ";
  is_local_ = true;
  EXPECT_EQ(listed(), all);
  audience_ = Audience::named;
  EXPECT_EQ(listed(), "");
  is_local_ = false;
  audience_ = Audience::anyone;
  EXPECT_EQ(listed(), all);
  audience_ = Audience::named;
  logins_.push_back(root);
  EXPECT_EQ(listed(), all);
}

TEST_F(LateCaller, needs_a_login_that_the_acl_of_the_time_or_a_grant_names) {
  create("/own", "v", alice);
  create("/net", "v", {.scheme = "ip", .id = "10.0.0.0/8"});
  create("/open", "v");
  for (const char* path : {"/own", "/net", "/open"}) {
    remove(path);
  }
  create("/open", "", alice);
  logins_.push_back({.scheme = "digest", .id = "alice:wrong"});
  EXPECT_EQ(listed(), "");
  logins_.back() = alice;
  EXPECT_EQ(listed(), "/open=> /own=v> /own=>v ");
  const auto grant = [this](tree::AccessRule::Kind kind, tree::Identity identity) {
    apply([&](const tree::ApplyContext& context) {
      EXPECT_EQ(tree_.change_access(context, {.rule = {.kind = kind, .identity = identity, .target = "/net"}}),
                tree::Status::ok);
    });
  };
  grant(tree::AccessRule::Kind::writes, tree::anyone);
  EXPECT_FALSE(listed().contains("/net"));
  grant(tree::AccessRule::Kind::reads, alice);
  EXPECT_TRUE(listed().contains("/net=v>"));
}

TEST_F(LateCaller, gains_nothing_by_skip_acl) {
  create("/a", "v");
  remove("/a");
  tree_.set_switches({.skip_acl = true});
  EXPECT_EQ(listed(), "");
}

TEST_F(LateCaller, cannot_read_forwards_past_a_concealed_change) {
  create("/kept", "v");
  create("/gone", "v");
  remove("/gone");
  create("/last", "v");
  const zk::ChangePage first = page_from(2);
  EXPECT_EQ(first.changes.size(), 1U);
  EXPECT_EQ(first.next, zk::Position{3});
  EXPECT_TRUE(check_unbroken("/", zk::Position{2}, first));
  const zk::ChangePage gap = page_from(3);
  EXPECT_TRUE(wire::is_concealed_gap(gap));
  EXPECT_EQ(gap.next, zk::Position{6});
  EXPECT_EQ(check_unbroken("/", zk::Position{3}, gap).error().code, zk::Code::no_auth);
  set("/last", "w");
  const zk::ChangePage without_data = page({.recursive = true, .from = zk::Position{6}});
  EXPECT_EQ(without_data.changes.size(), 1U);
  EXPECT_EQ(check_unbroken("/", zk::Position{6}, without_data).error().code, zk::Code::no_auth);
}

TEST_F(LateCaller, cannot_measure_a_short_value_by_the_end_of_a_page) {
  for (const std::size_t length : {1U, 200U}) {
    create("/earlier" + std::to_string(length), "");
    create("/a", std::string(length, 'x'));
    remove("/a");
    const zk::ChangePage found = page({.recursive = true, .backwards = true, .with_data = true, .max_bytes = 1024});
    EXPECT_EQ(found.next, zk::Position{raw(tree_.last_zxid())});
  }
}

TEST(Arrival, is_the_creation_of_the_session_unless_zookeeper_made_it) {
  for (const std::int64_t base : {std::int64_t{0}, std::int64_t{3} << 56U}) {
    EXPECT_EQ(tree::arrival_of(tree::session_id_at(NodeId{200}, Zxid{base + 5}), Zxid{base + 90}), Zxid{base + 5});
  }
  EXPECT_EQ(tree::arrival_of(SessionId{0x01'8f3a2b1c4d'0007}, Zxid{0x5'0000'0090}), Zxid{0x5'0000'0090});
}

}  // namespace
}  // namespace quorate::history

#include "zookeeper/client/child_cursor.hpp"

#include <gtest/gtest.h>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "support/base/prng.hpp"
#include "zookeeper/replica/front/requests/child_pages.hpp"
#include "zookeeper/wire/zookeeper/client/pages.hpp"

namespace quorate::client {
namespace {

// A znode /d in a real tree, whose children are served in pages as a server would serve them.
class PagedDirectory {
 public:
  explicit PagedDirectory(int children) {
    session_ = tree_.create_session(next(), NodeId{1}, 10'000, {}).value();
    EXPECT_EQ(tree_.create(next(), {.path = "/d", .data = "", .acl = open_}).status, tree::Status::ok);
    for (int child = 0; child < children; ++child) {
      create(std::to_string(child));
    }
  }

  void create(const std::string& name) { tree_.create(next(), {.path = "/d/" + name, .data = "", .acl = open_}); }
  void remove(const std::string& name) { tree_.remove(next(), {.path = "/d/" + name, .version = -1}); }
  // Runs a multi that deletes the named children and then fails, so that it is rolled back.
  void remove_in_vain(const std::vector<std::string>& names) {
    std::vector<std::string> paths;
    paths.reserve(names.size());
    std::vector<tree::Operation> operations;
    operations.reserve(names.size() + 1);
    for (const std::string& name : names) {
      operations.emplace_back(tree::Delete{.path = paths.emplace_back("/d/" + name), .version = -1});
    }
    operations.emplace_back(tree::Delete{.path = "/missing", .version = -1});
    std::vector<tree::OperationResult> results;
    tree_.multi(next(), operations, results);
  }
  void reconnect() { ++connection_.session.generation; }

  std::vector<std::string> next_page(ChildCursor& cursor) {
    const std::string body = wire::encode_page_request(cursor.next_request("/d", 1 << 20, 1 << 20));
    const wire::ChildrenPageRequest request = wire::decode_page_request(body).value();
    EXPECT_TRUE(replica::has_valid_anchors(request));
    const wire::ChildrenPageReply page =
        replica::page_of_children(replica::KeeperTree(tree_, {}), connection_, request, {});
    const ReceivedPage received{.children = {.names = {page.names.begin(), page.names.end()}},
                                .start = page.start,
                                .anchors_gone = static_cast<std::size_t>(page.anchors_gone),
                                .is_last = page.is_last};
    return cursor.accept(received).value().names;
  }

 private:
  tree::ApplyContext next() {
    const Zxid zxid{raw(tree_.last_zxid()) + 1};
    tree_.advance(zxid, WallTime{});
    return {.zxid = zxid, .session = session_, .credentials = {}};
  }

  const std::vector<tree::AclEntry> open_{{tree::permission::all, {"world", "anyone"}}};
  tree::Tree tree_{1};
  SessionId session_{};
  replica::Connection connection_;
};

TEST(ChildCursor, a_child_that_exists_throughout_is_listed_once_whatever_happens_between_pages) {  // S-225, S-226
  constexpr int children = 300;
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    Prng prng(seed);
    PagedDirectory directory(children);
    ChildCursor cursor("/d", prng.below(100));
    std::map<std::string, int> listed;
    std::set<std::string> touched;
    for (int pages = 0; !cursor.is_complete(); ++pages) {
      ASSERT_LT(pages, 20 * children) << seed;
      std::vector<std::string> victims = directory.next_page(cursor);
      for (const std::string& name : victims) {
        ++listed[name];
      }
      victims.push_back(std::to_string(prng.below(children)));
      if (prng.chance(1, 2)) {
        directory.remove_in_vain(victims);
      } else if (prng.chance(1, 2)) {
        for (const std::string& name : victims) {
          touched.insert(name);
          directory.remove(name);
          if (prng.chance(1, 3)) {
            directory.create(name);
          }
        }
      }
      if (seed % 2 == 0 && pages < 30 && prng.chance(1, 10)) {
        directory.reconnect();
      }
    }
    for (int child = 0; child < children; ++child) {
      const std::string name = std::to_string(child);
      if (!touched.contains(name)) {
        ASSERT_EQ(listed[name], 1) << "child " << name << ", seed " << seed;
      } else if (seed % 2 == 1) {
        ASSERT_LE(listed[name], 1) << "child " << name << ", seed " << seed;
      }
    }
  }
}

TEST(ChildCursor, ends_while_the_directory_grows_faster_than_it_is_read) {
  PagedDirectory directory(10);
  ChildCursor cursor("/d", 0);
  std::size_t listed = 0;
  for (int pages = 0; pages < 11 && !cursor.is_complete(); ++pages) {
    listed += directory.next_page(cursor).size();
    directory.create("a" + std::to_string(pages));
    directory.create("b" + std::to_string(pages));
  }
  EXPECT_TRUE(cursor.is_complete());
  EXPECT_EQ(listed, 10U);
}

TEST(ChildCursor, a_server_that_cannot_page_completes_a_listing_that_another_began) {
  ChildCursor cursor("/d", 10);
  ASSERT_TRUE(cursor.accept(ReceivedPage{.children = {.names = {"b"}}, .start = {.order = 1}, .is_last = false}));
  const zk::Result<zk::Children> rest = cursor.accept(ReceivedPage{.children = {.names = {"a", "b", "c"}}});
  EXPECT_EQ(rest.value().names, (std::vector<std::string>{"a", "c"}));
  EXPECT_TRUE(cursor.is_complete());
}

TEST(ChildCursor, refuses_pages_that_lead_nowhere_or_belong_to_another_znode) {
  ChildCursor cursor("/d", 10);
  const wire::ListingStart start{.order = 1};
  ASSERT_TRUE(cursor.accept(ReceivedPage{.children = {.names = {"a"}}, .start = start, .is_last = false}));
  EXPECT_EQ(cursor.accept(ReceivedPage{.start = start, .is_last = false}).error().code, zk::Code::marshalling_error);
  EXPECT_EQ(cursor.accept(ReceivedPage{.start = start, .anchors_gone = 2}).error().code, zk::Code::marshalling_error);
  EXPECT_EQ(cursor.accept(ReceivedPage{.children = {.stat = {.czxid = 9}}}).error().code, zk::Code::no_node);
}

}  // namespace
}  // namespace quorate::client

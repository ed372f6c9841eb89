// Fuzzes the messages from ZooKeeper's leader and from the sealers. A replica must be able to apply any data that a
// link accepts, and then to load its own snapshot of the result.
//
// The input is a mode byte followed by the leader's packets. The same bytes are also decoded as each other message
// type.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "support/base/ensure.hpp"
#include "zookeeper/migrate/live/ensemble.hpp"
#include "zookeeper/migrate/live/observer.hpp"
#include "zookeeper/migrate/live/source_copy.hpp"
#include "zookeeper/migrate/live/tail.hpp"
#include "zookeeper/replica/state/zookeeper_copy.hpp"
#include "zookeeper/tree/snapshot.hpp"

namespace {

using namespace quorate;
using Step = wire::MigrationStep;

enum Mode : std::uint8_t { piece_bits = 15, has_353_ttls = 16, has_copy = 32 };

// The state of one replica, which begins as an empty copy.
class Follower {
 public:
  explicit Follower(std::int64_t zxid) { apply({.kind = Step::Kind::reset, .zxid = zxid, .number = 1}); }

  void apply(const Step& step) {
    if (std::optional<tree::Tree> fresh = copy_.apply(step, NodeId{1}, WallTime{1}).new_tree) {
      tree_ = std::move(*fresh);
    }
  }

  void fill(migrate::SourceCopy& source) {
    while (!source.is_walked()) {
      std::string items;
      source.write_items(items, 200);
      apply({.kind = Step::Kind::items, .payload = items});
    }
  }

  void check_snapshot() {
    ensure(tree_.digest() == tree_.recompute_digest(), "the copy keeps its own digest");
    tree::Tree loaded = tree::Tree::for_loading();
    tree_.begin_snapshot(
        [&loaded](const tree::SnapshotItem& item) { ensure(loaded.load(item).has_value(), "every item loads"); });
    while (!tree_.step_snapshot(1000)) {
    }
    const Result<void> finished = loaded.finish_loading();
    ensure(finished.has_value(), finished ? "" : finished.error().message);
    std::string state;
    wire::encode_migration_state(state, copy_.state());
    ensure(wire::decode_migration_state(state) == copy_.state(), "the migration's state survives a snapshot");
  }

 private:
  tree::Tree tree_{0};
  replica::ZooKeeperCopy copy_{tree_};
};

void follow_link(std::uint8_t mode, ByteView packets) {
  const std::int64_t last_zxid = (mode & has_copy) != 0 ? 1 : 0;
  const std::size_t piece_bytes = std::size_t{1} << (mode & piece_bits);
  std::string answers;
  migrate::Observer observer({.last_zxid = last_zxid}, 1U << 20, answers);
  while (!packets.empty() && observer.receive(packets.substr(0, piece_bytes), answers)) {
    packets.remove_prefix(std::min(piece_bytes, packets.size()));
  }
  const migrate::LinkNews news = observer.take();
  migrate::SourceCopy* const source = news.synced ? news.synced->copy.get() : nullptr;
  if (!news.synced || (source != nullptr && !source->build({.has_353_ttls = (mode & has_353_ttls) != 0}))) {
    return;
  }
  Follower follower(source != nullptr ? source->zxid() : last_zxid);
  if (source != nullptr) {
    follower.fill(*source);
  }
  follower.apply({.kind = Step::Kind::copied});
  std::string payload;
  for (const std::string& transaction : news.transactions) {
    wire::Writer(payload).write_buffer(transaction);
  }
  follower.apply({.kind = Step::Kind::transactions, .payload = payload});
  follower.check_snapshot();
}

void read_as_other_messages(ByteView bytes) {
  (void)migrate::decode_report(bytes);
  (void)migrate::decode_order(bytes);
  (void)migrate::parse_ensemble(bytes);
  (void)wire::decode_migration_state(bytes);
  const migrate::Remains remains{.tail = std::string(bytes)};
  (void)migrate::merge_tails({{1, &remains}}, 0, 0);
  Follower follower(9);
  follower.apply({.kind = Step::Kind::items, .payload = bytes});
  follower.check_snapshot();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const ByteView input(reinterpret_cast<const char*>(data), size);
  if (!input.empty()) {
    follow_link(data[0], input.substr(1));
    read_as_other_messages(input.substr(1));
  }
  return 0;
}

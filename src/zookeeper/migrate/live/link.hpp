#pragma once

// A link is one connection to ZooKeeper's leader, as an observer. This is its interface to the pure classes that use
// it. The server runs each link on a thread, and the simulator connects it to the lab's Zab.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "replicated_log/formats/server_line.hpp"
#include "support/base/result.hpp"

namespace quorate::migrate {

class SourceCopy;

// The most bytes of transactions that Quorate buffers. Beyond this it closes the link, because reading more slowly
// would fill the heap of ZooKeeper's leader (M-106).
inline constexpr std::size_t backlog_bytes_max = 256U << 20;

struct LinkRequest {
  // The quorum addresses of ZooKeeper's voters. They are tried in turn, because only the leader listens on its address.
  std::vector<formats::ServerAddress> addresses = {};
  std::uint64_t observer_id = 0;
  std::int64_t last_zxid = 0;  // The last zxid that Quorate has copied, or 0 to request a snapshot.
  bool is_probe = false;       // End the link as soon as a leader has sent its epoch (M-309).
  bool asks_position = false;  // End the link as soon as a leader has sent its last zxid (M-110).
};

// How much a link has read, including data that is not yet known to be committed.
struct LinkProgress {
  // The zxid of the last transaction received or, if there is none yet, the zxid at which the sync started.
  std::int64_t zxid = 0;
  std::int64_t time = 0;  // The last transaction's time, on the leader's clock.
  std::uint64_t transactions = 0;
  std::uint64_t bytes = 0;
  bool is_synced = false;
};

// The result of the initial sync. It is reported once ZooKeeper's leader has sent UPTODATE, which confirms that
// everything sent so far is committed (M-103).
struct Synced {
  std::uint32_t epoch = 0;
  std::string ensemble = {};  // The configuration text from NEWLEADER.
  std::int64_t zxid = 0;      // The last zxid that the leader sent before UPTODATE.
  // The leader's snapshot, or null if it sent none. LinkNews::transactions continue from this state.
  std::shared_ptr<SourceCopy> copy = {};
};

// The events on a link since the last Link::take(). They happened in the order of the fields.
struct LinkNews {
  std::string leader = {};  // The leader's address, once it has sent its epoch.
  bool has_begun_snapshot = false;
  std::optional<Synced> synced = {};
  std::deque<std::string> transactions = {};  // Well-formed transactions, in order and without gaps.
  std::size_t bytes = 0;                      // The total size of `transactions`.
  std::optional<std::int64_t> heard = {};     // If any packet has arrived, the highest zxid seen so far.
  std::optional<LinkProgress> progress = {};
  std::optional<std::int64_t> position = {};  // The leader's last zxid, if LinkRequest::asks_position was set.
  // Why the link has ended, if it has. ErrorCode::diverged means that ZooKeeper's leader lacks transactions that
  // Quorate has already copied.
  std::optional<Error> end = {};
};

class Link {
 public:
  virtual ~Link() = default;  // Closes the connection.
  [[nodiscard]] virtual LinkNews take() = 0;
};

using LinkOpener = std::function<std::unique_ptr<Link>(const LinkRequest&)>;

}  // namespace quorate::migrate

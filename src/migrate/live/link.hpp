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

#include "base/result.hpp"
#include "formats/server_line.hpp"

namespace quorate::migrate {

class SourceCopy;

// When more transactions than this wait, the link is closed, so that ZooKeeper never has to queue them (M-106).
inline constexpr std::size_t backlog_bytes_max = 256U << 20;

struct LinkRequest {
  std::vector<formats::ServerAddress> addresses = {};  // Only the leader listens, so each is tried.
  std::uint64_t observer_id = 0;
  std::int64_t last_zxid = 0;  // The copy's last zxid. 0 asks for a snapshot.
  bool is_probe = false;       // End the link as soon as a leader has sent its epoch (M-309).
  bool asks_position = false;  // End the link as soon as a leader has sent its last zxid (M-110).
};

// How much a link has read, including data that is not yet known to be committed.
struct LinkProgress {
  std::int64_t zxid = 0;  // The last transaction's zxid. Before the first, the zxid of the snapshot or existing copy.
  std::int64_t time = 0;  // The last transaction's time, on the leader's clock.
  std::uint64_t transactions = 0;
  std::uint64_t bytes = 0;
  bool is_synced = false;
};

// The leader has said UPTODATE, so everything that it has sent is committed (M-103).
struct Synced {
  std::uint32_t epoch = 0;
  std::string ensemble = {};              // The configuration text from NEWLEADER.
  std::int64_t zxid = 0;                  // The last zxid that the leader sent before UPTODATE.
  std::shared_ptr<SourceCopy> copy = {};  // Set if the leader sent a snapshot. LinkNews::transactions continue from it.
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
  std::optional<std::int64_t> position = {};  // The answer to LinkRequest::asks_position.
  // Set if the link has ended. ErrorCode::diverged means that the leader lacks transactions that the copy has.
  std::optional<Error> end = {};
};

class Link {
 public:
  virtual ~Link() = default;  // Closes the connection.
  [[nodiscard]] virtual LinkNews take() = 0;
};

using LinkOpener = std::function<std::unique_ptr<Link>(const LinkRequest&)>;

}  // namespace quorate::migrate

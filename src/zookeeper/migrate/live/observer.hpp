#pragma once

// Observer speaks ZooKeeper's observer protocol for one link, without doing I/O (M-101 to M-105). It reports
// transactions in order and without gaps, and only once a majority of ZooKeeper's voters is known to have them. It
// sends nothing that could change ZooKeeper's state or count towards a quorum.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <utility>

#include "support/base/bytes.hpp"
#include "support/base/result.hpp"
#include "zookeeper/migrate/live/link.hpp"
#include "zookeeper/migrate/live/snapshot_scanner.hpp"

namespace quorate::migrate {

// The packet types of ZooKeeper's quorum protocol (zookeeper-files.md 7.3).
enum class PacketType : std::int32_t {
  proposal = 2,
  ack = 3,
  commit = 4,
  ping = 5,
  inform = 8,
  commit_and_activate = 9,
  new_leader = 10,
  up_to_date = 12,
  diff = 13,
  trunc = 14,
  snap = 15,
  observer_info = 16,
  leader_info = 17,
  ack_epoch = 18,
  inform_and_activate = 19,
};
void write_packet(std::string& out, PacketType type, std::int64_t zxid, ByteView data = null_bytes);

class Observer {
 public:
  // Appends the first packet to `out`.
  Observer(const LinkRequest& request, std::size_t snapshot_bytes_max, std::string& out);

  // Takes the leader's next bytes, and appends the answers to `out`. After an error the link must be closed; what
  // take() then returns is still valid.
  Result<void> receive(ByteView bytes, std::string& out);
  // Returns the events since the last call. If they include a SourceCopy, the caller must still build() it.
  [[nodiscard]] LinkNews take();

  [[nodiscard]] bool has_leader() const { return stage_ != Stage::leader_info; }
  [[nodiscard]] bool is_synced() const { return stage_ == Stage::streaming; }

 private:
  enum class Stage : std::uint8_t { leader_info, sync_kind, snapshot, new_leader, up_to_date, streaming };
  struct Packet {
    PacketType type{};
    std::int64_t zxid = 0;
    ByteView data;
  };

  // These return false if more bytes are needed.
  Result<bool> read_packets(std::string& out);
  Result<bool> read_snapshot();
  Result<void> greet(const Packet& packet, std::string& out);
  Result<void> begin_sync(const Packet& packet);
  Result<void> follow(const Packet& packet, std::string& out);
  Result<void> end_sync(const Packet& packet, std::string& out);
  Result<void> commit(std::int64_t zxid, ByteView transaction);

  const std::int64_t copy_zxid_;
  const bool asks_position_;
  const std::size_t snapshot_bytes_max_;
  Stage stage_ = Stage::leader_info;
  std::string input_;
  SnapshotScanner scanner_;
  std::int64_t last_zxid_;    // The zxid of the last transaction received, or else the zxid where the sync started.
  std::int64_t highest_ = 0;  // The highest zxid in any packet.
  std::deque<std::pair<std::int64_t, std::string>> proposals_;
  std::size_t early_bytes_ = 0;  // The memory held by proposals and by transactions received before UPTODATE.
  LinkProgress progress_;
  Synced synced_;
  LinkNews news_;
};

}  // namespace quorate::migrate

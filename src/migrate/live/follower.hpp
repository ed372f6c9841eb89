#pragma once

// Follower keeps the cluster's tree a copy of ZooKeeper's, for one term of Quorate's leader (M-201 to M-205). It opens
// the link, turns what that brings into log entries, and decides when to drop the link and when to open the next.
//
// A new link is opened only when everything from the previous one has been applied, so it always starts from the
// replicated state. The class never makes the link wait: what the cluster cannot take yet is queued up to a limit.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/ids.hpp"
#include "migrate/live/link.hpp"
#include "migrate/live/link_gauge.hpp"
#include "migrate/live/sealer_messages.hpp"
#include "migrate/live/settings.hpp"
#include "replica/replica.hpp"

namespace quorate::migrate {

// Appends a transaction to the payload of a step, unless that is full. An empty payload takes any.
[[nodiscard]] bool add_to_payload(std::string& payload, ByteView transaction);
// The request for a link to the servers that the file or the replicated state names. `number` tells apart the links
// that are open at the same time.
[[nodiscard]] LinkRequest link_request(const FollowSettings& settings, const wire::MigrationState& state,
                                       std::uint64_t number);

class Follower {
 public:
  struct Status {
    std::string leader;       // ZooKeeper's, while the link is up to date.
    std::uint32_t epoch = 0;  // Likewise.
    std::string trouble;      // Why the last link ended.
    std::optional<unsigned> copy_percent;
    std::int64_t lag_transactions = 0;
    std::int64_t lag_ms = 0;
  };

  Follower(const FollowSettings& settings, replica::Replica& replica, const LinkOpener& open, MonoTime now)
      : settings_(settings), replica_(replica), open_(open), current_at_(now) {}

  // Call it every turn. True: it has proposed something.
  bool turn(MonoTime now);
  // Proposes no transaction above `zxid`, until it is called with nullopt.
  void hold_at(std::optional<std::int64_t> zxid) { hold_ = zxid; }
  // Closes the link and forgets what it has brought. No other is opened during an attempt.
  void drop();
  // Makes a new copy from a snapshot.
  void resync();
  // A sealer has read that from the log of a server of this ensemble.
  void note_log(const LogPosition& position, MonoTime now);
  // Takes the addresses of servers that have been known only as 0.0.0.0 (M-109).
  void note_addresses(const Ensemble& other);

  // The link's epoch, if the link is open and the applied copy has all that earlier epochs committed (M-302).
  [[nodiscard]] std::optional<std::uint32_t> current_epoch() const;
  // The zxid of the copy once all that was proposed is applied.
  [[nodiscard]] std::int64_t proposed() const { return proposed_; }
  // Whether all that the link has brought up to `zxid` has been proposed.
  [[nodiscard]] bool has_proposed_up_to(std::int64_t zxid) const;
  // The link is current, and so close to ZooKeeper's real position that a switch would be quick (M-110).
  [[nodiscard]] bool is_keeping_up(MonoTime now) const;
  // The last link has ended, and not because this side closed it (M-314).
  [[nodiscard]] bool was_disconnected() const { return was_disconnected_; }
  [[nodiscard]] MonoTime heard_at() const { return heard_at_; }
  [[nodiscard]] Status status(MonoTime now) const;

 private:
  void open_if_due(MonoTime now);
  void take_news(MonoTime now);
  void watch_delay(MonoTime now);
  void end_link(const Error& error, MonoTime now, bool was_harmful = false);
  [[nodiscard]] bool is_silent(MonoTime now) const;
  [[nodiscard]] Ensemble addresses() const;
  [[nodiscard]] std::string address_advice() const;
  bool propose_next();
  void propose_transactions();
  void propose_ensemble(ByteView text);
  void update_lag();
  [[nodiscard]] bool exceeds_memory() const;

  const FollowSettings& settings_;
  replica::Replica& replica_;
  const LinkOpener& open_;

  std::unique_ptr<Link> link_;
  std::string leader_;
  std::optional<Synced> synced_;  // Of the newest link. Its copy is given up when all of it has been proposed.
  bool has_reset_ = false;        // For that copy.
  bool is_settled_ = false;       // Its configuration and its copy have been applied.
  std::deque<std::string> queue_;
  std::size_t queue_bytes_ = 0;
  std::int64_t proposed_ = 0;
  std::optional<std::int64_t> hold_;
  // The time at which the copy was last known to be current follows one sample at a time.
  MonoTime current_at_{};
  MonoTime heard_at_{};
  std::int64_t heard_zxid_ = 0;
  std::int64_t received_zxid_ = 0;
  std::optional<std::pair<std::int64_t, MonoTime>> lag_sample_;
  LinkGauge gauge_;
  std::unique_ptr<Link> question_;  // Asks ZooKeeper's leader for its position.
  Ensemble noted_;                  // See note_addresses().
  bool was_disconnected_ = false;

  std::string trouble_;
  MonoTime retry_at_{};
  std::optional<MonoTime> snapshot_at_;  // When the present link's snapshot began.
  std::int64_t snapshot_wait_ms_ = 0;
  std::optional<MonoTime> behind_since_;  // Since when ZooKeeper's leader has lacked some of the copy.
  bool is_stopped_ = false;               // Until a resync.
  bool wants_snapshot_ = false;
};

}  // namespace quorate::migrate

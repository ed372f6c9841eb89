#pragma once

// Follower replicates ZooKeeper's data into Quorate's tree, which is called the copy (M-201 to M-205). It runs on
// Quorate's leader for one term. It opens a link (an observer connection) to ZooKeeper's leader, proposes the received
// data as log entries, and decides when to reconnect.
//
// A new link is opened only after all data from the previous link is applied, so that it resumes from the replicated
// state. ZooKeeper gets no back-pressure: transactions that cannot be proposed yet are queued here, up to a limit.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "support/base/ids.hpp"
#include "zookeeper/migrate/live/link.hpp"
#include "zookeeper/migrate/live/link_gauge.hpp"
#include "zookeeper/migrate/live/sealer_messages.hpp"
#include "zookeeper/migrate/live/settings.hpp"
#include "zookeeper/replica/replica.hpp"

namespace quorate::migrate {

// Appends a transaction to a MigrationStep's payload, or returns false if it does not fit. An empty payload accepts a
// transaction of any size.
[[nodiscard]] bool add_to_payload(std::string& payload, ByteView transaction);
// Builds a request to connect to ZooKeeper, with the addresses from both the settings and the replicated state.
// `number` selects the observer id, and must differ between connections that are open at the same time.
[[nodiscard]] LinkRequest link_request(const FollowSettings& settings, const wire::MigrationState& state,
                                       std::uint64_t number);

class Follower {
 public:
  struct Status {
    std::string leader;       // The address of ZooKeeper's leader, while the link is synced.
    std::uint32_t epoch = 0;  // That leader's epoch.
    std::string trouble;      // Why the last link ended.
    std::optional<unsigned> copy_percent;
    std::int64_t lag_transactions = 0;
    std::int64_t lag_ms = 0;
  };

  Follower(const FollowSettings& settings, replica::Replica& replica, const LinkOpener& open, MonoTime now)
      : settings_(settings), replica_(replica), open_(open), current_at_(now) {}

  // Call it in every event loop iteration. Returns whether it proposed an entry.
  bool turn(MonoTime now);
  // Holds back the transactions above `zxid`. Pass nullopt to release them.
  void hold_at(std::optional<std::int64_t> zxid) { hold_ = zxid; }
  // Closes the link and discards the data that is not yet proposed. No new link is opened during a switch attempt.
  void drop();
  // Copies all of ZooKeeper's data again, from a new snapshot.
  void resync();
  // Records the log position that a sealer has reported for its ZooKeeper server.
  void note_log(const LogPosition& position, MonoTime now);
  // Learns from `other` the real addresses of servers that are known only as 0.0.0.0 (M-109).
  void note_addresses(const Ensemble& other);

  // Returns the epoch of ZooKeeper's leader. Returns nothing unless the link is open and Quorate has applied all
  // transactions committed in earlier epochs (M-302).
  [[nodiscard]] std::optional<std::uint32_t> current_epoch() const;
  // Returns the ZooKeeper zxid that Quorate will have reached once all proposals are applied.
  [[nodiscard]] std::int64_t proposed() const { return proposed_; }
  // Returns whether every received transaction up to `zxid` has been proposed.
  [[nodiscard]] bool has_proposed_up_to(std::int64_t zxid) const;
  // Returns whether Quorate is close enough to ZooKeeper's latest zxid for a quick switch (M-110).
  [[nodiscard]] bool is_keeping_up(MonoTime now) const;
  // Returns whether the last link ended without Quorate having closed it (M-314).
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
  // The result of the newest link's initial sync. The snapshot in its `copy` is freed once all of it has been proposed.
  std::optional<Synced> synced_;
  bool has_reset_ = false;   // The entry that clears the tree for that snapshot has been proposed.
  bool is_settled_ = false;  // The configuration and any snapshot in `synced_` have been applied.
  std::deque<std::string> queue_;
  std::size_t queue_bytes_ = 0;
  std::int64_t proposed_ = 0;
  std::optional<std::int64_t> hold_;
  // When Quorate was last known to be up to date with ZooKeeper. `lag_sample_` holds a zxid and its arrival time, and
  // this field advances when that zxid has been applied.
  MonoTime current_at_{};
  MonoTime heard_at_{};
  std::int64_t heard_zxid_ = 0;
  std::int64_t received_zxid_ = 0;
  std::optional<std::pair<std::int64_t, MonoTime>> lag_sample_;
  LinkGauge gauge_;
  std::unique_ptr<Link> question_;  // A second link that asks ZooKeeper's leader for its last zxid.
  Ensemble noted_;                  // The real addresses, from the sealers, of servers otherwise known only as 0.0.0.0.
  bool was_disconnected_ = false;

  std::string trouble_;
  MonoTime retry_at_{};
  std::optional<MonoTime> snapshot_at_;  // When the present link's snapshot began.
  std::int64_t snapshot_wait_ms_ = 0;
  std::optional<MonoTime> behind_since_;  // Since when ZooKeeper's leader has lacked transactions that Quorate has.
  bool is_stopped_ = false;               // Following has stopped after an error, and only resync() resumes it.
  bool wants_snapshot_ = false;
};

}  // namespace quorate::migrate

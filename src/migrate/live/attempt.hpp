#pragma once

// One attempt to switch from ZooKeeper to Quorate, run by Quorate's leader (M-302 to M-308). It orders the sealers to
// seal and then stop their ZooKeeper servers, and proposes either the take-over or an abort.
//
// It gives no order until the attempt's log entry is committed, so a sealer can always learn the outcome. It proposes
// the take-over only once ZooKeeper's leader has dropped the link, and every ZooKeeper quorum includes a server that is
// sealed, stopped and has reported its log.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "migrate/live/follower.hpp"
#include "migrate/live/sealer_messages.hpp"

namespace quorate::migrate {

struct SwitchOptions {
  bool takes_majority = false;  // A majority is enough: not every voter needs a ready sealer.
  bool ignores_digest = false;
  std::int64_t timeout_ms = 2000;  // Applies separately to sealing and to the reports after the stop.
};

class Attempt {
 public:
  // Proposes the attempt. The follower must be up to date. `sealers` maps each participating server to its sealer's
  // instance id.
  Attempt(const FollowSettings& settings, replica::Replica& replica, Follower& follower, Ensemble ensemble,
          const std::map<std::uint64_t, std::uint64_t>& sealers, const SwitchOptions& options);

  void receive(const SealerReport& report);
  // Fills in this attempt's fields of the order that answers `report`.
  void instruct(const SealerReport& report, SealerOrder& order) const;
  // Call it in every event loop iteration. Returns whether it proposed an entry.
  bool turn(MonoTime now);
  // Has no effect once the take-over has been proposed.
  void abort(std::string_view reason);

  // Returns whether the attempt's take-over or abort has been applied.
  [[nodiscard]] bool is_over() const;
  // Returns the servers that had not reported when the take-over was proposed.
  [[nodiscard]] const std::vector<std::uint64_t>& left_out() const { return left_out_; }

 private:
  enum class Stage : std::uint8_t { proposed, sealing, stopping, decided };
  struct Participant {
    std::uint64_t instance = 0;
    SealerReport::Stage stage = SealerReport::Stage::ready;  // The stage only advances.
    std::string trouble = {};
    LogPosition position = {};  // The latest position reported in the stage `sealed`.
    Remains remains = {};
    bool has_reported = false;  // `remains` is complete.
  };

  void await_seals(MonoTime now);
  void await_reports(MonoTime now);
  // Why the servers must not be stopped yet; empty if they may.
  [[nodiscard]] std::string objection_to_stop(MonoTime now) const;
  void await_disconnect(const std::vector<std::uint64_t>& stopped, MonoTime now);
  void take_over(const std::vector<std::uint64_t>& stopped);
  // Builds an abort reason that says what went wrong on each server that is not in `done`.
  [[nodiscard]] std::string describe_others(const std::vector<std::uint64_t>& done, std::string_view what) const;

  const FollowSettings& settings_;
  replica::Replica& replica_;
  Follower& follower_;
  const Ensemble ensemble_;
  const std::string ensemble_text_;
  const SwitchOptions options_;
  const std::uint64_t number_;
  const std::uint32_t epoch_;
  std::map<std::uint64_t, Participant> participants_;
  Stage stage_ = Stage::proposed;
  MonoTime deadline_{};                 // The deadline of the current stage.
  std::int64_t sealed_zxid_ = 0;        // The highest zxid that any server had logged when it was sealed.
  std::optional<MonoTime> stopped_at_;  // When enough servers had reported.
  std::vector<std::uint64_t> left_out_;
};

}  // namespace quorate::migrate

#pragma once

// What is known about the members of a cluster, and how it is shown. No I/O.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "formats/server_line.hpp"

namespace quorate::cli::status {

enum class Health : std::uint8_t {
  unknown,    // Its client address is not known.
  down,       // It does not answer.
  no_quorum,  // It answers, but does not serve writes.
  healthy,
};

// What one server says about itself. An empty field is unknown.
struct ServerReport {
  Health health = Health::unknown;
  std::string mode{};  // "leader", "follower", "observer", "standalone" or "read-only".
  bool is_quorate = false;
  std::optional<std::int64_t> term{};  // On ZooKeeper, the epoch.
  std::optional<std::int64_t> zxid{};
  std::optional<std::int64_t> clients{};
  std::string degradation{};  // "normal", "no-new-sessions", "read-only" or "drained". ZooKeeper has no levels.
  std::string degradation_reason{};
  std::string repair_wait{};  // What its incomplete log is waiting for; empty if the log is complete.
  std::string cluster_id{};   // ZooKeeper and Quorate 0.1.0 tell none.
  std::string tls_failure{};  // Of a server that counts as down because no TLS connection could be made.

  [[nodiscard]] bool is_degraded() const { return !degradation.empty() && degradation != "normal"; }
  [[nodiscard]] bool leads() const { return mode == "leader" || mode == "standalone"; }
};

struct MemberStatus {
  std::optional<formats::ServerLine> line{};  // None: a server that was named, and could not be matched to a member.
  std::string address{};                      // For clients; empty if unknown.
  ServerReport report{};
};

struct ClusterStatus {
  std::vector<MemberStatus> members{};
  std::string version{};           // Of the membership, in hexadecimal.
  std::string trouble{};           // Why there is no quorum; empty if there is one.
  bool is_quorum_unknown = false;  // With `trouble`: no server would give the session that finding out takes.
  bool is_unreachable = false;     // With `trouble`: no server answers at all.
};

// From the answers to the four-letter words srvr and mntr. Each may be empty or a refusal.
[[nodiscard]] ServerReport parse_report(std::string_view srvr, std::string_view mntr);

// From the answer to the four-letter word clid; empty if it has none.
[[nodiscard]] std::string parse_cluster_id(std::string_view clid);

// Which servers belong to which cluster, if they name more than one; otherwise empty.
[[nodiscard]] std::string describe_split(const std::vector<MemberStatus>& servers);

// The members in the text of /zookeeper/config, with the client addresses that it gives.
[[nodiscard]] ClusterStatus parse_membership(std::string_view config);

// How many transactions a member is behind the leader, if that can be told.
[[nodiscard]] std::optional<std::int64_t> lag_of(const ClusterStatus& cluster, const MemberStatus& member);

// The output of `quorate status`. The table is followed by a sentence for each degraded server and each kind of
// unknown.
[[nodiscard]] std::string status_table(const ClusterStatus& cluster);
[[nodiscard]] std::string status_json(const ClusterStatus& cluster);

// The output of `quorate members`. Only `list` has asked the servers, and adds their health and state.
[[nodiscard]] std::string members_table(const ClusterStatus& cluster, bool with_health);
[[nodiscard]] std::string members_json(const ClusterStatus& cluster);

}  // namespace quorate::cli::status

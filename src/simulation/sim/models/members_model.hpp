#pragma once

// The reference model of the membership as clients see it, derived from the log alone (protocol 12; ). A
// reconfig request is validated when its entry is applied. If it is valid, a later entry decides the outcome: either
// the requested configuration takes effect, or the leader gives up the change.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "replicated_log/raft/common/configuration.hpp"
#include "support/base/ids.hpp"
#include "zookeeper/tree/common/status.hpp"
#include "zookeeper/wire/entry/command.hpp"
#include "zookeeper/wire/zookeeper/requests.hpp"

namespace quorate::sim {

class MembersModel {
 public:
  // The final reply to an accepted reconfig request.
  struct End {
    SessionId session{};
    std::int32_t xid = 0;
    tree::Status status{};
  };
  struct Step {
    std::optional<std::string> text;  // The new content of /zookeeper/config, if it changes.
    std::optional<End> end;
  };

  // Applies a reconfig request. Returns ok if it is accepted, and otherwise the error that the client must get.
  [[nodiscard]] tree::Status ask(const wire::Command& command, const wire::ReconfigRequest& request, Index index);
  [[nodiscard]] Step configure(const raft::Configuration& configuration, Index index);
  // Applies the entry with which a leader gives up a change.
  [[nodiscard]] std::optional<End> refuse(const formats::ChangeRefusal& refusal, Term term);

  // Returns the newest configuration in the log. The result is empty until the first configuration entry is committed.
  [[nodiscard]] const raft::Configuration& configuration() const { return configuration_; }
  [[nodiscard]] bool is_changing() const { return change_.has_value(); }

 private:
  using Lines = std::map<std::uint64_t, std::string>;  // The `server.N=...` lines of a configuration, by server id.
  struct Change {
    SessionId session{};
    std::int32_t xid = 0;
    Index asked{};
    Lines wanted;
  };

  [[nodiscard]] static Lines lines_of(const raft::Configuration& configuration);
  [[nodiscard]] static Lines lines_in(std::string_view text);
  [[nodiscard]] Lines wanted_by(const wire::ReconfigRequest& request) const;
  [[nodiscard]] std::optional<End> end(tree::Status status);

  raft::Configuration configuration_;
  Lines shown_;
  Lines next_;  // The server lines of the newest configuration. For a joint configuration, those after the change.
  Index shown_since_{};
  std::optional<Change> change_;
};

}  // namespace quorate::sim

#pragma once

// What becomes of the members by the log alone, as clients see it (protocol 12; ): a request is taken or
// refused where it stands; what was taken ends with the configuration that it asked for, or with a refusal.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/ids.hpp"
#include "raft/common/configuration.hpp"
#include "tree/common/status.hpp"
#include "wire/entry/command.hpp"
#include "wire/zookeeper/requests.hpp"

namespace quorate::sim {

class MembersModel {
 public:
  // A request that was taken has come to its end, and whoever asked is told.
  struct End {
    SessionId session{};
    std::int32_t xid = 0;
    tree::Status status{};
  };
  struct Step {
    std::optional<std::string> text;  // What /zookeeper/config says from now on.
    std::optional<End> end;
  };

  // Anything but ok is the answer.
  [[nodiscard]] tree::Status ask(const wire::Command& command, const wire::ReconfigRequest& request, Index index);
  [[nodiscard]] Step configure(const raft::Configuration& configuration, Index index);
  // What a leader says that has given up.
  [[nodiscard]] std::optional<End> refuse(const formats::ChangeRefusal& refusal, Term term);

  // As the log has them; empty: the founders.
  [[nodiscard]] const raft::Configuration& configuration() const { return configuration_; }
  [[nodiscard]] bool is_changing() const { return change_.has_value(); }

 private:
  using Lines = std::map<std::uint64_t, std::string>;  // Of servers, by id.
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
  Lines next_;  // What will be shown by the newest configuration.
  Index shown_since_{};
  std::optional<Change> change_;
};

}  // namespace quorate::sim

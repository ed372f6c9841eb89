#pragma once

// LastWords adds the state of the Raft core and its last messages to the report of a failed assertion.

#include <array>
#include <cstddef>
#include <optional>
#include <string>

#include "replicated_log/formats/peer/peer_message.hpp"
#include "replicated_log/host/peers/member_observer.hpp"
#include "replicated_log/raft/core.hpp"
#include "support/base/generic/immovable.hpp"
#include "support/base/ids.hpp"

namespace quorate::host {

class LastWords final : public MemberObserver, private Immovable {
 public:
  // If a process runs several members, the report describes the one that started last.
  explicit LastWords(const raft::Core& core);
  ~LastWords() override;

  // Remembers the message without its payload, which would cost memory and may hold znode data (S-604).
  void before_message(NodeId from, const formats::PeerMessage& message, MonoTime now) override;

  [[nodiscard]] std::string text() const;

 private:
  struct Heard {
    MonoTime at{};
    NodeId from{};
    std::optional<raft::Message> message;  // Empty if the message was not a Raft message.
  };

  const raft::Core& core_;
  std::array<Heard, 16> heard_{};  // A ring buffer of the most recent messages.
  std::size_t count_ = 0;
};

}  // namespace quorate::host

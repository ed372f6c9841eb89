#pragma once

// Serializes a state of the exhaustive search to bytes, so that states can be compared and hashed. Two states that have
// the same bytes must have the same future behaviour.

#include <concepts>
#include <cstdint>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>

#include "replicated_log/raft/common/configuration.hpp"
#include "replicated_log/raft/common/entry.hpp"
#include "replicated_log/raft/common/messages.hpp"
#include "replicated_log/raft/common/types.hpp"
#include "support/base/ids.hpp"

namespace quorate::sim::search {

class Code {
 public:
  // Appends the values in order. A list is prefixed with its length, and an optional with a flag for its presence.
  template <class... Values>
  void put(const Values&... values) {
    (put_one(values), ...);
  }
  [[nodiscard]] const std::string& text() const { return text_; }

 private:
  template <class Value>
  void put_one(const Value& value) {
    if constexpr (std::integral<Value> || std::is_enum_v<Value>) {
      put_number(static_cast<std::uint64_t>(value));
    } else {
      put_number(value.size());
      for (const auto& element : value) {
        put_one(element);
      }
    }
  }
  template <class Value>
  void put_one(const std::optional<Value>& value) {
    if (value) {
      put(true, *value);
    } else {
      put(false);
    }
  }
  template <class First, class Second>
  void put_one(const std::pair<First, Second>& pair) {
    put(pair.first, pair.second);
  }
  void put_one(raft::LogId id) { put(id.term, id.index); }
  void put_one(const raft::HardState& state) { put(state.term, state.vote); }
  void put_one(const raft::Entry& entry) { put(entry.term, entry.index, entry.kind, entry.command.view()); }
  void put_one(const raft::Member& member) { put(member.id, member.role); }
  void put_one(const raft::Message& message);
  void put_one(ByteView bytes);
  void put_number(std::uint64_t number);

  std::string text_;
};

// A message between two servers.
struct Packet {
  NodeId from{};
  NodeId to{};
  raft::Message message;
};

[[nodiscard]] std::string code_of(const Packet& packet);

}  // namespace quorate::sim::search

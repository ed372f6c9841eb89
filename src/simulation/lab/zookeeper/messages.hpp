#pragma once

// A model of what ZooKeeper's clients see: sessions, ephemeral and sequential znodes, and watches. One node stands for
// the whole ensemble. Under the lock recipe, a client reads a counter from a resource, works, and writes it back.

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "simulation/lab/framework/node.hpp"

namespace quorate::lab::zookeeper {

inline constexpr Id ensemble_id = 1;
inline constexpr std::string_view lock_prefix = "/lock/";

struct Options {
  Id resource = 0;  // The clients are the nodes between the ensemble and this one.
  Time session_timeout = 0;
  Time work = 0;
  std::string variant;
};

// One end of a TCP connection. Its messages are numbered, so that a lost one breaks it instead of leaving a gap.
struct Connection {
  std::uint64_t id = 0;  // The client chooses it at random.
  std::uint64_t sent = 0;
  std::uint64_t received = 0;
};

struct Child {
  std::string path;
  std::uint64_t czxid = 0;  // The zxid that created it.
};

// A message between a client and the ensemble. Each type uses some of the fields.
struct Frame {
  std::uint64_t connection = 0;
  std::uint64_t sequence = 0;
  std::uint64_t session = 0;
  std::string_view about{};  // In a reply, the type of the request. In a watch event, the kind of change.
  std::string path{};
  std::string data{};
  bool is_ephemeral = false;
  bool sets_watch = false;
  std::string_view error{};
  std::vector<Child> children{};  // The oldest first.

  void describe(Fields& fields) const {
    if (session != 0) {
      fields.add("session", session);
    }
    for (const auto& [key, text] : {std::pair<std::string_view, std::string_view>("about", about),
                                    {"path", path},
                                    {"data", data},
                                    {"error", error}}) {
      if (!text.empty()) {
        fields.add(key, text);
      }
    }
    if (is_ephemeral || sets_watch) {
      fields.add(is_ephemeral ? "ephemeral" : "watch", true);
    }
  }
  [[nodiscard]] std::size_t bytes() const { return 32 + path.size() + data.size() + 16 * children.size(); }
};
using Connect = Tagged<"connect", Frame>;  // With session 0, it asks for a new session.
using Connected = Tagged<"connected", Frame>;
using Expired = Tagged<"expired", Frame>;
using Reset = Tagged<"reset", Frame>;  // The ensemble does not have this connection.
using Ping = Tagged<"ping", Frame>;
using PingReply = Tagged<"ping-reply", Frame>;
using Create = Tagged<"create", Frame>;  // Below the lock, the ensemble appends a sequence number to the path.
using List = Tagged<"list", Frame>;      // Lists the children of /lock.
using Get = Tagged<"get", Frame>;
using Set = Tagged<"set", Frame>;
using Delete = Tagged<"delete", Frame>;
using Reply = Tagged<"reply", Frame>;
using Event = Tagged<"event", Frame>;

// A message between a client and the resource.
struct Access {
  std::uint64_t token = 0;
  std::uint64_t counter = 0;

  void describe(Fields& fields) const { fields.add("token", token).add("counter", counter); }
};
using Read = Tagged<"read", Access>;
using Value = Tagged<"value", Access>;
using Write = Tagged<"write", Access>;
using Written = Tagged<"written", Access>;
using Refused = Tagged<"refused", Access>;

using Message = std::variant<Connect, Connected, Expired, Reset, Ping, PingReply, Create, List, Get, Set, Delete, Reply,
                             Event, Read, Value, Write, Written, Refused>;

// Returns the message's base class `Part`, which is Frame or Access. Returns null if it has the other base class.
template <class Part, class Any>
[[nodiscard]] Part* part_of(Any& message) {
  return std::visit(
      [](auto& one) -> Part* {
        if constexpr (std::is_convertible_v<decltype(&one), Part*>) {
          return &one;
        } else {
          return nullptr;
        }
      },
      message);
}

}  // namespace quorate::lab::zookeeper

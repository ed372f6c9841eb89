#pragma once

// A call as it passes through the session (Request), and its result (Answer).

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <quorate/error.hpp>
#include <quorate/options.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "support/base/bytes.hpp"
#include "support/base/ids.hpp"
#include "zookeeper/client/registration.hpp"
#include "zookeeper/client/scope.hpp"
#include "zookeeper/wire/zookeeper/opcodes.hpp"

namespace quorate::client {

// `exist` is a data watch on a znode that was missing. After a reconnect, setWatches lists it separately from `data`.
enum class WatchKind : std::uint8_t { data, exist, child, persistent, recursive };

struct Request;

// The result of a request. It is valid only during the callback that receives it.
struct Answer {
  const Request& request;
  const zk::Error* failure = nullptr;  // Set if no server answered, or if the reply is unusable.
  zk::Code code = zk::Code::ok;        // The error code in the server's reply.
  ByteView body{};
};

struct Request {
  // Fields that most requests do not need. They are allocated on demand.
  struct Extras {
    std::unique_ptr<zk::Error> refusal{};  // If set, the request is not sent and fails with this error.
    std::vector<std::string> paths{};      // The paths of a multi's operations, for error messages.
    Registration watch{};
    EventHandler on_event{};  // The watch's handler, until the session registers the watch.
  };

  wire::Opcode opcode{};
  std::string body{};
  std::size_t chroot_bytes = 0;  // The length of the chroot prefix to strip from the server's paths.
  MonoTime deadline{};
  // If positive, the deadline is extended to this long after the latest reply to an earlier call.
  zk::Duration patience{0};
  std::int64_t session_id = 0;  // See zk::CallOptions::session_id.
  // The session itself made the request. It is exempt from statistics, limits and the circuit breaker.
  bool is_internal = false;
  bool is_extension = false;  // A Quorate-only request. The session first checks that the server supports it (H-407).
  bool is_unpaged = false;    // A getChildrenPage that is sent as getChildren2, because the server cannot page.
  std::shared_ptr<const bool> is_live{};                // If it points to false, `done` is not called.
  std::move_only_function<void(const Answer&)> done{};  // Empty once it was called.
  std::unique_ptr<Extras> extras{};

  // Set by the session.
  std::uint64_t serial = 0;
  std::int32_t xid = 0;
  MonoTime sent_at{};
  bool is_finished = false;

  Extras& more();
  // Applies the options of a call that is made at `now`.
  void begin(const zk::CallOptions& call, const zk::Options& options, MonoTime now);
  void refuse(zk::Code code, std::string message);
  // Asks for a watch. The opcode says which kind.
  void watch(Registration key, EventHandler on_event);
  [[nodiscard]] bool has_watch() const { return extras && extras->watch != Registration{}; }
  [[nodiscard]] bool is_write() const;
  // The path as the server sees it; empty if the operation has none.
  [[nodiscard]] std::string_view server_path() const;
  // The mode of an addWatch, or the type of a removeWatches.
  [[nodiscard]] std::int32_t watch_argument() const;
  // Returns whether this Quorate-only request can be sent to a server with or without the extensions (H-407). Without
  // them, a page of children is asked for as a whole list.
  [[nodiscard]] bool adapt_to(bool has_extensions);
  // An error whose message starts with the request's path, or else with the operation's name.
  [[nodiscard]] zk::Error error(zk::Code code, std::string_view why) const;
};

// Strips the chroot prefix from a path that the server returned.
[[nodiscard]] std::string_view without_chroot(std::string_view path, std::size_t chroot_bytes);

}  // namespace quorate::client

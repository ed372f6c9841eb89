#pragma once

// All that the HTTP API needs of its surroundings. The server supplies threads and sockets, and a simulation may run
// everything on one thread.

#include <cstddef>
#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <quorate/changes.hpp>
#include <span>
#include <string>
#include <string_view>

#include "support/net/transfer.hpp"
#include "zookeeper/http_api/routes/caller.hpp"
#include "zookeeper/replica/common/owners.hpp"
#include "zookeeper/replica/front/caps/cap_budgets.hpp"
#include "zookeeper/replica/front/common/close_reason.hpp"
#include "zookeeper/replica/front/common/history_request.hpp"
#include "zookeeper/replica/front/connections/traffic_sample.hpp"
#include "zookeeper/replica/replica.hpp"

namespace quorate::http_api {

class TreeFollower;

// How long a call may wait for its turn, for its session, or for one reply.
inline constexpr std::int32_t call_ms_max = 10'000;

// What a task may use while it runs on the server's main loop. It is valid only during that task.
class MainLoop {
 public:
  // Errors: unimplemented (history is off), no_auth, bad_arguments and operation_timeout.
  using Page = std::expected<zk::ChangePage, tree::Status>;

  virtual ~MainLoop() = default;

  [[nodiscard]] virtual replica::Replica& replica() = 0;
  // Whether this server has no leader or has not caught up, so that its reads may be out of date.
  [[nodiscard]] virtual bool is_stale() const = 0;
  // Calls `done` on the main loop after a read barrier. See FreshReads::await().
  virtual void await_fresh(bool by_lease, std::function<void(MainLoop&, bool is_fresh)> done) = 0;
  [[nodiscard]] virtual TreeFollower& follower() = 0;
  [[nodiscard]] virtual replica::CapBudgets& cap_budgets() = 0;
  virtual void count_delay_by_cap() = 0;
  // The sample of the API's reads, which the server reports along with those of its fronts.
  [[nodiscard]] virtual replica::TrafficSample& traffic() = 0;
  // Calls `done` on the main loop, possibly before it returns.
  virtual void ask_history(replica::HistoryRequest request, std::move_only_function<void(Page)> done) = 0;
};

// A connection to this server's own client protocol. Destroying it closes it, even within its `on_ready`.
class Connection {
 public:
  virtual ~Connection() = default;

  [[nodiscard]] virtual net::Transfer read(std::span<char> into) = 0;
  [[nodiscard]] virtual net::Transfer send(ByteView bytes) = 0;
  // Why the server has closed it after sending all its replies. It is `none` after any other end.
  [[nodiscard]] virtual replica::CloseReason close_reason() const = 0;
};

class Clock {
 public:
  virtual ~Clock() = default;

  // Any thread may call it.
  [[nodiscard]] virtual MonoTime now() const = 0;
};

struct Settings {
  std::string version{};
  std::size_t request_bytes_max = 1U << 20;  // jute.maxbuffer
  std::string digest_algorithm = "SHA1";
  replica::Owners owners{};
  std::size_t requests_max = 64;  // The most requests in progress, including those that wait.
  std::size_t waiting_max = 32;   // The most requests that wait for a change or a lock.
  bool is_short_of_descriptors = false;
};

// The API's code runs in three places: on the HTTP thread, on the main loop and on the executor. Unless a method says
// otherwise, any of them may call it. No task runs inside the call that has handed it in.
class Host : public Clock {
 public:
  using Task = std::move_only_function<void()>;
  // Each kind of work has an executor of its own, so that a search of a slow journal does not delay an import.
  enum class Work : std::uint8_t { history, dump, bodies };

  [[nodiscard]] virtual const Settings& settings() const = 0;
  [[nodiscard]] virtual std::uint64_t random() = 0;
  // The two facts that the main loop has last published. The pointer changes only when operators or revocations do.
  [[nodiscard]] virtual bool has_leader() const = 0;
  [[nodiscard]] virtual std::shared_ptr<const tree::AccessTable> logins() const = 0;
  // Applies the server's settings on enforced authentication and certificates.
  [[nodiscard]] virtual std::optional<HttpRefusal> refusal(Access access, const Caller& caller) const = 0;
  virtual void audit(const Caller& caller, std::string_view operation, bool is_success, std::string_view znode) = 0;

  // Runs `task` on the HTTP thread.
  virtual void post(Task task) = 0;
  // Only the ReadGate may call this.
  // Drops the task and returns false if no loop runs or it is stalled. The task is also dropped if the loop ends first.
  virtual bool post_to_loop(std::move_only_function<void(MainLoop&)> task) = 0;

  // ---- For the HTTP thread only.

  virtual void after(std::int64_t delay_ms, Task task) = 0;
  // Connects with the caller's address and identity, and with tree::borrowed_mark if `is_borrowed`, or returns null.
  // `on_ready` runs whenever bytes, room for bytes or the end have arrived. A server that refuses closes its end.
  [[nodiscard]] virtual std::unique_ptr<Connection> connect(const Caller& caller, bool is_borrowed,
                                                            std::function<void()> on_ready) = 0;
  // Runs work that would hold up the HTTP thread, one task at a time.
  virtual void execute(Work work, Task task) = 0;

  // ---- For the executor only.

  // Calls `start`, and waits until the last copy of `pending` is destroyed. Returns false after call_ms_max, or if the
  // main loop ends. What `start` has begun may still run then, so it must own everything that it uses.
  [[nodiscard]] virtual bool wait(const std::function<void(std::shared_ptr<void> pending)>& start) = 0;
};

}  // namespace quorate::http_api

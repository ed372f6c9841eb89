#pragma once

// Two locks for comparison: RedLock, which Redis documents for N independent stores, and a lock with fencing tokens.
// While it holds the lock, a client reads a counter from a resource, works for a while, and writes the counter plus
// one.

#include <map>
#include <set>
#include <variant>

#include "simulation/lab/framework/node.hpp"

namespace quorate::lab::redlock {

// Every message belongs to one attempt to hold the lock.
struct About {
  std::uint64_t owner = 0;  // A random value that identifies the attempt.
  std::uint64_t token = 0;  // The fencing token; RedLock has none.
  void describe(Fields& fields) const { fields.add("owner", fmt::format("{:x}", owner)).add("token", token); }
};
using Lock = Tagged<"lock", About>;
using Granted = Tagged<"granted", About>;
using Taken = Tagged<"taken", About>;
using Unlock = Tagged<"unlock", About>;
using Read = Tagged<"read", About>;
struct Counted : About {
  std::uint64_t counter = 0;
  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): a message is described through its own type.
  void describe(Fields& fields) const {
    About::describe(fields);
    fields.add("counter", counter);
  }
};
using Value = Tagged<"value", Counted>;
using Write = Tagged<"write", Counted>;
using Written = Tagged<"written", About>;
using Refused = Tagged<"refused", About>;
using Message = std::variant<Lock, Granted, Taken, Unlock, Read, Value, Write, Written, Refused>;

struct Options {
  Id stores = 0;  // The stores are the nodes 1 to `stores`.
  Id resource = 0;
  Time ttl = 0;
  Time work = 0;
  bool is_fenced = false;
  std::string variant;
};

struct Lease {
  std::uint64_t owner = 0;
  Time expires = 0;  // By the store's clock.
  std::uint64_t token = 0;
  Id client = 0;  // Only for display. The store itself uses only `owner`.
};

// A RedLock store keeps its lease in memory. The fenced lock has a single store, which models a replicated service such
// as Quorate. Its leases are durable, and each has a greater token than the one before.
class Store final : public TypedNode<Message> {
 public:
  Store(World& world, Id id, const Options& options, Lease& disk, bool has_restarted)
      : TypedNode(world, id),
        options_(options),
        lease_(options.is_fenced ? disk : memory_),
        is_waiting_(has_restarted) {}

  void start() override;
  void on_message(Id from, const Message& message) override;
  void on_timer(std::string_view name, std::uint64_t key) override;
  void describe(NodeState& state) const override;

 private:
  void handle(Id from, const Message& message);
  void watch_lease();
  [[nodiscard]] bool is_locked() const { return lease_.owner != 0 && now() < lease_.expires; }

  const Options& options_;
  Lease memory_;
  Lease& lease_;
  bool is_waiting_;
};

class Client final : public TypedNode<Message> {
 public:
  Client(World& world, Id id, const Options& options) : TypedNode(world, id), options_(options) {}

  void on_request(const Request& request) override;
  void on_message(Id from, const Message& message) override;
  void on_timer(std::string_view name, std::uint64_t key) override;
  void describe(NodeState& state) const override;

  [[nodiscard]] bool is_idle() const { return stage_ == Stage::idle; }
  // Returns whether the client believes that it holds the lock.
  [[nodiscard]] bool is_holder() const { return stage_ >= Stage::reading; }

 private:
  enum class Stage : std::uint8_t { idle, waiting, locking, reading, working, writing };

  void begin_attempt();
  void end_attempt();
  void call_resource();
  void unlock();
  void finish(bool is_ok, std::string_view result);

  const Options& options_;
  Stage stage_ = Stage::idle;
  std::uint64_t request_ = 0;
  About attempt_;
  Time began_ = 0;
  Time valid_until_ = 0;
  std::map<Id, bool> answers_;  // Whether each store granted the lock.
  std::uint64_t counter_ = 0;
};

// The resource's durable state.
struct Register {
  std::uint64_t counter = 0;
  std::uint64_t highest_token = 0;
  std::set<std::uint64_t> writers;  // The owner values of the writes that it accepted.
};

class Resource final : public TypedNode<Message> {
 public:
  Resource(World& world, Id id, Register& disk) : TypedNode(world, id), disk_(disk) {}

  void on_message(Id from, const Message& message) override;
  void describe(NodeState& state) const override;

 private:
  Register& disk_;
};

}  // namespace quorate::lab::redlock

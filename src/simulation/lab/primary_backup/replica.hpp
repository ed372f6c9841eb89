#pragma once

// Primary-backup replication of a log. The primary answers a write once all backups have it (synchronous), or once its
// own disk has it (asynchronous). There is no election: an operator promotes a backup under a new epoch.

#include <deque>
#include <map>
#include <set>
#include <variant>
#include <vector>

#include "simulation/lab/framework/node.hpp"

namespace quorate::lab::primary_backup {

struct Entry {
  std::uint64_t epoch = 0;
  std::string value;
  bool operator==(const Entry&) const = default;
};

// The primary's log from position `start` to its end.
struct Append {
  static constexpr std::string_view type = "append";
  std::uint64_t epoch = 0;
  std::size_t start = 0;
  std::vector<Entry> entries;
  void describe(Fields& fields) const { fields.add("epoch", epoch).add("start", start).add("entries", entries.size()); }
  [[nodiscard]] std::size_t bytes() const;
};
struct Ack {
  static constexpr std::string_view type = "ack";
  std::uint64_t epoch = 0;
  std::size_t length = 0;
  void describe(Fields& fields) const { fields.add("epoch", epoch).add("length", length); }
};
using Message = std::variant<Append, Ack>;

struct Disk {
  std::uint64_t epoch = 1;  // The log is a prefix of the log of this epoch's primary.
  bool is_primary = false;
  std::vector<Entry> log;
  std::set<Id> detached;  // The backups for which this primary does not wait.
};

struct Options {
  bool is_synchronous = true;
  std::string variant;
};

// Observes the answers that clients get, for the invariant checks.
class Monitor {
 public:
  virtual ~Monitor() = default;
  virtual void acknowledged(Id primary, std::size_t position) = 0;
  // The read saw the replica's first `length` entries.
  virtual void read(Id replica, std::size_t length) = 0;
};

class Replica final : public TypedNode<Message> {
 public:
  Replica(World& world, Id id, const Options& options, Monitor& monitor, Disk& disk)
      : TypedNode(world, id), options_(options), monitor_(monitor), disk_(disk) {}

  void start() override { replicate(); }
  void on_request(const Request& request) override;
  void on_message(Id from, const Message& message) override;
  void on_timer(std::string_view /*name*/, std::uint64_t /*key*/) override { replicate(); }
  void describe(NodeState& state) const override;

  // The operator's commands. `epoch` is greater than any that was given out before.
  void promote(std::uint64_t epoch);
  void detach(Id backup);

 private:
  struct Waiting {
    std::uint64_t request = 0;
    std::size_t position = 0;
  };

  void replicate();
  void answer_writes();
  void store(Id from, const Append& append);
  void on_ack(Id from, const Ack& ack);
  void step_down();

  const Options& options_;
  Monitor& monitor_;
  Disk& disk_;
  std::map<Id, std::size_t> lengths_;  // What each backup has acknowledged in this epoch.
  std::deque<Waiting> waiting_;
};

}  // namespace quorate::lab::primary_backup

#pragma once

// One contender's place in the line below a lock's path (docs/internals/spec/recipes.md, 2.1): it creates the znodes,
// waits until none before them conflicts, and deletes them. It watches only the nearest conflicting znode, so a
// release wakes only those who may now run (T-01).

#include <cstdint>
#include <string>
#include <vector>

#include "client/recipes/common/retrier.hpp"
#include "client/recipes/common/znode_names.hpp"

namespace quorate::client::recipes {

enum class LockKind : std::uint8_t { mutex, reader, writer };

// Whether to wait for other contenders.
enum class Blocking : bool { no, yes };

class Ticket {
 public:
  Ticket(Session& session, std::string path, LockKind kind, std::string identifier, SequenceLimits limits);
  ~Ticket() { withdraw({}); }

  // Takes a new place, giving up any earlier one. `done` gets true when it is this contender's turn, and false if it
  // would have to wait and may not. If its znodes or its session go meanwhile, it joins again at the end of the line.
  // Unless the result is true, the place has been given up.
  void join(Blocking blocking, zk::Callback<bool> done);
  // Drops the callback of join() and deletes the znodes as remove_in_background() does.
  void withdraw(zk::Callback<void> done);

  // Once it is this contender's turn. The named znode comes first.
  [[nodiscard]] const std::vector<std::string>& paths() const { return paths_; }
  [[nodiscard]] std::int64_t session_id() const { return session_id_; }

 private:
  void start();
  void create();
  void created(const zk::Result<std::vector<zk::OpResult>>& result);
  void recover();
  void look();
  void examine(std::vector<std::string> names);
  void wait_for(const std::string& name);
  void fail(const zk::Error& error);
  void finish(zk::Result<bool> result);
  void remove_znodes(zk::Callback<void> done);
  [[nodiscard]] std::string_view mark() const { return kind_ == LockKind::reader ? reader_mark : lock_mark; }
  [[nodiscard]] Retrier calls() { return Retrier(scope_, session_id_); }

  std::string path_;
  LockKind kind_;
  std::string identifier_;
  SequenceLimits limits_;
  Blocking blocking_ = Blocking::yes;
  zk::Callback<bool> done_;

  std::int64_t session_id_ = 0;
  std::string prefix_;              // "q_SESSION_HEX". Empty if no znode of this object can exist.
  std::vector<std::string> paths_;  // Named, bare and, for a writer, third. Empty until they are known.
  std::uint32_t tries_ = 0;         // Creates without a reply.
  Scope scope_;
};

}  // namespace quorate::client::recipes

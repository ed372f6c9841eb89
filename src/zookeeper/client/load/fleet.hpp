#pragma once

// A Fleet runs many channels on one event loop, and every load generator uses one. It reports which connections have
// input, and the owner reads it. A lost connection is counted, and is reopened to the next server after a pause.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "support/base/ids.hpp"
#include "support/base/result.hpp"
#include "support/net/descriptor.hpp"
#include "support/net/poller.hpp"
#include "zookeeper/client/load/channel.hpp"
#include "zookeeper/client/load/connection.hpp"

namespace quorate::client::load {

struct Losses {
  std::uint64_t count = 0;
  std::string first_reason;
};

class Fleet {
 public:
  Fleet(std::vector<Destination> servers, const Settings& settings);

  // Adds connections until there are `count`, and waits until all sessions are established. An error names the first
  // cause of failure.
  Result<void> open(std::size_t count, MonoTime deadline);
  // Sends closeSession on all connections and waits for the replies, at most until the deadline.
  void close(MonoTime deadline);

  // Waits until a connection has input or the deadline passes, with microsecond precision. Replaces the contents of
  // `into` with the positions of the readable connections. Also sends pings that are due.
  void wait(MonoTime deadline, std::vector<std::size_t>& into);
  // Reads once, and returns true if there may be more. All connections share one buffer, so drain connection(position)
  // with next() before the next read() of any connection.
  bool read(std::size_t position);
  void flush(std::size_t position) { channels_[position]->flush(); }

  [[nodiscard]] Connection& connection(std::size_t position) { return channels_[position]->connection(); }
  [[nodiscard]] bool is_open(std::size_t position) const;
  [[nodiscard]] std::size_t size() const { return channels_.size(); }
  // The number of connections opened at this position so far. When it changes, the requests in flight there are lost.
  [[nodiscard]] std::uint32_t generation(std::size_t position) const { return generations_[position]; }
  [[nodiscard]] const Losses& losses() const { return losses_; }

 private:
  Result<void> start(std::size_t position);
  Result<void> start_elsewhere(std::size_t position, Error error);
  void tick(MonoTime now);
  void take_opening(std::size_t position);
  void arm_alarm(MonoTime now, MonoTime deadline);

  net::Poller poller_;
  net::Descriptor alarm_;  // A timerfd, because the poller's own timeout has only millisecond precision.
  std::vector<Destination> servers_;
  Settings settings_;
  std::vector<std::optional<Channel>> channels_;
  std::vector<std::uint32_t> generations_;
  std::vector<std::size_t> at_;   // The index of the server that each position connects to.
  std::set<std::size_t> absent_;  // The servers that have failed to open a session since open() began.
  std::vector<net::Ready> ready_;
  std::vector<char> buffer_;
  std::size_t next_server_ = 0;
  MonoTime next_tick_{};
  Losses losses_;
  bool is_closing_ = false;
};

}  // namespace quorate::client::load

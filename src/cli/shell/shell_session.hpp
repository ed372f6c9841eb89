#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <optional>
#include <quorate/client.hpp>
#include <set>
#include <string>
#include <utility>

#include "cli/shell/notices.hpp"

namespace quorate::cli::shell {

enum class WatchKind { children, data, persistent };

// The shell's one session, with its watches. It turns their events and its changes of state into zkCli's text.
class ShellSession {
 public:
  explicit ShellSession(zk::Options options) : options_(std::move(options)) {}

  // Replaces the session with a new one; an empty `servers` means the same as before. Errors: those of connect().
  zk::Result<void> open(const std::string& servers);
  void close();
  [[nodiscard]] bool is_open() const { return client_.has_value(); }
  [[nodiscard]] zk::Client& client() { return *client_; }
  [[nodiscard]] const zk::Options& options() const { return options_; }
  // Such as "localhost:2181(CONNECTED)".
  [[nodiscard]] std::string describe() const;

  // For one watch. An event that triggers several watches is reported once, as in zkCli.
  [[nodiscard]] zk::Watcher watcher(const std::string& path, WatchKind kind);
  // Cancels watches without asking a server. Returns whether the shell ever set one.
  bool forget_watches(const std::string& path, zk::WatchType type);

  // Whether events are reported: the command printwatches.
  [[nodiscard]] bool prints_events() const { return prints_events_; }
  void set_prints_events(bool prints) { prints_events_ = prints; }
  [[nodiscard]] Notices& notices() { return notices_; }

 private:
  [[nodiscard]] bool is_repetition(const zk::Event& event, std::uint64_t watch);
  void post_event(std::string_view state, std::string_view type, std::string_view path);

  zk::Options options_;
  Notices notices_;
  std::atomic<bool> prints_events_ = true;
  std::multimap<std::pair<std::string, WatchKind>, zk::Watcher> watchers_;
  std::atomic<std::uint64_t> watches_made_ = 0;  // Numbers the watches from 1.
  // The callback thread's: the event reported last, how many watches had been made then, and which have received it.
  zk::Event last_event_;
  std::uint64_t watches_before_last_event_ = 0;
  std::set<std::uint64_t> receivers_;
  std::optional<zk::Client> client_;  // Last, because its callbacks use the members above.
};

}  // namespace quorate::cli::shell

#pragma once

// Leader election: the candidate that arrived first leads, and the next takes over when it resigns or its session ends.

#include <functional>
#include <memory>
#include <optional>
#include <quorate/client.hpp>
#include <quorate/lock.hpp>
#include <string>
#include <string_view>
#include <utility>

namespace quorate::zk {

// One candidate. acquire() stands for election and returns when it leads, release() resigns, and held() says whether
// it leads. After a loss it does not stand again by itself. It takes part in the elections of Curator (LeaderLatch,
// LeaderSelector) and kazoo.
class Election : public Mutex {
 public:
  // `record` is what observers see of this candidate, such as its address.
  Election(Client& client, std::string path, std::string record, HolderCallbacks callbacks = {})
      : Mutex(client, std::move(path), {.identifier = std::move(record), .callbacks = std::move(callbacks)}) {}
};

// The leader, whose record is Contender::identifier; nullopt if there is no candidate.
[[nodiscard]] Result<std::optional<Contender>> current_leader(Client& client, std::string_view path,
                                                              Duration timeout = Duration(0));

// Follows an election without standing in it. The path need not exist.
class ElectionObserver {
 public:
  using Listener = std::function<void(const Result<std::optional<Contender>>&)>;

  // `listener` runs on the callback thread with the present leader (nullopt: none), and then whenever the leader or its
  // record has changed. Fences never go back. A leader that came and went between two reads is not reported. The
  // observer outlasts broken connections and renewed sessions; an error (no_auth, session_expired, closed,
  // bad_arguments) is the last call.
  ElectionObserver(Client& client, std::string path, Listener listener);
  ElectionObserver(ElectionObserver&& other) noexcept;
  ElectionObserver& operator=(ElectionObserver&& other) noexcept;
  ~ElectionObserver();  // The listener does not run after it has returned.

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace quorate::zk

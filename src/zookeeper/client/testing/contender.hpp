#pragma once

// A contender for a lock or a semaphore in the testbed. It records all results and events.

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "zookeeper/client/recipes/locks/lock.hpp"
#include "zookeeper/client/recipes/locks/semaphore.hpp"
#include "zookeeper/client/testing/testbed.hpp"

namespace quorate::client::testing {

struct Contender {
  // `which` is the LockKind for a lock, or the number of slots for a semaphore.
  Contender(TestClient& owner, const std::string& path, recipes::LockKind which = recipes::LockKind::mutex,
            recipes::LockSettings settings = {})
      : client(owner),
        lock(std::make_unique<recipes::Lock>(owner.session(), path, which, listen(std::move(settings)))) {}
  Contender(TestClient& owner, const std::string& path, std::uint32_t which, recipes::LockSettings settings = {})
      : client(owner),
        lock(std::make_unique<recipes::Semaphore>(owner.session(), path, which, listen(std::move(settings)))) {}

  void acquire(recipes::Blocking blocking = recipes::Blocking::yes) {
    result.reset();
    lock->acquire(blocking, [this](zk::Result<std::optional<recipes::Hold>> given) { result = std::move(given); });
  }
  [[nodiscard]] bool holds() const { return lock->held().has_value(); }
  [[nodiscard]] const recipes::Hold& grant() const { return result.value().value().value(); }
  [[nodiscard]] bool was_refused() const { return result && *result && !**result; }
  [[nodiscard]] zk::Code error() const { return result && !*result ? result->error().code : zk::Code::ok; }

  TestClient& client;
  std::optional<zk::Result<std::optional<recipes::Hold>>> result;
  std::vector<recipes::DeadlineTimes> deadlines;
  std::vector<recipes::HoldLoss> losses;
  std::vector<std::string> warnings;
  MonoTime lost_at{};
  std::unique_ptr<recipes::Lockable> lock;

 private:
  recipes::LockSettings listen(recipes::LockSettings settings) {
    settings.events = {.on_deadline = [this](const recipes::DeadlineTimes& times) { deadlines.push_back(times); },
                       .on_lost =
                           [this](const recipes::HoldLoss& loss) {
                             losses.push_back(loss);
                             lost_at = client.session().now();
                           },
                       .on_warning = [this](const std::string& message) { warnings.push_back(message); }};
    return settings;
  }
};

// Lets the contenders arrive one after the other.
template <class... Contenders>
void line_up(Testbed& bed, Contenders&... contenders) {
  ((contenders.acquire(), bed.settle()), ...);
}

}  // namespace quorate::client::testing

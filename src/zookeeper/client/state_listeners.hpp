#pragma once

// The listeners for a session's state changes. A listener may add and cancel listeners, including itself.

#include <cstdint>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "zookeeper/client/registration.hpp"
#include "zookeeper/client/scope.hpp"

namespace quorate::client {

class StateListeners {
 public:
  void add(Registration key, StateHandler on_change) {
    if (on_change) {
      listeners_.emplace(key, std::make_shared<StateHandler>(std::move(on_change)));
    }
  }
  void cancel(Registration key) {
    // Extract before destroying, because the destructors of the listener's captures may cancel other listeners.
    const auto node = listeners_.extract(key);
  }
  void cancel_owner(std::uint64_t owner) {
    for (const Registration key : registrations_of(listeners_, owner)) {
      cancel(key);
    }
  }
  void notify(const zk::StateChange& change) {
    std::vector<Registration> keys;
    keys.reserve(listeners_.size());
    for (const auto& [key, listener] : listeners_) {
      keys.push_back(key);
    }
    for (const Registration key : keys) {
      if (const auto found = listeners_.find(key); found != listeners_.end()) {
        const std::shared_ptr<StateHandler> listener = found->second;
        (*listener)(change);
      }
    }
  }
  [[nodiscard]] bool empty() const { return listeners_.empty(); }

 private:
  std::map<Registration, std::shared_ptr<StateHandler>> listeners_;
};

}  // namespace quorate::client

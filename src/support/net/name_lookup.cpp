#include "support/net/name_lookup.hpp"

#include <atomic>
#include <system_error>
#include <thread>
#include <utility>

namespace quorate::net {

struct NameLookup::Outcome {
  Addresses addresses;
  std::atomic<bool> is_ready{false};  // Publishes `addresses` to the owner's thread.
};

NameLookup::NameLookup(const std::string& host, std::uint16_t port, const std::shared_ptr<Waker>& waker,
                       const Resolve& resolve)
    : outcome_(std::make_shared<Outcome>()) {
  const auto finish = [outcome = outcome_, waker](Addresses addresses) {
    outcome->addresses = std::move(addresses);
    outcome->is_ready = true;
    if (waker != nullptr) {
      waker->wake();
    }
  };
  try {
    // The thread is detached because getaddrinfo cannot be interrupted, and shutdown must not wait for it.
    std::thread([finish, resolve, host, port] { finish(resolve(host, port)); }).detach();
  } catch (const std::system_error& error) {
    finish(failure(ErrorCode::io, "cannot start a thread to resolve \"" + host + "\": " + error.what()));
  }
}

const NameLookup::Addresses* NameLookup::answer() const {
  return outcome_->is_ready ? &outcome_->addresses : nullptr;
}

}  // namespace quorate::net

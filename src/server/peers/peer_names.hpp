#pragma once

// Names of peers, resolved off the loop. A name service may take as long as it likes: every question has a
// thread of its own for that time, so one that hangs concerns nobody else.

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.hpp"
#include "base/result.hpp"
#include "net/address.hpp"
#include "net/mailbox.hpp"

namespace quorate::server {

using Resolve = std::function<Result<std::vector<net::Address>>(std::string_view host, std::uint16_t port)>;

class PeerNames {
 public:
  struct Answer {
    NodeId peer{};
    std::string host;  // That was asked for.
    Result<std::vector<net::Address>> addresses;
  };

  // `resolve` may wait; it is called on other threads, and may return after this object has gone.
  explicit PeerNames(Resolve resolve) : resolve_(std::move(resolve)) {}

  // The answer comes in its time, or never: one question a peer at a time.
  void ask(NodeId peer, const std::string& host, std::uint16_t port);
  void take_answers(std::vector<Answer>& into) { answers_->take_all(into); }
  // Wakes the loop when there is an answer.
  [[nodiscard]] net::Waker& waker() { return answers_->waker(); }

 private:
  Resolve resolve_;
  std::shared_ptr<net::Mailbox<Answer>> answers_ = std::make_shared<net::Mailbox<Answer>>();
};

}  // namespace quorate::server

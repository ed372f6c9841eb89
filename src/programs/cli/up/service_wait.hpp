#pragma once

#include <span>
#include <string>
#include <utility>

#include "programs/cli/up/faults.hpp"
#include "programs/cli/up/member.hpp"
#include "support/base/ids.hpp"

namespace quorate::cli::up {

// Holds back the answer to a command that ends a fault, such as `up start`, until the servers serve again (W-403). It
// does not wait for a server that cannot serve before another command ends a further fault.
class ServiceWait {
 public:
  // `server` is the id that the command has named, or Order::all. `text` is the answer if all goes well.
  ServiceWait(int server, std::string text, MonoTime now) : server_(server), text_(std::move(text)), began_(now) {}

  // Whether the command has named this server, so that it fails if the server does not come to serve.
  [[nodiscard]] bool names(const Member& member) const {
    return server_ == Order::all || server_ == member.place().number;
  }
  // Asks the servers. The outcome is `again` for as long as the wait goes on.
  [[nodiscard]] Outcome check(std::span<Member> members, const Faults& faults, MonoTime now) const;

 private:
  int server_;
  std::string text_;
  MonoTime began_;
};

}  // namespace quorate::cli::up

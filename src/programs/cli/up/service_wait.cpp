#include "programs/cli/up/service_wait.hpp"

#include <cstdint>
#include <fmt/format.h>

namespace quorate::cli::up {

namespace {

// A server that the command has not named may have a trouble of its own, so it only delays the answer this long.
constexpr std::int64_t bystander_wait_ms = 10'000;

// Returns the servers with which `member` can talk, and itself. Bit n stands for server n.
std::int64_t servers_in_reach(const Member& member, std::span<const Member> members, const Faults& faults) {
  const int own = member.place().number;
  std::int64_t reached = 0;
  for (const Member& each : members) {
    const int other = each.place().number;
    const bool is_connected = other == own || (!faults.is_cut_off(own) && !faults.is_cut_off(other));
    if (is_connected && each.is_running() && !each.is_paused()) {
      reached |= std::int64_t{1} << other;
    }
  }
  return reached;
}

}  // namespace

Outcome ServiceWait::check(std::span<Member> members, const Faults& faults, MonoTime now) const {
  using enum server::FaultQuestion::Kind;
  std::string text = text_;
  bool waits = false;
  for (Member& member : members) {
    if (!member.is_running() || member.is_paused() || member.ask(serves_since, raw(began_)) > 0) {
      continue;
    }
    const int number = member.place().number;
    if (member.ask(lacks_quorum, servers_in_reach(member, members, faults)) > 0) {
      text += names(member) ? fmt::format("\nserver {} does not serve, because it reaches no quorum", number) : "";
    } else if (now < after_ms(began_, names(member) ? service_wait_ms : bystander_wait_ms)) {
      waits = true;
    } else if (names(member)) {
      return {.kind = Outcome::Kind::refused,
              .text = fmt::format("server {} does not serve after {} s; see {}/server.log", number,
                                  service_wait_ms / 1000, member.place().directory)};
    }
  }
  return {.kind = waits ? Outcome::Kind::again : Outcome::Kind::done, .text = text};
}

}  // namespace quorate::cli::up

#include "programs/cli/up/faults.hpp"

#include <algorithm>
#include <cerrno>
#include <fmt/format.h>
#include <sys/mman.h>
#include <unistd.h>

#include "support/base/text.hpp"

namespace quorate::cli::up {

namespace {

using FaultKind = server::FaultQuestion::Kind;

Outcome about_session(Outcome::Kind kind, std::int64_t session, std::string_view what) {
  return {.kind = kind, .text = fmt::format("session {} {}", hex_id(session), what)};
}

}  // namespace

Result<Faults> Faults::create() {
  net::Descriptor memory(::memfd_create("faults", MFD_CLOEXEC));
  if (::ftruncate(memory.number(), sizeof(server::FaultSwitches)) != 0) {
    return std::unexpected(net::system_error("cannot share memory with the servers", errno));
  }
  const Result<server::FaultSwitches*> switches = server::FaultSwitches::map(memory);
  return switches ? Result<Faults>(Faults(std::move(memory), *switches)) : std::unexpected(switches.error());
}

Member* Faults::find_leader(std::span<Member> members) const {
  Member* leader = nullptr;
  std::int64_t highest = 0;
  for (Member& member : members) {
    const std::int64_t term = is_cut_off(member.place().number) ? 0 : member.ask(FaultKind::led_term).value_or(0);
    if (term > highest) {
      highest = term;
      leader = &member;
    }
  }
  return leader;
}

Outcome Faults::cut(int server, bool is_cut) {
  if (switches_->is_cut_off.at(static_cast<std::size_t>(server)).exchange(is_cut) == is_cut) {
    return {.kind = Outcome::Kind::refused,
            .text = fmt::format("server {} is {} cut off", server, is_cut ? "already" : "not")};
  }
  return {.text =
              fmt::format("server {} {}", server, is_cut ? "is cut off from the others" : "reaches the others again")};
}

Outcome Faults::disturb(const Order& order, std::span<Member> members, bool& has_begun) {
  using enum Outcome::Kind;
  const std::int64_t session = order.session;
  if (order.verb == Verb::drop) {
    const auto dropped = std::ranges::count_if(
        members, [session](Member& each) { return each.ask(FaultKind::drop_session, session) > 0; });
    return dropped > 0 ? about_session(done, session, "has lost its connection")
                       : about_session(refused, session, "has no connection to a running server");
  }
  Member* const leader = find_leader(members);
  if (leader == nullptr) {
    return {.kind = again, .text = "the cluster has no leader"};
  }
  const bool exists = std::ranges::any_of(members, [&](Member& each) {
    return !is_cut_off(each.place().number) && each.ask(FaultKind::has_session, session) != 0;
  });
  if (!exists) {
    return has_begun ? about_session(done, session, "has expired") : about_session(refused, session, "does not exist");
  }
  if (order.verb == Verb::lose_reply) {
    return lose_reply(session, *leader);
  }
  // An expiry is ignored if the client reconnects before it commits, so it is repeated until no server has the session.
  has_begun = true;
  (void)leader->ask(FaultKind::end_session, session);
  return about_session(again, session, "has not ended in time, and may still do so");
}

Outcome Faults::lose_reply(std::int64_t session, Member& leader) {
  auto& slots = switches_->losing_sessions;
  if (std::ranges::none_of(slots, [](const auto& slot) { return slot == 0; })) {
    for (const std::int64_t other : slots) {
      if (leader.ask(FaultKind::has_session, other) == 0) {
        switches_->replace_session(other, 0);
      }
    }
  }
  if (!switches_->replace_session(session, session) && !switches_->replace_session(0, session)) {
    return {.kind = Outcome::Kind::refused,
            .text = fmt::format("{} sessions are already waiting to lose a reply", slots.size())};
  }
  return about_session(Outcome::Kind::done, session, "will lose the reply to its next write");
}

}  // namespace quorate::cli::up

#include "programs/server/clients/forward_tickets.hpp"

#include <fmt/format.h>
#include <string_view>
#include <sys/socket.h>

#include "replicated_log/host/posix/true_random.hpp"

namespace quorate::server {
namespace {

constexpr std::string_view ticket_opening = "~fwd";  // Read as a frame length, this exceeds every limit.
constexpr std::size_t ticket_bytes = ticket_opening.size() + 32;

}  // namespace

std::optional<std::string> ForwardTickets::issue(const net::Address& client, MonoTime now) {
  constexpr std::int64_t valid_ms = 10'000;
  const std::lock_guard lock(mutex_);
  std::erase_if(issued_, [now](const auto& each) { return each.second.expiry < now; });
  if (issued_.size() >= tickets_max) {
    return std::nullopt;
  }
  std::string ticket = fmt::format("{}{:016x}{:016x}", ticket_opening, host::true_random(), host::true_random());
  issued_[ticket] = {.client = client, .expiry = after_ms(now, valid_ms)};
  return ticket;
}

std::optional<net::Address> ForwardTickets::redeem(int socket, MonoTime now) {
  if (!is_enabled_) {
    return std::nullopt;
  }
  std::string ticket(ticket_bytes, '\0');
  const auto receive = [&](int flags) {
    return ::recv(socket, ticket.data(), ticket.size(), flags | MSG_DONTWAIT) == std::ssize(ticket);
  };
  const std::lock_guard lock(mutex_);
  if (issued_.empty() || !receive(MSG_PEEK)) {
    return std::nullopt;
  }
  const auto issued = issued_.extract(ticket);
  return issued && now <= issued.mapped().expiry && receive(0) ? std::optional(issued.mapped().client) : std::nullopt;
}

}  // namespace quorate::server

#include "simulation/lab/consensus/reply_checker.hpp"

#include <algorithm>
#include <utility>

namespace quorate::lab {
namespace {

std::string read_invariant(ReplyChecker::Reads reads) {
  return reads == ReplyChecker::Reads::linearizable ? "linearizable-reads" : "ordered-reads";
}

}  // namespace

ReplyChecker::ReplyChecker(World& world, Reads reads, std::string nothing)
    : world_(world), reads_(reads), states_{State{.value = std::move(nothing)}} {}

std::vector<Named> ReplyChecker::invariants(Reads reads) {
  return {{"acknowledged-writes", "A client hears that its write succeeded only when that write is committed."},
          {read_invariant(reads),
           reads == Reads::linearizable
               ? "A read returns a committed value, and sees every write that was acknowledged or read before it began."
               : "A read returns a committed value, and no older one than its server has given to a client before."}};
}

void ReplyChecker::committed(std::optional<std::string> value) {
  const bool is_write = value.has_value();
  states_.push_back(State{.value = std::move(value).value_or(states_.back().value), .is_unclaimed_write = is_write});
}

void ReplyChecker::requested(Id server, const Request& request) {
  open_[request.id] = Operation{.server = server,
                                .is_read = request.is_read,
                                .value = request.value,
                                .earliest = request.is_read ? shown_at(server) : states_.size()};
}

void ReplyChecker::replied(std::uint64_t request, bool is_ok, std::string_view result) {
  if (const auto found = open_.extract(request); found && is_ok) {
    Operation& operation = answered_.emplace_back(std::move(found.mapped()));
    if (operation.is_read) {
      operation.value = result;
    }
  }
}

void ReplyChecker::check() {
  for (const Operation& operation : std::exchange(answered_, {})) {
    if (operation.is_read) {
      check_read(operation);
    } else {
      check_write(operation);
    }
  }
}

void ReplyChecker::check_write(const Operation& write) {
  std::optional<std::size_t> first;
  for (std::size_t position = write.earliest; position < states_.size(); ++position) {
    State& state = states_[position];
    if (state.value != write.value) {
      continue;
    }
    first = first.value_or(position);
    if (std::exchange(state.is_unclaimed_write, false)) {
      shown_at(write.server) = std::max(shown_at(write.server), *first);
      return;
    }
  }
  world_.violate("acknowledged-writes",
                 fmt::format("{} tells a client that the write of {} succeeded, but it is not committed",
                             world_.name(write.server), write.value));
}

void ReplyChecker::check_read(const Operation& read) {
  for (std::size_t position = read.earliest; position < states_.size(); ++position) {
    if (states_[position].value == read.value) {
      shown_at(read.server) = std::max(shown_at(read.server), position);
      return;
    }
  }
  const bool is_stale = std::ranges::count(states_, read.value, &State::value) > 0;
  world_.violate(
      read_invariant(reads_),
      fmt::format("{} answers a read with '{}', {}", world_.name(read.server), read.value,
                  is_stale ? fmt::format("after a client has seen the later '{}'", states_[read.earliest].value)
                           : "which is not committed"));
}

Parameter reads_parameter() {
  return {"reads", "off", "on|off",
          "Whether the workload also reads. It always does with a variant that reads wrongly."};
}

std::string read_or_nothing(std::uint64_t operation, Id servers) {
  return operation % 3 == 0 ? fmt::format("read {}", operation / 3 % servers + 1) : "";
}

}  // namespace quorate::lab

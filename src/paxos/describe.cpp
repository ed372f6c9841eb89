#include "paxos/describe.hpp"

#include <variant>

namespace quorate::paxos {
namespace {

// Abbreviates a cluster id to four digits, like the incarnations in describe(Seats).
std::string brief(ClusterId id) {
  return describe(id).substr(0, 4);
}
// The last four digits of a nonce are enough to tell rounds apart.
std::string text(std::uint64_t nonce) {
  return std::to_string(nonce % 10'000);
}
std::string text(Ballot ballot) {
  return std::to_string(ballot.counter) + "." + std::to_string(raw(ballot.proposer));
}
std::string text(const Blob& value) {
  const Result<Cluster> cluster = decode_cluster(value.view());
  return "of " + (cluster ? brief(cluster->id) : "?");
}
std::string text(const Proposal& proposal) {
  return text(proposal.ballot) + " " + text(proposal.value);
}

// Returns a suffix for a description, which is empty or begins with a space.
std::string text(const RestoreState& state) {
  return (state.backup ? " with backup " + text(state.backup->fingerprint) : "") +
         (state.vote ? " voted for " + describe(Seats{state.vote->candidate}) + "." + text(state.vote->candidacy) : "");
}

std::string body(const Prepare& m) {
  return "prepare " + text(m.ballot);
}
std::string body(const Promise& m) {
  return "promise " + text(m.ballot) + (m.accepted ? " accepted " + text(*m.accepted) : "");
}
std::string body(const Accept& m) {
  return "accept " + text(m.proposal);
}
std::string body(const Accepted& m) {
  return "accepted " + text(m.ballot);
}
std::string body(const Refusal& m) {
  return "refused " + text(m.ballot) + " promised " + text(m.promised);
}
std::string body(const Question& /*m*/) {
  return "chosen?";
}
std::string body(const Chosen& m) {
  return "chosen " + text(m.value);
}

std::string body(const Ask& m) {
  return "ask " + text(m.nonce) + (m.cluster ? " of " + brief(*m.cluster) : "");
}
std::string body(const Answer& m) {
  std::string line = "answer " + text(m.nonce) + " lists";
  for (const NodeId id : m.listed) {
    line += " " + std::to_string(raw(id));
  }
  line += m.enrolled.empty() ? "" : " enrolled in " + describe(m.enrolled);
  line += m.cluster ? " member of " + brief(m.cluster->id) : "";
  line += m.is_admitted ? " as you are" : "";
  line += m.is_led ? " which is led" : "";
  line += text(m.restore);
  return line + (m.is_told_to_found ? " told to found" : "");
}
std::string body(const Deliberation& m) {
  return std::visit([](const auto& known) { return body(known); }, m.message) + " in " + describe(m.seats);
}
std::string body(const ImportNote& /*m*/) {
  return "import note";
}
std::string body(const LossNote& /*m*/) {
  return "loss note";
}

std::string body(const RowNote& /*m*/) {
  return "row";
}

}  // namespace

std::string describe(const FoundingMessage& message) {
  return std::visit([](const auto& known) { return body(known); }, message.content);
}

std::string describe(const FoundingState& state) {
  if (state.cluster) {
    return "member of " + brief(state.cluster->id);
  }
  if (state.restore != RestoreState{}) {
    return "restoring" + text(state.restore);
  }
  return state.enrolled.empty()
             ? std::string("nothing")
             : "enrolled in " + describe(state.enrolled) +
                   (state.decree.promised == Ballot{} ? "" : ", promised " + text(state.decree.promised)) +
                   (state.decree.accepted ? ", accepted " + text(*state.decree.accepted) : "");
}

}  // namespace quorate::paxos

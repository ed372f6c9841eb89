#include "replicated_log/paxos/describe.hpp"

#include <variant>

namespace quorate::paxos {
namespace {

// Abbreviates a cluster id to four digits, like the incarnations in describe(Seats).
std::string brief(ClusterId id) {
  return describe(id).substr(0, 4);
}
// The last four digits of a nonce are enough to tell rounds apart.
std::string field_text(std::uint64_t nonce) {
  return std::to_string(nonce % 10'000);
}
std::string field_text(Ballot ballot) {
  return ballot.text();
}
std::string field_text(const Blob& value) {
  const Result<Cluster> cluster = decode_cluster(value.view());
  return "of " + (cluster ? brief(cluster->id) : "?");
}
std::string field_text(const Proposal& proposal) {
  return field_text(proposal.ballot) + " " + field_text(proposal.value);
}

// Returns a suffix for a description, which is empty or begins with a space.
std::string field_text(const RestoreState& state) {
  return (state.backup ? " with backup " + field_text(state.backup->fingerprint) : "") +
         (state.vote ? " voted for " + describe(Seats{state.vote->candidate}) + "." + field_text(state.vote->candidacy)
                     : "");
}

std::string body(const Prepare& m) {
  return "prepare " + field_text(m.ballot);
}
std::string body(const Promise& m) {
  return "promise " + field_text(m.ballot) + (m.accepted ? " accepted " + field_text(*m.accepted) : "");
}
std::string body(const Accept& m) {
  return "accept " + field_text(m.proposal);
}
std::string body(const Accepted& m) {
  return "accepted " + field_text(m.ballot);
}
std::string body(const Refusal& m) {
  return "refused " + field_text(m.ballot) + " promised " + field_text(m.promised);
}
std::string body(const Question& /*m*/) {
  return "chosen?";
}
std::string body(const Chosen& m) {
  return "chosen " + field_text(m.value);
}

std::string body(const Ask& m) {
  return "ask " + field_text(m.nonce) + (m.cluster ? " of " + brief(*m.cluster) : "");
}
std::string body(const Answer& m) {
  std::string line = "answer " + field_text(m.nonce) + " lists";
  for (const NodeId id : m.listed) {
    line += " " + std::to_string(raw(id));
  }
  line += m.enrolled.empty() ? "" : " enrolled in " + describe(m.enrolled);
  line += m.cluster ? " member of " + brief(m.cluster->id) : "";
  line += m.is_admitted ? " as you are" : "";
  line += m.is_led ? " which is led" : "";
  line += field_text(m.restore);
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

std::string body(const ReportNote& /*m*/) {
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
    return "restoring" + field_text(state.restore);
  }
  return state.enrolled.empty()
             ? std::string("nothing")
             : "enrolled in " + describe(state.enrolled) +
                   (state.decree.promised == Ballot{} ? "" : ", promised " + field_text(state.decree.promised)) +
                   (state.decree.accepted ? ", accepted " + field_text(*state.decree.accepted) : "");
}

}  // namespace quorate::paxos

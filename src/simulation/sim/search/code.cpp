#include "simulation/sim/search/code.hpp"

#include <variant>

#include "support/base/ensure.hpp"

namespace quorate::sim::search {
namespace {

struct BodyWriter {
  void operator()(const raft::VoteRequest& m) const { code.put(m.last, m.campaign, m.is_pre, m.is_transfer); }
  void operator()(const raft::VoteReply& m) const { code.put(m.campaign, m.is_pre, m.is_granted); }
  void operator()(const raft::AppendRequest& m) const { code.put(m.previous, m.commit, m.sequence, m.entries); }
  void operator()(const raft::AppendReply& m) const { code.put(m.is_accepted, m.match, m.sequence, m.hint); }
  void operator()(const raft::Heartbeat& m) const { code.put(m.commit, m.round); }
  void operator()(const raft::HeartbeatReply& m) const { code.put(m.round); }
  void operator()(const raft::LeaderFlushed& m) const { code.put(m.index); }
  void operator()(const raft::VoterFlushed& m) const { code.put(m.index); }
  void operator()(const raft::CommitMark& m) const { code.put(m.waiter, m.index); }
  void operator()(const raft::TermQuery& m) const { code.put(m.attempt, m.configuration); }
  void operator()(const raft::TermAnswer& m) const { code.put(m.attempt, m.index, m.commit); }
  void operator()(const raft::TimeoutNow& /*m*/) const {}
  void operator()(const raft::LogReport& m) const {
    code.put(m.attempt, m.last, m.commit, m.ceiling, m.configuration, m.is_inquiry);
  }
  void operator()(const raft::RepairRequest& m) const { code.put(m.after); }
  void operator()(const raft::RepairEntries& m) const {
    code.put(m.part.previous, m.part.commit, m.part.entries, m.last);
  }
  void operator()(const auto& /*m*/) const { fail("no scope of the search has snapshots"); }

  Code& code;
};

}  // namespace

// Writes a varint, because almost every number here is small.
void Code::put_number(std::uint64_t number) {
  while (number >= 0x80U) {
    text_ += static_cast<char>(0x80U | (number & 0x7fU));
    number >>= 7U;
  }
  text_ += static_cast<char>(number);
}

void Code::put_one(ByteView bytes) {
  put(bytes.size());
  text_ += bytes;
}

void Code::put_one(const raft::Message& message) {
  put(message.index(), raft::term_of(message));
  std::visit(BodyWriter{*this}, message);
}

std::string code_of(const Packet& packet) {
  Code code;
  code.put(packet.from, packet.to, packet.message);
  return code.text();
}

}  // namespace quorate::sim::search

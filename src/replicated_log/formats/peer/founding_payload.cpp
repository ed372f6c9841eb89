#include "replicated_log/formats/peer/founding_payload.hpp"

#include <algorithm>
#include <functional>
#include <optional>
#include <utility>
#include <variant>

#include "replicated_log/formats/peer/payload_fields.hpp"

namespace quorate::formats {

namespace {

// Returns whether the list is strictly ascending.
template <class List, class Projection = std::identity>
bool is_set(const List& list, Projection projection = {}) {
  return std::ranges::adjacent_find(list, std::greater_equal(), projection) == list.end();
}

void pass_bootstrap_fields(auto& io, Is<paxos::Incarnation> auto& incarnation) {
  io.fixed(incarnation.high);
  io.fixed(incarnation.low);
}

void pass_bootstrap_fields(auto& io, Is<paxos::ClusterId> auto& id) {
  io.fixed(id.high);
  io.fixed(id.low);
}

void pass_bootstrap_fields(auto& io, Is<paxos::Seats> auto& seats) {
  constexpr std::size_t seat_bytes = 17;
  io.list(seats, seat_bytes, [](auto& to, auto& seat) {
    to.server(seat.id);
    pass_bootstrap_fields(to, seat.incarnation);
  });
  io.require(is_set(seats, &paxos::Seat::id));
}

void pass_bootstrap_fields(auto& io, Is<paxos::Ballot> auto& ballot) {
  io.positive(ballot.counter);
  io.server(ballot.proposer);
}

void pass_bootstrap_fields(auto& io, Is<paxos::Proposal> auto& proposal) {
  pass_bootstrap_fields(io, proposal.ballot);
  io.blob(proposal.value);
}

// ---- Paxos messages.

void pass_bootstrap_fields(auto& io, Is<paxos::Prepare> auto& message) {
  pass_bootstrap_fields(io, message.ballot);
}
void pass_bootstrap_fields(auto& io, Is<paxos::Promise> auto& message) {
  pass_bootstrap_fields(io, message.ballot);
  io.maybe(message.accepted, [](auto& to, auto& proposal) { pass_bootstrap_fields(to, proposal); });
}
void pass_bootstrap_fields(auto& io, Is<paxos::Accept> auto& message) {
  pass_bootstrap_fields(io, message.proposal);
}
void pass_bootstrap_fields(auto& io, Is<paxos::Accepted> auto& message) {
  pass_bootstrap_fields(io, message.ballot);
}
void pass_bootstrap_fields(auto& io, Is<paxos::Refusal> auto& message) {
  pass_bootstrap_fields(io, message.ballot);
  pass_bootstrap_fields(io, message.promised);
}
void pass_bootstrap_fields(auto& /*io*/, Is<paxos::Question> auto& /*message*/) {}
void pass_bootstrap_fields(auto& io, Is<paxos::Chosen> auto& message) {
  io.blob(message.value);
}

// ---- Bootstrap messages.

void pass_bootstrap_fields(auto& io, Is<paxos::Ask> auto& ask) {
  io.fixed(ask.nonce);
  io.maybe(ask.cluster, [](auto& to, auto& id) { pass_bootstrap_fields(to, id); });
}

void pass_restore_state(auto& io, Is<paxos::RestoreState> auto& state) {
  io.maybe(state.backup, [](auto& to, auto& backup) {
    to.fixed(backup.fingerprint);
    pass_bootstrap_fields(to, backup.source);
  });
  io.number(state.candidacies);
  io.maybe(state.vote, [](auto& to, auto& vote) {
    to.server(vote.candidate.id);
    pass_bootstrap_fields(to, vote.candidate.incarnation);
    to.positive(vote.candidacy);
  });
}

// The cluster has the same encoding here as in the Paxos value. That encoding has its own version.
void pass_cluster(FieldWriter& io, const std::optional<paxos::Cluster>& cluster) {
  io.blob(cluster ? paxos::encode_cluster(*cluster) : Blob());
}
void pass_cluster(FieldReader& io, std::optional<paxos::Cluster>& cluster) {
  Blob bytes;
  io.blob(bytes);
  if (bytes.size() > 0) {
    Result<paxos::Cluster> decoded = paxos::decode_cluster(bytes.view());
    io.require(decoded.has_value());
    cluster = decoded ? std::optional(std::move(*decoded)) : std::nullopt;
  }
}

// Servers that take no part in a restore send nothing here.
void pass_restore(FieldWriter& io, const paxos::RestoreState& state) {
  if (state != paxos::RestoreState{}) {
    pass_restore_state(io, state);
  }
}
void pass_restore(FieldReader& io, paxos::RestoreState& state) {
  if (!io.finished()) {
    pass_restore_state(io, state);
    io.require(state != paxos::RestoreState{});
  }
}

void pass_bootstrap_fields(auto& io, Is<paxos::Answer> auto& answer) {
  io.fixed(answer.nonce);
  io.list(answer.listed, 1, [](auto& to, auto& id) { to.server(id); });
  io.require(is_set(answer.listed));
  pass_bootstrap_fields(io, answer.enrolled);
  pass_cluster(io, answer.cluster);
  io.flag(answer.is_told_to_found);
  io.flag(answer.is_admitted);
  io.flag(answer.is_led);
  pass_restore(io, answer.restore);
}

void pass_bootstrap_fields(auto& io, Is<paxos::ImportNote> auto& note) {
  io.blob(note.bytes);
}

void pass_bootstrap_fields(auto& io, Is<paxos::ReportNote> auto& note) {
  io.blob(note.bytes);
  io.flag(note.wants_reply);
}

void pass_stance(FieldWriter& io, paxos::LossNote::Stance stance) {
  io.number(stance);
}
void pass_stance(FieldReader& io, paxos::LossNote::Stance& stance) {
  std::uint64_t number = 0;
  io.number(number);
  io.require(number <= std::to_underlying(paxos::LossNote::Stance::has_left));
  stance = static_cast<paxos::LossNote::Stance>(number);
}

void pass_bootstrap_fields(auto& io, Is<paxos::LossNote> auto& note) {
  pass_bootstrap_fields(io, note.cluster);
  io.number(note.last_term);
  io.number(note.last_index);
  pass_stance(io, note.stance);
}

void pass_bootstrap_fields(auto& io, Is<paxos::Deliberation> auto& deliberation);

// A variant is encoded as the index of its alternative, followed by that alternative's fields.
template <class... Alternatives>
void pass_variant(FieldWriter& io, const std::variant<Alternatives...>& variant) {
  io.number(static_cast<std::uint8_t>(variant.index()));
  std::visit([&io](const auto& content) { pass_bootstrap_fields(io, content); }, variant);
}
template <class... Alternatives>
void pass_variant(FieldReader& io, std::variant<Alternatives...>& variant) {
  std::uint64_t number = 0;
  io.number(number);
  io.require(number < sizeof...(Alternatives));
  std::uint64_t position = 0;
  (void)((position++ == number && (pass_bootstrap_fields(io, variant.template emplace<Alternatives>()), true)) || ...);
}

void pass_bootstrap_fields(auto& io, Is<paxos::Deliberation> auto& deliberation) {
  pass_bootstrap_fields(io, deliberation.seats);
  pass_variant(io, deliberation.message);
}

void pass_bootstrap_fields(auto& io, Is<paxos::FoundingMessage> auto& message) {
  pass_bootstrap_fields(io, message.sender);
  pass_variant(io, message.content);
}

}  // namespace

void encode_restore_state(std::string& out, const paxos::RestoreState& state) {
  FieldWriter writer(out);
  pass_restore_state(writer, state);
}

std::optional<paxos::RestoreState> decode_restore_state(ByteView bytes) {
  const Blob payload = Blob::copy(bytes);
  FieldReader reader(payload);
  paxos::RestoreState state;
  pass_restore_state(reader, state);
  return reader.finished() ? std::optional(state) : std::nullopt;
}

void encode_founding_message(std::string& out, const paxos::FoundingMessage& message, FrameCounter& counter) {
  const std::size_t begun = begin_frame(out);
  FieldWriter writer(out);
  pass_bootstrap_fields(writer, message);
  finish_frame(out, begun, FrameType::founding, counter);
}

Result<paxos::FoundingMessage> decode_founding_message(const Frame& frame) {
  FieldReader reader(frame.payload);
  paxos::FoundingMessage message;
  pass_bootstrap_fields(reader, message);
  if (frame.type != FrameType::founding || !reader.finished()) {
    return failure(ErrorCode::corrupt, "bootstrap message: malformed or invalid");
  }
  return message;
}

}  // namespace quorate::formats

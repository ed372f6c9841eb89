#include "zookeeper/migrate/agreement.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <utility>
#include <variant>

namespace quorate::migrate {

namespace {

constexpr std::int64_t offer_interval_ms = 100;
// A peer's description of its copy expires after this time, so that a server with conflicting data stops blocking the
// others once it is shut down.
constexpr std::int64_t offer_lifetime_ms = 3000;
constexpr std::int64_t stagger_ms = 50;  // The delay between the servers' first proposals, so that they rarely compete.

// The value that a message would make this server accept, propose or learn.
const Blob* value_in(const paxos::Message& message) {
  if (const auto* promise = std::get_if<paxos::Promise>(&message)) {
    return promise->accepted ? &promise->accepted->value : nullptr;
  }
  if (const auto* accept = std::get_if<paxos::Accept>(&message)) {
    return &accept->proposal.value;
  }
  const auto* chosen = std::get_if<paxos::Chosen>(&message);
  return chosen != nullptr ? &chosen->value : nullptr;
}

}  // namespace

Agreement::Agreement(ImportRecord record, std::vector<NodeId> peers, Prng prng)
    : record_(std::move(record)), peers_(std::move(peers)) {
  if (counts(record_.copy)) {
    decree_.emplace(paxos::Config{.self = record_.copy.server,
                                  .voters = record_.copy.voters,
                                  .retry_us_max = 1'000'000,
                                  .groups = record_.copy.groups},
                    record_.decree, prng);
  }
}

void Agreement::receive(NodeId from, const paxos::FoundingMessage& message, MonoTime now) {
  if (record_.decree.chosen || objection_ || std::ranges::find(peers_, from) == peers_.end()) {
    return;
  }
  if (const auto* note = std::get_if<paxos::ImportNote>(&message.content)) {
    receive_note(from, note->bytes.view(), now);
  } else if (const auto* deliberation = std::get_if<paxos::Deliberation>(&message.content)) {
    // The bootstrap protocol uses the same message type, but with `seats` filled in. Ignore its messages.
    if (deliberation->seats.empty()) {
      deliberate(from, deliberation->message);
    }
  } else if (const auto* ask = std::get_if<paxos::Ask>(&message.content); ask != nullptr && !ask->cluster) {
    // The sender has no cluster yet. Tell it about the import, so that it does not bootstrap an empty one.
    send_note(from);
  }
}

void Agreement::receive_note(NodeId from, ByteView bytes, MonoTime now) {
  std::optional<Note> note = decode_note(bytes);
  if (!note) {
    return;
  }
  if (note->kind == Note::Kind::member) {
    members_[from] = now;
  } else if (note->kind == Note::Kind::decision) {
    if (const Blob value = encode_copy(note->copy); accepts(value)) {
      decide(value);
    }
  } else if (note->copy.server == from) {
    members_.erase(from);
    if (offers_.insert_or_assign(from, Offer{.copy = std::move(note->copy), .heard = now}).second) {
      send_note(from);
    }
  }
}

// Handles a Paxos message. The sender may take part only if its copy counts towards a majority, was imported with the
// same list of voters as ours, and does not conflict with ours.
void Agreement::deliberate(NodeId from, const paxos::Message& message) {
  const auto offer = offers_.find(from);
  if (!decree_ || offer == offers_.end() || !counts(offer->second.copy) ||
      offer->second.copy.quorums() != record_.copy.quorums() || find_conflict(record_.copy, offer->second.copy)) {
    return;
  }
  const auto* promise = std::get_if<paxos::Promise>(&message);
  if (promise != nullptr && promise->accepted && promise->accepted->ballot >= promise->ballot) {
    return;
  }
  if (const Blob* value = value_in(message); value == nullptr || accepts(*value)) {
    decree_->step(from, message);
    drain_decree();
  }
}

bool Agreement::accepts(const Blob& value) {
  const std::optional<Copy> origin = decode_copy(value.view());
  if (origin) {
    objection_ = find_objection(record_.copy, *origin);
  }
  return origin && !objection_;
}

void Agreement::decide(const Blob& value) {
  record_.decree.chosen = value;
  output_.must_persist = true;
  decree_.reset();
  for (const NodeId peer : peers_) {
    if (offers_.contains(peer)) {
      send_note(peer);
    }
  }
}

Agreement::Output Agreement::turn(MonoTime now) {
  if (decree_ && unconfirmed_) {
    decree_->persisted(*std::exchange(unconfirmed_, std::nullopt));
    drain_decree();
  }
  if (!record_.decree.chosen && !objection_) {
    if (now >= next_offer_) {
      next_offer_ = after_ms(now, offer_interval_ms);
      std::ranges::for_each(peers_, [this](NodeId peer) { send_note(peer); });
    }
    compare_offers(now);
  }
  // The caller persists this output before the next call, which can then report the write as durable.
  unconfirmed_ = std::exchange(written_, std::nullopt);
  return std::exchange(output_, {});
}

void Agreement::compare_offers(MonoTime now) {
  std::erase_if(offers_, [now](const auto& each) { return now > after_ms(each.second.heard, offer_lifetime_ms); });
  std::erase_if(members_, [now](const auto& each) { return now > after_ms(each.second, offer_lifetime_ms); });
  std::vector<Copy> copies{record_.copy};
  for (const auto& [server, offer] : offers_) {
    copies.push_back(offer.copy);
  }
  verdict_ = compare(record_.copy.voters, copies, record_.copy.groups);
  const Copy* origin = std::exchange(verdict_.origin, nullptr);
  if (!members_.empty()) {
    verdict_.kind = Verdict::Kind::refuse;
    verdict_.reason = fmt::format(
        "server {} belongs to a cluster that is not known to have started from ZooKeeper's data. If that cluster is a "
        "mistake, stop its servers and run quorate import --replace on them; to join it without the imported data, "
        "move this server's data directory aside",
        raw(members_.begin()->first));
  } else if (decree_ && origin != nullptr) {
    const auto place =
        std::ranges::count_if(offers_, [this](const auto& each) { return each.first < record_.copy.server; });
    propose_at_ = propose_at_.value_or(after_ms(now, place * stagger_ms));
    decree_->tick(now);
    if (now >= *propose_at_) {
      decree_->propose(encode_copy(*origin));
    }
    drain_decree();
  }
}

void Agreement::drain_decree() {
  if (!decree_ || !decree_->has_output()) {
    return;
  }
  paxos::Output taken;
  decree_->take_output(taken);
  if (taken.persist) {
    record_.decree = *taken.persist;
    output_.must_persist = true;
    written_ = taken.token;
  }
  for (const auto* envelopes : {&taken.send, &taken.send_after_sync}) {
    for (const paxos::Envelope& envelope : *envelopes) {
      output_.send.push_back({.to = envelope.to,
                              .message = {.sender = record_.incarnation,
                                          .content = paxos::Deliberation{.seats = {}, .message = envelope.message}}});
    }
  }
  if (const std::optional<Blob> chosen = decree_->chosen()) {
    decide(*chosen);
  }
}

void Agreement::send_note(NodeId to) {
  const std::optional<Copy> origin = record_.origin();
  const Note note{.kind = origin ? Note::Kind::decision : Note::Kind::offer, .copy = origin.value_or(record_.copy)};
  output_.send.push_back(
      {.to = to, .message = {.sender = record_.incarnation, .content = paxos::ImportNote{encode_note(note)}}});
}

}  // namespace quorate::migrate

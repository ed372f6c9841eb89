#include "simulation/sim/search/server.hpp"

#include <algorithm>
#include <bit>
#include <iterator>
#include <limits>
#include <ranges>
#include <span>
#include <utility>
#include <variant>

#include "replicated_log/formats/entry/configuration.hpp"
#include "support/base/checksum.hpp"
#include "support/base/ensure.hpp"
#include "support/base/generic/collect.hpp"

namespace quorate::sim::search {
namespace {

// These durations are far apart, so that many short ones never add up to a longer one. Heartbeats never cause an
// election timeout, and election timeouts never reach `never_us`, the limit for disk stalls and for a learner's
// catch-up.
constexpr std::int64_t beat_us = 1;
constexpr std::int64_t time_out_us = 1'000'000'000'000;
constexpr std::int64_t never_us = std::numeric_limits<std::int64_t>::max() / 4;
constexpr int half_time_outs_max = 8;

raft::Config config_of(NodeId self, const ServerSettings& settings) {
  raft::Config config;
  config.self = self;
  config.incarnation = raft::Incarnation{.high = 0, .low = 1};
  config.timing =
      raft::Timing{.heartbeat_us = beat_us, .election_us = time_out_us, .stall_us = never_us, .catch_up_us = never_us};
  config.has_pre_vote = settings.has_pre_vote;
  config.codec = formats::configuration_codec();
  return config;
}

std::vector<raft::Member> members_of(const std::vector<NodeId>& voters, const std::vector<NodeId>& observers = {}) {
  std::vector<raft::Member> members =
      vector_of(voters, [](const NodeId id) { return raft::Member{.id = id, .incarnation_low = 1}; });
  for (const NodeId id : observers) {
    const auto place = std::ranges::lower_bound(members, id, {}, &raft::Member::id);
    members.insert(place, raft::Member{.id = id, .incarnation_low = 1})->role = raft::MemberRole::learner;
  }
  return members;
}

Voters voters_of(const raft::Configuration& configuration) {
  if (!configuration.groups.empty()) {
    return {.incoming = bit_of(std::ranges::max(configuration.groups, {}, &GroupMember::weight).server)};
  }
  Voters voters;
  for (const raft::Member& member : configuration.members) {
    voters.incoming |= member.role == raft::MemberRole::voter ? bit_of(member.id) : 0U;
  }
  for (const NodeId id : configuration.outgoing) {
    voters.outgoing |= bit_of(id);
  }
  return voters;
}

std::vector<Mark> marks_of(std::span<const raft::Entry> entries) {
  std::vector<Mark> marks;
  marks.reserve(entries.size());
  std::uint64_t chain = 0;
  for (const raft::Entry& entry : entries) {
    Code code;
    code.put(entry);
    chain = checksum(code.text(), chain);
    marks.push_back(Mark{.term = entry.term, .chain = chain});
  }
  return marks;
}

// The next two functions return the sequence number of the newest append, and of the oldest append whose refusal the
// leader would still act on. raft::Progress has no getters for these, so the functions call its mutators on a copy.
std::uint64_t newest_sequence(raft::Progress peer) {
  return peer.sent(previous(peer.next_index()), 0) - 1;
}
std::uint64_t first_valid_sequence(const raft::Progress& peer) {
  const std::uint64_t newest = newest_sequence(peer);
  std::uint64_t first = newest + 1;
  while (first > 1 && raft::Progress(peer).refused(first - 1, Index{})) {
    --first;
  }
  return first;
}

}  // namespace

bool Voters::has_quorum(std::uint32_t servers) const {
  const auto has_majority = [servers](std::uint32_t set) {
    return 2 * std::popcount(set & servers) > std::popcount(set);
  };
  return has_majority(incoming) && (outgoing == 0 || has_majority(outgoing));
}

Server::Server(NodeId self, const ServerSettings& settings) : self_(self), settings_(settings), core_(start()) {
  core_.tick(clock_);
  collect();
}

raft::Core Server::start() {
  ++lives_;
  raft::Recovered recovered;
  recovered.hard_state = disk_.hard_state;
  recovered.entries = disk_.entries;
  recovered.loss = disk_.loss;
  recovered.may_lack_last = disk_.may_lack_last;
  if (raft::Configuration first{.members = members_of(settings_.founders, settings_.observers)};
      raft::find_member(first, self_) != nullptr) {
    for (const NodeId id : settings_.heavy == NodeId{} ? std::vector<NodeId>() : settings_.founders) {
      first.groups.push_back({.server = id, .weight = id == settings_.heavy ? 10U : 1U});
    }
    recovered.configuration = std::move(first);
  }
  raft::Core core(config_of(self_, settings_), std::move(recovered), Blob(),
                  Prng((std::uint64_t{raw(self_)} << 32U) + lives_));
  for (const NodeId id : settings_.has_slow_links ? settings_.founders : std::vector<NodeId>()) {
    core.set_link(id, {.is_slow = true});
  }
  return core;
}

// ---- Inputs.

void Server::pass(std::int64_t microseconds) {
  clock_ = after_us(clock_, microseconds);
  core_.tick(clock_);
  collect();
}

// Advances the clock until the server starts an election. Each step is half a timeout, because the core would take a
// larger jump for a pause of its own process.
void Server::time_out() {
  time_outs_in_doubt_ += disk_.may_lack_last ? 1U : 0U;
  const std::optional<std::uint64_t> before = view().campaign;
  for (int half = 0; half < half_time_outs_max; ++half) {
    pass(time_out_us / 2);
    if (core_.role() == raft::Role::candidate && view().campaign != before) {
      return;
    }
  }
}

void Server::lose_quorum() {
  pass(time_out_us);
}

void Server::beat() {
  pass(beat_us);
}

bool Server::propose(char command) {
  const Blob blob = Blob::copy(ByteView(&command, 1));
  const bool is_taken = core_.propose({&blob, 1}, WallTime{}).has_value();
  collect();
  return is_taken;
}

bool Server::change(const std::vector<NodeId>& voters) {
  // Force the change, to skip the check that the members are healthy. That check depends on time, which the search does
  // not model.
  const bool is_taken = core_.change_members(members_of(voters), true).has_value();
  collect();
  return is_taken;
}

void Server::read(std::uint64_t committed) {
  ++reads_;
  core_.read_index(committed, clock_);
  collect();
}

void Server::finish_write() {
  take_judged_step([this] { finish_first(); });
}

void Server::crash() {
  writes_.clear();
  courses_.clear();
  last_campaign_ = 0;
  if (settings_.disk_lies) {
    disk_.hard_state = raft::HardState{};
  }
  core_ = start();
  find(core_.term() >= disk_.hard_state.term && core_.log().last().index == Index{disk_.entries.size()},
       "I-107: a restart loses what was durable");
  core_.tick(clock_);
  collect();
}

void Server::damage(std::size_t entries, bool knows_end) {
  const raft::LogId ceiling = knows_end
                                  ? raft::LogId{.term = disk_.entries.back().term, .index = disk_.entries.back().index}
                                  : raft::LogId{.term = disk_.hard_state.term, .index = raft::unknown_index};
  raft::Loss loss = disk_.loss.value_or(raft::Loss{});
  loss.ceiling = std::max(loss.ceiling, ceiling);
  for (const raft::Entry& entry : disk_.entries) {
    if (entry.kind == raft::EntryKind::configuration) {
      loss.configuration = std::max(loss.configuration, raft::LogId{.term = entry.term, .index = entry.index});
    }
  }
  disk_.may_lack_last = settings_.trusts_timeout;
  disk_.loss = settings_.trusts_timeout ? std::nullopt : std::optional(std::move(loss));
  disk_.former.push_back(disk_.entries);
  disk_.entries.resize(disk_.entries.size() - entries);
  crash();
}

void Server::deliver(const Packet& packet) {
  const auto* follower = std::get_if<raft::Follower>(&core_.role_state());
  if (std::holds_alternative<raft::VoteRequest>(packet.message) && follower != nullptr && raw(follower->leader) != 0) {
    pass(0);
    for (std::int64_t silence = elapsed_us(core_.leader_heard(), clock_); silence < time_out_us;
         silence += time_out_us / 2) {
      pass(std::min(time_out_us / 2, time_out_us - silence));
    }
  }
  take_judged_step([&] {
    find(core_.step(packet.from, concrete(packet)).has_value(), "R-801: an honest peer's message is called malformed");
  });
}

std::vector<Packet> Server::take_sent() {
  return std::exchange(sent_, {});
}

// Prepares a stored message for delivery. depart() has renumbered the appends, so a refusal needs its sequence number
// translated back to one that the core knows.
raft::Message Server::concrete(const Packet& packet) const {
  raft::Message message = packet.message;
  auto* reply = std::get_if<raft::AppendReply>(&message);
  if (reply == nullptr || reply->is_accepted || core_.role() != raft::Role::leader || reply->term != core_.term()) {
    return message;
  }
  const Course* course = find_course(packet.from);
  const bool counts = course != nullptr && course->changes + 1 == reply->sequence;
  const auto peer = std::ranges::find(core_.peers(), packet.from, &raft::Progress::id);
  reply->sequence = counts ? newest_sequence(*peer) : 0;
  return message;
}

// ---- Output.

void Server::collect() {
  // Turn leases on only in the leader. A follower with leases on would delay its votes.
  core_.set_leases(settings_.has_leases && core_.role() == raft::Role::leader);
  for (const raft::Progress& peer : settings_.has_early_commit ? core_.peers() : std::span<const raft::Progress>()) {
    if (peer.awaited < core_.log().last().index) {
      core_.await_commit(peer.id());
    }
  }
  raft::Output output;
  while (core_.has_output()) {
    core_.take_output(output);
    obey(output);
  }
  if (const auto* candidate = std::get_if<raft::Candidate>(&core_.role_state())) {
    last_campaign_ = candidate->campaign;
  }
  if (!core_.is_in_doubt()) {
    disk_.loss.reset();
    disk_.may_lack_last = false;
  }
  if (settings_.disk_is_instant && !writes_.empty()) {
    finish_first();
    collect();
  }
}

void Server::obey(raft::Output& output) {
  ensure(output.log_reads.empty() && output.snapshot_reads.empty() && !output.snapshot_install,
         "no scope of the search compacts a log");
  follow_courses();
  std::vector<Packet> at_once;
  for (raft::Envelope& envelope : output.send) {
    depart(std::move(envelope), at_once);
  }
  release(at_once);
  if (output.token) {
    Write write{.token = *output.token,
                .term = core_.term(),
                .last = core_.log().last().index,
                .hard_state = output.hard_state,
                .append = std::move(output.append),
                .then_send = {}};
    for (raft::Envelope& envelope : output.send_after_sync) {
      depart(std::move(envelope), write.then_send);
    }
    queue(std::move(write));
  }
  Index last = core_.applied_index();
  for (const std::uint64_t committed : output.reads) {
    find(raw(last) >= committed, "I-203: a read misses an entry that was committed before it arrived");
  }
  for (const raft::Entry& entry : output.apply | std::views::join) {
    last = next(last);
    find(entry.index == last, "I-110: an index is left out or applied twice");
    apply(entry);
  }
  if (!output.apply.empty()) {
    core_.applied(output.apply.back().back().index);
  }
}

// Queues a disk write. A write that carries no data is merged into the previous one. Otherwise each duplicate of a vote
// request would lengthen the queue, and so produce yet another state.
void Server::queue(Write&& write) {
  if (!write.hard_state && write.append.empty() && !writes_.empty()) {
    Write& newest = writes_.back();
    newest.token = write.token;
    std::ranges::move(write.then_send, std::back_inserter(newest.then_send));
    return;
  }
  if (!write.append.empty()) {
    for (Write& earlier : writes_) {
      // The new write overwrites entries, which must not count as durable when an earlier write completes.
      earlier.last = std::min(earlier.last, previous(write.append.front().index));
    }
  }
  writes_.push_back(std::move(write));
}

void Server::apply(const raft::Entry& entry) {
  find(entry.index <= core_.commit_index(), "I-110: an entry is applied that is not committed");
  const std::size_t place = raw(entry.index) - 1;
  find(place < disk_.entries.size() && disk_.entries[place] == entry, "I-110: an entry is applied that is not durable");
}

void Server::finish_first() {
  const Write write = std::move(writes_.front());
  writes_.pop_front();
  put(write);
  std::vector<Packet> packets = write.then_send;
  release(packets);
  core_.persisted(write.token);
}

void Server::put(const Write& write) {
  if (write.hard_state) {
    const raft::HardState& old = disk_.hard_state;
    find(write.hard_state->term >= old.term, "R-201: a term falls");
    find(write.hard_state->term > old.term || raw(old.vote) == 0 || write.hard_state->vote == old.vote,
         "I-102: a vote is replaced by another one of the same term");
    disk_.hard_state = *write.hard_state;
  }
  if (!write.append.empty()) {
    const std::size_t kept = raw(write.append.front().index) - 1;
    find(kept <= disk_.entries.size(), "R-301: the log on disk has a gap");
    disk_.entries.resize(std::min(kept, disk_.entries.size()));
    std::ranges::copy(write.append, std::back_inserter(disk_.entries));
  }
}

void Server::follow_courses() {
  std::erase_if(courses_, [this](const Course& course) {
    return core_.role() != raft::Role::leader || course.term != core_.term();
  });
  for (const raft::Progress& peer : core_.peers()) {
    const std::uint64_t first_valid = first_valid_sequence(peer);
    const auto course = std::ranges::find(courses_, peer.id(), &Course::peer);
    if (course == courses_.end()) {
      courses_.push_back(Course{.peer = peer.id(), .term = core_.term(), .first_valid = first_valid});
    } else if (course->first_valid != first_valid) {
      course->first_valid = first_valid;
      ++course->changes;
    }
  }
}

const Server::Course* Server::find_course(NodeId peer) const {
  const auto course = std::ranges::find(courses_, peer, &Course::peer);
  return course == courses_.end() ? nullptr : &*course;
}

// Appends an outgoing message to `into`, after replacing its counters by canonical values (see server.hpp).
void Server::depart(raft::Envelope&& envelope, std::vector<Packet>& into) {
  // A leader's own rounds for reads are not part of the state, so they must have no effect.
  const bool is_of_round = std::holds_alternative<raft::ReadRequest>(envelope.message) ||
                           std::holds_alternative<raft::ReadReply>(envelope.message) ||
                           (settings_.has_slow_links && std::holds_alternative<raft::Heartbeat>(envelope.message));
  if (is_of_round || raw(envelope.to) > servers_count) {
    return;
  }
  Packet packet{.from = self_, .to = envelope.to, .message = std::move(envelope.message)};
  auto* append = std::get_if<raft::AppendRequest>(&packet.message);
  if (append != nullptr && append->sequence != 0) {
    const Course* course = find_course(packet.to);
    if (course == nullptr) {
      append->sequence = 1;  // Any number will do: this server has just stepped down, and will ignore the reply.
    } else {
      ensure(append->sequence >= course->first_valid || course->changes > 0, "an append belongs to some course");
      append->sequence = course->changes + (append->sequence >= course->first_valid ? 1 : 0);
    }
  } else if (auto* heartbeat = std::get_if<raft::Heartbeat>(&packet.message)) {
    heartbeat->round = 0;
  }
  into.push_back(std::move(packet));
}

void Server::release(std::vector<Packet>& packets) {
  for (Packet& packet : packets) {
    judge_message(packet);
    sent_.push_back(std::move(packet));
  }
}

// ---- Invariant checks within one server.

void Server::find(bool holds, const char* invariant) {
  if (!holds && !broken_) {
    broken_ = invariant;
  }
}

// Checks that an outgoing message claims nothing that is not on disk yet (I-106).
void Server::judge_message(const Packet& packet) {
  const raft::Message& message = packet.message;
  const Term newest = disk_.entries.empty() ? Term{} : disk_.entries.back().term;
  const Term durable_term = std::max(disk_.hard_state.term, newest);
  const Index durable{disk_.entries.size()};
  const auto* request = std::get_if<raft::VoteRequest>(&message);
  const auto* vote = std::get_if<raft::VoteReply>(&message);
  const bool proposes =
      (request != nullptr && request->is_pre) || (vote != nullptr && vote->is_pre && vote->is_granted);
  find(proposes || raft::term_of(message) <= durable_term, "I-106: a message leaves above the durable term");
  if (const auto* reply = std::get_if<raft::AppendReply>(&message); reply != nullptr && reply->is_accepted) {
    find(reply->match <= durable, "I-106: an acknowledgement leaves before its entries are durable");
  }
  if (vote != nullptr && !vote->is_pre && vote->is_granted) {
    const bool is_durable = disk_.hard_state.term == vote->term && disk_.hard_state.vote == packet.to;
    find(is_durable || disk_.hard_state.term > vote->term, "I-106: a vote leaves before it is durable");
  }
  if (request != nullptr && !request->is_pre) {
    const bool is_durable = disk_.hard_state.term == request->term && disk_.hard_state.vote == self_;
    find(is_durable || disk_.hard_state.term > request->term, "I-106: a candidate's own vote is not durable");
    find(request->last.index <= durable, "I-106: a candidate claims entries that it may lose");
  }
}

// Runs `input` on the core, and checks the invariants that relate the state before to the state after.
template <class Input>
void Server::take_judged_step(Input input) {
  const Term term = core_.term();
  const raft::Role role = core_.role();
  const Index commit = core_.commit_index();
  const std::vector<Mark> log = marks();
  input();
  collect();
  find(core_.term() >= term, "R-201: a term falls");
  find(core_.commit_index() >= commit, "I-105: a commit index falls");
  const std::vector<Mark> after = marks();
  const std::size_t committed = std::min<std::size_t>(raw(commit), log.size());
  const auto begins_with = [&after, &log](std::size_t count) {
    return after.size() >= count &&
           std::equal(log.begin(), log.begin() + static_cast<std::ptrdiff_t>(count), after.begin());
  };
  find(begins_with(committed), "I-105: committed entries are truncated");
  if (role == raft::Role::leader && core_.role() == raft::Role::leader && term == core_.term()) {
    find(begins_with(log.size()), "I-103: a leader changes its own log");
  }
  for (const raft::Progress& peer : core_.peers()) {
    find(peer.next_index() > peer.match(), "I-111: what is sent next is acknowledged already");
  }
}

std::vector<Mark> Server::marks() const {
  return marks_of(core_.log().range(Index{1}, core_.log().last().index));
}

View Server::view() const {
  View view{.id = self_,
            .role = core_.role(),
            .term = core_.term(),
            .disk_term = disk_.hard_state.term,
            .commit = core_.commit_index(),
            .applied = core_.applied_index(),
            .durable = core_.durable_index(),
            .term_start = {},
            .read_point = core_.config().has_leases && core_.read_point() ? core_.commit_index() : core_.read_point(),
            .is_in_doubt = core_.is_in_doubt(),
            .log = marks(),
            .disk = marks_of(disk_.entries),
            .former = {},
            .configurations = {},
            .voters = voters_of(core_.configuration()),
            .refusals = 0,
            .matches = {},
            .campaign = {},
            .doubt_point = core_.reads().doubt_point(),
            .reads = reads_};
  for (Index index{1}; index <= core_.log().last().index; index = next(index)) {
    if (core_.log().at(index).kind == raft::EntryKind::configuration) {
      view.configurations.emplace_back(index, voters_of(core_.configuration_at(index).configuration));
    }
  }
  std::ranges::transform(disk_.former, std::back_inserter(view.former),
                         [](const auto& entries) { return marks_of(entries); });
  for (const raft::Progress& peer : core_.peers()) {
    view.matches.emplace_back(peer.id(), peer.match());
  }
  if (const auto* candidate = std::get_if<raft::Candidate>(&core_.role_state())) {
    view.campaign = candidate->campaign;
  }
  for (const Course& course : courses_) {
    view.refusals = std::max(view.refusals, course.changes);
  }
  if (const auto* leader = std::get_if<raft::Leader>(&core_.role_state())) {
    view.term_start = leader->term_start;
  }
  if (const auto* follower = std::get_if<raft::Follower>(&core_.role_state())) {
    view.leader_flushed = follower->leader_flushed;
    for (const raft::FlushExchange& exchange : follower->exchanges) {
      view.voters_flushed = std::max(view.voters_flushed, exchange.flushed);
    }
  }
  return view;
}

}  // namespace quorate::sim::search

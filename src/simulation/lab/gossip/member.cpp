#include "simulation/lab/gossip/member.hpp"

#include <algorithm>
#include <array>

namespace quorate::lab::gossip {
namespace {

constexpr unsigned slowness_max = 3;
// log(confirmations + 1) / log(4), in thousandths: how far confirmations move a suspicion's timeout to its minimum.
constexpr std::array<unsigned, 4> confirmed_share = {0, 500, 792, 1000};

}  // namespace

void Probe::describe(Fields& fields) const {
  fields.add_servers("origin", origin).add_servers("target", target);
  std::vector<std::string> updates;
  std::vector<std::string> shown;
  for (const Update& update : news.updates) {
    updates.push_back(fmt::format("{}:{}", update.subject, text_of(update.record)));
    shown.push_back(fmt::format("{}:{}", server_name(update.subject), text_of(update.record)));
  }
  fields.add("updates", updates).show_as(join(shown, 0, ","));
  if (news.value) {
    fields.add("value", news.value->text);
  }
}

std::size_t Probe::bytes() const {
  return 34 + 17 * news.updates.size() + (news.value ? 12 + news.value->text.size() : 0);
}

Member::Member(World& world, Id id, const Options& options, Monitor& monitor, Value& stored, bool knows_everybody)
    : TypedNode(world, id),
      options_(options),
      limits_(options.members),
      monitor_(monitor),
      stored_(stored),
      has_joined_(knows_everybody),
      view_(options.members + 1),
      value_(stored) {
  for (Id other = 1; other <= (knows_everybody ? options.members : 2); ++other) {
    view_[other].status = Status::alive;
    if (other != id) {
      probe_order_.push_back(other);
    }
  }
  probe_next_ = probe_order_.size();
}

void Member::start() {
  // The incarnation starts from the clock, so that it usually exceeds those from before a restart (L-403).
  const auto base = static_cast<std::uint64_t>(std::max<Time>(now(), 0) / options_.period);
  const Record self{std::min(base, Limits::incarnation_jump_max / 2), Status::alive};
  if (self != view_[id()]) {
    record({id(), self});
  }
  set_timer("period", random().between(1, options_.period));
  if (!has_joined_) {
    exchange_state();
  } else if (options_.has_anti_entropy) {
    set_timer("anti-entropy", random().between(1, options_.period * limits_.anti_entropy_periods()));
  }
}

void Member::on_timer(std::string_view name, std::uint64_t key) {
  if (name == "period") {
    begin_period();
  } else if (name == "ack") {
    probe_indirectly();
  } else if (name == "suspicion") {
    age_suspicion(static_cast<Id>(key));
  } else {
    exchange_state();
  }
}

void Member::on_message(Id from, const Message& message) {
  std::visit([this, from](const auto& one) { this->on(from, one); }, message);
}

// Picks up to `count` different members at random.
template <class Predicate>
std::vector<Id> Member::pick(std::size_t count, Predicate is_wanted) {
  std::vector<Id> found;
  std::ranges::copy_if(probe_order_, std::back_inserter(found), is_wanted);
  count = std::min(count, found.size());
  for (std::size_t i = 0; i < count; ++i) {
    std::swap(found[i], found[i + random().below(found.size() - i)]);
  }
  found.resize(count);
  return found;
}

// Failure detection (SWIM section 3.1, L-401).

void Member::begin_period() {
  if (unanswered_ != 0) {
    slowness_ = std::min(slowness_ + 1, slowness_max);
    suspect(unanswered_);
  }
  const Time period = options_.period * (slowness_ + 1);
  set_timer("period", period);
  unanswered_ = next_target();
  if (unanswered_ != 0) {
    monitor_.probed(id(), unanswered_);
    send(unanswered_, Ping{{id(), unanswered_, ++probe_number_, news_for(unanswered_)}});
    set_timer("ack", period / 3);
  }
}

// Round-robin over a list that is shuffled for each pass: a member is probed again within 2n - 1 periods (section 4.3).
Id Member::next_target() {
  if (options_.variant == "random-target") {
    const std::vector<Id> one = pick(1, [this](Id other) { return view_[other].is_probed(); });
    return one.empty() ? 0 : one.front();
  }
  for (std::size_t tried = 0; tried < 2 * probe_order_.size(); ++tried) {
    if (probe_next_ == probe_order_.size()) {
      probe_order_ = pick(probe_order_.size(), [](Id) { return true; });
      probe_next_ = 0;
    }
    if (const Id other = probe_order_[probe_next_++]; view_[other].is_probed()) {
      return other;
    }
  }
  return 0;
}

void Member::probe_indirectly() {
  const auto can_relay = [this](Id other) { return other != unanswered_ && view_[other].status == Status::alive; };
  for (const Id relay : pick(options_.relays, can_relay)) {
    send(relay, PingReq{{id(), unanswered_, probe_number_, news_for(relay)}});
  }
}

void Member::on(Id from, const Ping& ping) {
  take(from, ping.news);
  send(from, Ack{{ping.origin, id(), ping.number, news_for(from)}});
}

void Member::on(Id from, const PingReq& request) {
  take(from, request.news);
  send(request.target, Ping{{from, request.target, request.number, news_for(request.target)}});
}

void Member::on(Id from, const Ack& ack) {
  take(from, ack.news);
  if (ack.origin != id()) {
    send(ack.origin, Ack{{ack.origin, ack.target, ack.number, news_for(ack.origin)}});
  } else if (ack.number == probe_number_ && ack.target == unanswered_) {
    if (from != ack.target) {
      say("{} gets no ack from {}, but reaches it through {}.", name(), server_name(ack.target), server_name(from));
      world().count("indirect_acks", 1);
    }
    unanswered_ = 0;
    cancel_timer("ack");
    slowness_ -= slowness_ > 0 ? 1 : 0;
  }
}

// Suspicion and refutation (SWIM section 4.2, L-403, L-404).

void Member::suspect(Id target) {
  if (!view_[target].is_probed()) {
    return;
  }
  if (view_[target].status == Status::alive) {
    say_detail("{} suspects {}: its probe got no ack.", name(), server_name(target));
    world().count("suspicions", 1);
  }
  Record accusation{view_[target].incarnation, Status::suspect};
  if (options_.variant == "no-suspicion") {
    accusation.status = Status::dead;
  } else if (options_.variant == "others-raise-incarnation") {
    ++accusation.incarnation;
  }
  hear({target, accusation, id()});
}

void Member::age_suspicion(Id subject) {
  Suspicion& suspicion = suspicions_[subject];
  const std::size_t confirmations = std::clamp<std::size_t>(suspicion.accusers.size(), 1, confirmed_share.size()) - 1;
  const unsigned range = limits_.suspicion_periods_max() - limits_.suspicion_periods_min();
  if (++suspicion.periods < limits_.suspicion_periods_max() - range * confirmed_share[confirmations] / 1000) {
    set_timer("suspicion", options_.period, subject);
    return;
  }
  say("{} declares {} dead after {} periods of suspicion.", name(), server_name(subject), suspicion.periods);
  world().count("deaths", 1);
  record({subject, {view_[subject].incarnation, Status::dead}});
}

void Member::refute(const Record& accusation) {
  if (view_[id()].status == Status::left || accusation <= view_[id()]) {
    return;
  }
  say("{} hears that it is {} and refutes with alive({}).", name(), text_of(accusation), accusation.incarnation + 1);
  world().count("refutations", 1);
  slowness_ = std::min(slowness_ + 1, slowness_max);
  record({id(), {accusation.incarnation + 1, Status::alive}});
}

void Member::leave() {
  say("{} announces that it leaves.", name());
  record({id(), {view_[id()].incarnation, Status::left}});
}

// Merging (L-402).

void Member::hear(const Update& update) {
  const Record known = view_[update.subject];
  if (update.record.status == Status::unknown) {
    return;
  }
  if (update.record.incarnation > known.incarnation + Limits::incarnation_jump_max) {
    // If an incarnation near the counter's maximum were accepted, the subject could not exceed it to refute (K-129).
    say("{} ignores {} about {}: the incarnation is implausible.", name(), text_of(update.record),
        server_name(update.subject));
    return;
  }
  if (update.subject == id() && options_.variant == "believe-accusations") {
    if (update.record > known) {
      record(update);
    }
    return;
  }
  if (update.subject == id()) {
    refute(update.record);
    return;
  }
  monitor_.heard(id(), update);
  if (known.status == Status::unknown && update.record.status != Status::alive &&
      options_.variant == "drop-unknown-accusations") {
    return;
  }
  const bool is_confirmation = update.record == known && known.status == Status::suspect && update.accuser != 0 &&
                               suspicions_[update.subject].accusers.size() < confirmed_share.size() &&
                               !suspicions_[update.subject].accusers.contains(update.accuser);
  const bool wins_tie = update.record.incarnation == known.incarnation && update.record != known &&
                        options_.variant == "equal-incarnations";
  if (update.record > known || is_confirmation || wins_tie) {
    record(update);
  }
}

// Changes the view, and starts to spread the change.
void Member::record(const Update& update) {
  const Id subject = update.subject;
  const Record before = std::exchange(view_[subject], update.record);
  monitor_.recorded(id(), subject, before, update.record);
  rumours_[subject] = Rumour{update};
  if (before.status == Status::unknown && subject != id()) {
    const std::size_t place = random().below(probe_order_.size() + 1);
    probe_order_.insert(probe_order_.begin() + static_cast<std::ptrdiff_t>(place), subject);
    probe_next_ += place < probe_next_ ? 1 : 0;
  }
  if (before != update.record && suspicions_.erase(subject) > 0) {
    cancel_timer("suspicion", subject);
  }
  if (update.record.status == Status::suspect) {
    if (before != update.record) {
      set_timer("suspicion", options_.period, subject);
    }
    std::set<Id>& accusers = suspicions_[subject].accusers;
    if (update.accuser != 0) {
      accusers.insert(update.accuser);
    }
  }
}

void Member::adopt(const Value& value) {
  if (value > value_) {
    value_ = value;
    value_sends_left_ = options_.lambda * limits_.scale;
    monitor_.adopted(id(), value);
  }
}

// Dissemination (SWIM section 4.1, L-405): each message carries the updates that were sent least often.

News Member::news_for(Id to) {
  News news{view_[id()], view_[to], {}, {}};
  std::vector<std::pair<unsigned, Id>> by_sends;
  by_sends.reserve(rumours_.size());
  for (const auto& [subject, rumour] : rumours_) {
    by_sends.emplace_back(rumour.sends, subject);
  }
  std::ranges::sort(by_sends);
  by_sends.resize(std::min(by_sends.size(), Limits::updates_per_packet));
  for (const auto& [sends, subject] : by_sends) {
    Rumour& rumour = rumours_[subject];
    news.updates.push_back(rumour.update);
    if (++rumour.sends >= options_.lambda * limits_.scale && options_.variant != "unlimited-retransmission") {
      rumours_.erase(subject);
    }
  }
  if (value_sends_left_ > 0) {
    --value_sends_left_;
    news.value = value_;
  }
  monitor_.sent(id(), news);
  return news;
}

void Member::take(Id from, const News& news) {
  hear({from, news.sender});
  hear({id(), news.receiver});
  for (const Update& update : news.updates) {
    hear(update);
  }
  if (news.value) {
    adopt(*news.value);
  }
}

// Anti-entropy (L-406): whole states are compared now and then, which repairs what rumours missed.

void Member::exchange_state() {
  if (has_joined_ && !options_.has_anti_entropy) {
    return;
  }
  // Also contact one dead member. Dead members are not probed, so only this reunites the sides of a healed partition.
  for (const bool is_dead : {false, true}) {
    const auto is_wanted = [&](Id other) {
      return is_dead ? view_[other].status == Status::dead : view_[other].is_probed();
    };
    for (const Id partner : pick(is_dead && options_.variant == "forget-the-dead" ? 0 : 1, is_wanted)) {
      send(partner, PushPull{false, view_, value_});
    }
  }
  set_timer("anti-entropy", options_.period * (has_joined_ ? limits_.anti_entropy_periods() : 2));
}

void Member::on(Id from, const PushPull& state) {
  for (Id subject = 1; subject <= options_.members; ++subject) {
    Record theirs = state.view[subject];
    if (theirs.status == Status::dead && subject != id()) {
      // The sender may only have been partitioned from the subject, so give the subject time to refute.
      theirs.status = Status::suspect;
    }
    if (theirs != view_[subject]) {
      hear({subject, theirs});
    }
  }
  adopt(state.value);
  if (state.is_reply) {
    has_joined_ = true;
  } else {
    send(from, PushPull{true, view_, value_});
  }
}

// Client requests. Every member answers on its own, without contacting another.

void Member::on_request(const Request& request) {
  if (request.is_read) {
    say("{} reads {}.", name(), value_.written == 0 ? "nothing" : value_.text);
    reply(request.id, true, value_.text);
    return;
  }
  persist([this, request] {
    stored_ = Value{std::max(now(), value_.written + 1), id(), request.value};
    say("{} accepts the write of {} and starts a rumour.", name(), request.value);
    monitor_.acknowledged(stored_);
    adopt(stored_);
    reply(request.id, true);
  });
}

void Member::describe(NodeState& state) const {
  state.role = view_[id()].status == Status::left ? "left" : "member";
  const auto having = [this](Status status) {
    std::vector<unsigned> ids;
    for (Id other = 1; other <= options_.members; ++other) {
      if (view_[other].status == status) {
        ids.push_back(other);
      }
    }
    return ids;
  };
  state.fields.add("value", value_.written == 0 ? "none" : value_.text)
      .add("incarnation", view_[id()].incarnation)
      .add("alive", having(Status::alive).size())
      .add_servers("suspect", having(Status::suspect))
      .add_servers("dead", having(Status::dead))
      .add_servers("left", having(Status::left));
}

}  // namespace quorate::lab::gossip

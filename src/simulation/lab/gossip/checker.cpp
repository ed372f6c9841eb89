#include "simulation/lab/gossip/checker.hpp"

#include <algorithm>
#include <bit>
#include <tuple>

namespace quorate::lab::gossip {
namespace {

// The override rules of SWIM's section 4.2, with the incarnation first (L-402). The checker does not use the comparison
// operators of Record and Value: the members merge by those, so a mistake in them would go unnoticed.
bool is_newer(const Record& record, const Record& than) {
  if (record.incarnation != than.incarnation) {
    return record.incarnation > than.incarnation;
  }
  switch (than.status) {
    case Status::unknown:
      return record.status != Status::unknown;
    case Status::alive:
      return record.status != Status::unknown && record.status != Status::alive;
    case Status::suspect:
      return record.status == Status::dead || record.status == Status::left;
    case Status::dead:
      return record.status == Status::left;
    case Status::left:
      break;
  }
  return false;
}

// The later timestamp wins, then the higher writer id. The text decides last, because a writer whose clock went back
// can repeat a timestamp.
bool is_newer(const Value& value, const Value& than) {
  return std::tie(value.written, value.writer, value.text) > std::tie(than.written, than.writer, than.text);
}

}  // namespace

Checker::Checker(World& world, const Options& options)
    : world_(world),
      options_(options),
      limits_(options.members),
      lives_(options.members + 1),
      announced_(options.members + 1) {}

void Checker::booted(Id member, const Value& value) {
  informed_ -= lives_[member].is_informed ? 1U : 0U;
  lives_[member] = Life{std::vector<Seen>(options_.members + 1), 0, newest_.written != 0 && value == newest_};
  informed_ += lives_[member].is_informed ? 1U : 0U;
}

void Checker::heard(Id member, const Update& update) {
  Record& newest = lives_[member].seen[update.subject].newest;
  newest = is_newer(update.record, newest) ? update.record : newest;
}

void Checker::recorded(Id member, Id subject, const Record& before, const Record& after) {
  Seen& seen = lives_[member].seen[subject];
  const auto violate = [&](std::string_view invariant, const std::string& why) {
    world_.violate(invariant, fmt::format("{} records {} as {}, {}", server_name(member), server_name(subject),
                                          text_of(after), why));
  };
  if (is_newer(seen.newest, after)) {
    violate("newest-record-wins", "although it knew of " + text_of(seen.newest));
  }
  if (member == subject) {
    announced_[subject] = std::max(announced_[subject], after.incarnation);
    if (after.status == Status::suspect || after.status == Status::dead) {
      violate("no-self-accusation", "which is itself");
    }
  } else if (after.incarnation > announced_[subject]) {
    violate("own-incarnation", "an incarnation that the subject never announced");
  }
  if (after.status == Status::suspect) {
    first_suspected_.try_emplace({subject, after.incarnation}, world_.now());
  } else if (after.status == Status::dead) {
    const auto since = first_suspected_.find({subject, after.incarnation});
    if (since == first_suspected_.end() ||
        world_.now() - since->second < options_.period * limits_.suspicion_periods_min()) {
      violate("suspicion-first", "before a full suspicion timeout");
    }
  }
  seen.newest = is_newer(after, seen.newest) ? after : seen.newest;
  seen.sends = 0;
  if (!before.is_probed()) {
    seen.probed_at = lives_[member].probes;
  }
}

void Checker::probed(Id member, Id target) {
  Life& life = lives_[member];
  ++life.probes;
  const unsigned gap = life.probes - std::exchange(life.seen[target].probed_at, life.probes);
  if (gap > 2 * options_.members - 1) {
    world_.violate("bounded-detection",
                   fmt::format("{} did not probe {} for {} periods", server_name(member), server_name(target), gap));
  }
}

void Checker::sent(Id member, const News& news) {
  if (news.updates.size() > Limits::updates_per_packet) {
    world_.violate("bounded-gossip",
                   fmt::format("{} sends {} updates in one message", server_name(member), news.updates.size()));
  }
  for (const Update& update : news.updates) {
    if (const unsigned sends = ++lives_[member].seen[update.subject].sends; sends > options_.lambda * limits_.scale) {
      world_.violate("bounded-gossip", fmt::format("{} has sent {} about {} {} times", server_name(member),
                                                   text_of(update.record), server_name(update.subject), sends));
    }
  }
}

void Checker::acknowledged(const Value& value) {
  if (is_newer(value, newest_)) {
    newest_ = value;
    newest_at_ = world_.now();
    informed_ = 0;
    window_.reset();
    for (Life& life : lives_) {
      life.is_informed = false;
    }
  }
}

void Checker::adopted(Id member, const Value& value) {
  if (value != newest_ || std::exchange(lives_[member].is_informed, true)) {
    return;
  }
  ++informed_;
  if (window_) {
    return;
  }
  const Time elapsed = world_.now() - newest_at_;
  if (informed_ == options_.members) {
    window_ = elapsed;
  }
  if (window_ || (informed_ >= 4 && std::has_single_bit(informed_))) {
    world_.say("{} of {} members know {} after {:.1f} periods.", informed_, options_.members, value.text,
               static_cast<double>(elapsed) / static_cast<double>(options_.period));
  }
}

std::optional<std::string> Checker::find_divergence() const {
  std::vector<Record> truth(options_.members + 1);  // Members that are down or have left stay `unknown`.
  for (Id id = 1; id <= options_.members; ++id) {
    if (world_.is_up(id) && member_of(id).view()[id].status == Status::alive) {
      truth[id] = member_of(id).view()[id];
    }
  }
  for (Id id = 1; id <= options_.members; ++id) {
    if (!truth[id].is_probed()) {
      continue;
    }
    const Member& member = member_of(id);
    if (is_newer(newest_, member.value())) {
      return fmt::format("{} does not have the newest value, {}", server_name(id), newest_.text);
    }
    for (Id subject = 1; subject <= options_.members; ++subject) {
      const Record& held = member.view()[subject];
      if (truth[subject].is_probed() ? held != truth[subject] : held.is_probed()) {
        return fmt::format("{} holds {} as {}, but it is {}", server_name(id), server_name(subject), text_of(held),
                           truth[subject].is_probed() ? text_of(truth[subject]) : "gone");
      }
    }
  }
  return std::nullopt;
}

void Checker::describe(Fields& fields) const {
  fields.add("converged", !find_divergence().has_value());
  if (newest_.written != 0) {
    fields.add("informed", informed_);
  }
  if (window_) {
    fields.add("rounds", (*window_ + options_.period - 1) / options_.period).add("window_us", *window_);
  }
}

}  // namespace quorate::lab::gossip

#include "simulation/lab/framework/network.hpp"

#include <algorithm>
#include <utility>

namespace quorate::lab {
namespace {

constexpr std::int64_t delay_factor_max = 30;

bool any_matches(const std::vector<Route>& routes, const Packet& packet) {
  return std::ranges::any_of(routes, [&packet](const Route& route) { return route.matches(packet); });
}

}  // namespace

Network::Network(sim::Scheduler& scheduler, Recorder& recorder, Prng random, Words names, bool is_fifo, Arrival arrival)
    : scheduler_(scheduler),
      recorder_(recorder),
      random_(random),
      names_(std::move(names)),
      nodes_(static_cast<Id>(names_.size())),
      is_fifo_(is_fifo),
      arrival_(std::move(arrival)),
      links_(std::size_t{nodes_} * nodes_) {}

bool Network::happens(std::int64_t ppm) {
  return ppm > 0 && random_.chance(static_cast<std::uint64_t>(ppm), 1'000'000);
}

bool Network::is_blocked(const Packet& packet) const {
  return is_cut(packet.from, packet.to) || any_matches(typed_cuts_, packet);
}

void Network::send(Id from, Id to, std::shared_ptr<const Payload> payload) {
  Counters& counters = recorder_.counters();
  ++counters.messages;
  ++counters.by_type[payload->type()];
  counters.bytes += payload->bytes();
  const std::uint64_t id = launch(Packet{.from = from, .to = to, .payload = std::move(payload)}, 0);
  const Packet& packet = in_flight_.rbegin()->second;
  if (is_blocked(packet)) {
    note_stopped(packet);
    drop(id, "cut");
  } else if (happens(rates_.loss)) {
    note_fault("loss", "drop", packet, 0);
    drop(id, "loss");
  } else if (happens(rates_.duplication)) {
    note_fault("duplicate", "repeat", packet, packet.due - packet.sent - 1);
    duplicate(id);
  }
}

void Network::note_fault(std::string_view source, std::string_view verb, const Packet& packet, Time delay) const {
  if (recorder_.wants_commands()) {
    const std::string command = fmt::format("{} {} {} {}", verb, packet.from, packet.to, packet.payload->type());
    recorder_.note_command(source, split_words(command), delay);
  }
}

std::uint64_t Network::duplicate(std::uint64_t id) {
  return launch(in_flight_.at(id), id);
}

std::uint64_t Network::launch(Packet packet, std::uint64_t original) {
  packet.id = ++last_id_;
  packet.sent = raw(scheduler_.now());
  packet.is_held = any_matches(holds_, packet);
  if (packet.is_held) {
    note_stopped(packet);
  }
  Packet& stored = in_flight_.emplace_hint(in_flight_.end(), last_id_, std::move(packet))->second;
  schedule(stored);
  if (recorder_.is_tracing()) {
    Fields fields;
    fields.add("due", stored.due).add("bytes", stored.payload->bytes());
    if (original != 0) {
      fields.add("copy_of", original);
    }
    record(stored, "send", std::move(fields));
  }
  return last_id_;
}

void Network::schedule(Packet& packet) {
  Link& used = link(packet.from, packet.to);
  Time latency = random_.between(used.latency.low, used.latency.high);
  if (happens(rates_.delay)) {
    latency = random_.between(latency, latency * delay_factor_max);
    note_fault("delay", "hold", packet, 0);
    recorder_.note_command("delay", {"release"}, latency - used.latency.low);
  }
  packet.due = std::max(raw(scheduler_.now()) + latency, is_fifo_ ? used.last_due : 0);
  used.last_due = packet.due;
  scheduler_.at(MonoTime{packet.due}, [this, id = packet.id] {
    const auto found = in_flight_.find(id);
    // Releasing a held message schedules it again, so an event for its old due time is ignored.
    if (found != in_flight_.end() && !found->second.is_held && found->second.due == raw(scheduler_.now())) {
      arrival_(id, found->second.to);
    }
  });
}

std::optional<Packet> Network::take(std::uint64_t id) {
  const auto found = in_flight_.find(id);
  if (found == in_flight_.end()) {
    return std::nullopt;
  }
  if (is_blocked(found->second)) {
    note_stopped(found->second);
    drop(id, "cut");
    return std::nullopt;
  }
  Packet packet = std::move(found->second);
  in_flight_.erase(found);
  record(packet, "receive", {});
  return packet;
}

void Network::drop(std::uint64_t id, std::string_view reason) {
  const auto found = in_flight_.find(id);
  if (found == in_flight_.end()) {
    return;
  }
  ++recorder_.counters().lost;
  if (recorder_.is_narrating()) {
    record(found->second, "lost", Fields().add("reason", reason));
  }
  in_flight_.erase(found);
}

void Network::record(const Packet& packet, std::string_view event, Fields fields) {
  if (!recorder_.is_tracing() && !recorder_.wants_messages()) {
    return;
  }
  Fields content;
  packet.payload->describe(content);
  const std::string_view type = packet.payload->type();
  const std::string words = fmt::format("{}{}{}", type, content.all().empty() ? "" : " ", content.text());
  const bool is_receive = event == "receive";
  if (event == "send") {
    fields.add("fields", content);
  }
  Fields line;
  line.add(is_receive ? "from" : "to", is_receive ? packet.from : packet.to).add("message", words);
  line.add("id", packet.id).add("type", type).append(fields);
  recorder_.trace(is_receive ? packet.to : packet.from, event, line);
  if (recorder_.wants_messages() && event != "send") {
    recorder_.tell(
        StoryLine::Kind::event, 0,
        fmt::format("  {} {} {}: {}", names_[packet.from - 1], is_receive ? "->" : "-x", names_[packet.to - 1], words));
  }
}

bool Network::set_cut(const Route& route, bool is_cut) {
  bool has_changed = false;
  for (Id from = 1; from <= nodes_; ++from) {
    for (Id to = 1; to <= nodes_; ++to) {
      if (from != to && route.joins(from, to) && std::exchange(link(from, to).is_cut, is_cut) != is_cut) {
        has_changed = true;
        if (recorder_.is_tracing()) {
          recorder_.trace(from, is_cut ? "cut" : "mend", Fields().add("to", to));
        }
      }
    }
  }
  return has_changed;
}

void Network::await_match(const Route& route) {
  recorder_.note_unmatched(
      "it ended before it had stopped a message. If its nodes and type are right, let time pass while it is in force, "
      "for example with `run 500ms`");
  unmatched_.emplace(recorder_.step(), route);
}

void Network::note_stopped(const Packet& packet) {
  std::erase_if(unmatched_, [&](const auto& rule) {
    const auto& [step, route] = rule;
    if (route.matches(packet)) {
      recorder_.note_matched(step);
    }
    return !recorder_.unmatched().contains(step);
  });
}

void Network::cut(const Route& route) {
  await_match(route);
  if (route.type.empty()) {
    set_cut(route, true);
  } else {
    typed_cuts_.push_back(route);
  }
}

bool Network::heal(const Route& route) {
  const bool was_cut = set_cut(route, false);
  // A cut for one message type is stored as one rule. Repairing any of its links removes the whole rule.
  const std::size_t rules = std::erase_if(typed_cuts_, [this, &route](const Route& rule) {
    for (Id from = 1; from <= nodes_; ++from) {
      for (Id to = 1; to <= nodes_; ++to) {
        if (rule.joins(from, to) && route.joins(from, to)) {
          return true;
        }
      }
    }
    return false;
  });
  if (!was_cut && rules == 0) {
    recorder_.note_unmatched("no such link was cut");
    return false;
  }
  return true;
}

bool Network::has_broken_links() const {
  return std::ranges::any_of(links_, &Link::is_cut) || !typed_cuts_.empty() || !holds_.empty();
}

void Network::hold(const Route& route) {
  await_match(route);
  holds_.push_back(route);
  for (auto& [id, packet] : in_flight_) {
    if (route.matches(packet)) {
      packet.is_held = true;
      note_stopped(packet);
    }
  }
}

void Network::release() {
  if (holds_.empty()) {
    recorder_.note_unmatched("no `hold` was in force");
  }
  holds_.clear();
  for (auto& [id, packet] : in_flight_) {
    if (std::exchange(packet.is_held, false)) {
      schedule(packet);
    }
  }
}

void Network::set_latency(const Route& route, TimeRange latency) {
  for (Id from = 1; from <= nodes_; ++from) {
    for (Id to = 1; to <= nodes_; ++to) {
      if (route.joins(from, to)) {
        link(from, to).latency = latency;
      }
    }
  }
}

}  // namespace quorate::lab

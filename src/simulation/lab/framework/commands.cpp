#include "simulation/lab/framework/commands.hpp"

#include <algorithm>
#include <array>
#include <fmt/ranges.h>
#include <iterator>
#include <tuple>
#include <utility>

#include "simulation/lab/framework/picture.hpp"
#include "simulation/lab/framework/unchecked.hpp"

namespace quorate::lab {
namespace {

constexpr std::size_t value_bytes_max = 256;
constexpr Time workload_interval_min = 100;

Result<TimeRange> parse_range(std::string_view word) {
  const std::size_t dots = word.find("..");
  const auto low = parse_duration(word.substr(0, dots));
  const auto high = dots == std::string_view::npos ? low : parse_duration(word.substr(dots + 2));
  if (!low || !high) {
    return std::unexpected(low ? high.error() : low.error());
  }
  if (*low == 0 || *low > *high) {
    return invalid(fmt::format("'{}' is not a latency above 0, such as 5ms or 5ms..8ms", word));
  }
  return TimeRange{.low = *low, .high = *high};
}

std::vector<bool> as_set(const std::vector<Id>& ids, Id size) {
  std::vector<bool> set(size + 1);
  for (const Id id : ids) {
    set[id] = true;
  }
  return set;
}

std::string messages_of(const std::string& type) {
  return type.empty() ? "messages" : type + " messages";
}

}  // namespace

Result<void> check_usage(const Command& command, const Words& words) {
  const Words usage = split_words(command.arguments);
  const auto optional = std::ranges::find_if(usage, [](const std::string& word) { return word.starts_with('['); });
  const auto needed = std::count_if(usage.begin(), optional, [](const std::string& word) { return word != "..."; });
  const bool is_open = command.arguments.contains("...");
  if (std::ssize(words) - 1 < needed || (!is_open && words.size() - 1 > usage.size())) {
    return invalid(fmt::format("usage: {}{}{}", command.name, usage.empty() ? "" : " ", command.arguments));
  }
  return {};
}

Result<std::vector<Id>> parse_nodes(const World& world, std::string_view word) {
  std::vector<Id> ids;
  for (const std::string& part : split_at(word, ',')) {
    Result<Id> low = part == "all" ? Result<Id>(1) : world.parse_node(part);
    Result<Id> high = part == "all" ? Result<Id>(world.size()) : low;
    if (const std::size_t dash = part.find('-'); !low && dash != std::string::npos && dash > 0) {
      low = world.parse_node(part.substr(0, dash));
      high = world.parse_node(part.substr(dash + 1));
    }
    if (!low || !high) {
      return std::unexpected(low ? high.error() : low.error());
    }
    if (*low > *high) {
      return invalid(fmt::format("the range of nodes '{}' is empty", part));
    }
    for (Id id = *low; id <= *high; ++id) {
      ids.push_back(id);
    }
  }
  std::ranges::sort(ids);
  ids.erase(std::unique(ids.begin(), ids.end()), ids.end());
  return ids;
}

Commands::Commands(Simulation& simulation)
    : simulation_(simulation), nemesis_(simulation), workload_random_(simulation.setup().seed ^ 0x5bd1e995U) {}

const Commands::Entry* Commands::find(std::string_view name) {
  static constexpr auto entries = std::to_array<Entry>({
      {"at", "TIME COMMAND ...", &Commands::at},
      {"say", "TEXT ...", &Commands::say},
      {"show", "", &Commands::show},
      {"write", "NODE VALUE", &Commands::request},
      {"read", "NODE", &Commands::request},
      {"workload", "INTERVAL|off", &Commands::workload},
      {"crash", "NODES [DURATION]", &Commands::change_status},
      {"start", "NODES", &Commands::change_status},
      {"restart", "NODES", &Commands::change_status},
      {"pause", "NODES [DURATION]", &Commands::change_status},
      {"resume", "NODES", &Commands::change_status},
      {"clock", "NODES +DURATION|-DURATION", &Commands::clock},
      {"partition", "NODES/NODES", &Commands::partition},
      {"cut", "NODES [>] NODES [TYPE]", &Commands::cut},
      {"heal", "[NODES NODES]", &Commands::heal},
      {"hold", "FROM TO [TYPE]", &Commands::hold},
      {"release", "", &Commands::release},
      {"loss", "PROBABILITY", &Commands::rate},
      {"duplicate", "PROBABILITY", &Commands::rate},
      {"delay", "PROBABILITY", &Commands::rate},
      {"latency", "LOW..HIGH [NODES NODES]", &Commands::latency},
      {"disk-latency", "LOW..HIGH [NODES]", &Commands::disk_latency},
      {"deliver", "[FROM TO [TYPE]]", &Commands::steer},
      {"drop", "[FROM TO [TYPE]]", &Commands::steer},
      {"repeat", "[FROM TO [TYPE]]", &Commands::steer},
      {"sync", "[NODES]", &Commands::sync},
      {"timeout", "NODE [TIMER]", &Commands::timeout},
      {"timers", "on|off", &Commands::timers},
      {"faults", "random|off", &Commands::faults},
      {"recover", "", &Commands::recover},
      {"check-liveness", "", &Commands::check_liveness},
  });
  for (const Entry& entry : entries) {
    if (entry.name == name) {
      return &entry;
    }
  }
  return nullptr;
}

Result<void> Commands::check(const Protocol& protocol, const Words& words) {
  if (words.empty()) {
    return invalid("the command is empty");
  }
  const auto own = std::ranges::find(protocol.commands, words[0], &Command::name);
  if (own != protocol.commands.end()) {
    return check_usage(*own, words);
  }
  const Entry* entry = find(words[0]);
  if (entry == nullptr) {
    return invalid(fmt::format("there is no command '{}' here; see docs/lab/README.md and `quorate lab explain {}`",
                               words[0], protocol.name));
  }
  auto usage = check_usage(Command{words[0], std::string(entry->arguments), {}}, words);
  if (usage && words[0] == "at") {
    return words[2] == "at" ? invalid("`at` cannot schedule another `at`")
                            : check(protocol, Words(words.begin() + 2, words.end()));
  }
  return usage;
}

Result<void> Commands::issue(std::string_view source, const Words& words) {
  auto done = execute(words);
  if (done) {
    simulation_.recorder().note_command(source, words);
  }
  return done;
}

Result<void> Commands::execute(const Words& words) {
  const Protocol& protocol = simulation_.protocol();
  if (auto checked = check(protocol, words); !checked) {
    return checked;
  }
  const bool is_general = std::ranges::find(protocol.commands, words[0], &Command::name) == protocol.commands.end();
  if (!is_general || words[0] == "timeout") {
    simulation_.recorder().note_disturbance();
  }
  if (is_general) {
    return (this->*find(words[0])->run)(words);
  }
  auto result = simulation_.cluster().command(words);
  for (Id id = 1; id <= simulation_.size(); ++id) {
    simulation_.trace_state(id);
  }
  return result;
}

void Commands::tell(Id id, std::string sentence) {
  simulation_.recorder().tell(StoryLine::Kind::fault, id, std::move(sentence));
}

// Words such as "all" and "leader" stay as they are, because they say more than a list of names.
std::string Commands::names_in(const std::string& word) const {
  const auto ids = parse_nodes(simulation_, word);
  return !ids || word == "all" || word == "leader" ? word : simulation_.names(*ids);
}

Result<Route> Commands::parse_route(const Words& words, std::size_t from, bool is_both_ways) const {
  if (words.size() == from + 1) {
    return invalid(fmt::format("{} needs the nodes at both ends of the link", words[0]));
  }
  const auto senders = parse_nodes(simulation_, words.size() > from ? words[from] : "all");
  const auto receivers = parse_nodes(simulation_, words.size() > from ? words[from + 1] : "all");
  if (!senders || !receivers) {
    return std::unexpected(senders ? receivers.error() : senders.error());
  }
  const std::string type = words.size() > from + 2 ? words[from + 2] : "";
  if (const auto known = check_message_type(simulation_.protocol(), type); !type.empty() && !known) {
    return std::unexpected(known.error());
  }
  return Route{.from = as_set(*senders, simulation_.size()),
               .to = as_set(*receivers, simulation_.size()),
               .is_both_ways = is_both_ways,
               .type = type};
}

Result<void> Commands::at(const Words& words) {
  const auto time = parse_duration(words[1]);
  if (!time) {
    return std::unexpected(time.error());
  }
  if (*time < simulation_.now()) {
    return invalid(fmt::format("{} is in the past: it is {} now", words[1], format_duration(simulation_.now())));
  }
  simulation_.after(*time - simulation_.now(), [this, words] {
    const auto result = issue("at", Words(words.begin() + 2, words.end()));
    if (!result && result.error().code == ErrorCode::not_found) {
      tell(0, fmt::format("`{}` is skipped: {}.", join(words, 2), result.error().message));
    } else if (!result && late_error_) {
      late_error_ = invalid(fmt::format("`{}`: {}", join(words), result.error().message));
    }
  });
  return {};
}

Result<void> Commands::say(const Words& words) {
  simulation_.recorder().tell(StoryLine::Kind::narration, 0, join(words, 1));
  return {};
}

Result<void> Commands::show(const Words& /*words*/) {
  if (simulation_.is_narrating()) {
    for (std::string& row : draw(simulation_)) {
      simulation_.recorder().tell(StoryLine::Kind::picture, 0, std::move(row));
    }
  }
  return {};
}

Result<void> Commands::request(const Words& words) {
  const auto id = simulation_.parse_node(words[1]);
  if (!id) {
    return std::unexpected(id.error());
  }
  const bool is_read = words[0] == "read";
  const std::string value = is_read ? "" : words[2];
  if (value.size() > value_bytes_max) {
    return invalid(fmt::format("a value has at most {} bytes", value_bytes_max));
  }
  if (!is_in_workload_) {
    tell(*id, fmt::format("A client asks {} to {}.", simulation_.name(*id),
                          is_read ? "read" : "write " + simulation_.cluster().value_in_story(value)));
  }
  simulation_.request(*id, is_read, value, !is_in_workload_);
  return {};
}

Result<void> Commands::workload(const Words& words) {
  if (words[1] == "off") {
    ++workload_round_;
    return {};
  }
  const auto interval = parse_duration(words[1]);
  if (!interval || *interval < workload_interval_min) {
    return invalid(fmt::format("'{}' is neither `off` nor an interval of at least 100us, such as 200ms", words[1]));
  }
  ++workload_round_;
  schedule_operation(*interval);
  return {};
}

void Commands::schedule_operation(Time interval) {
  simulation_.after(interval, [this, interval, round = workload_round_] {
    if (round == workload_round_) {
      run_operation();
      schedule_operation(interval);
    }
  });
}

void Commands::run_operation() {
  std::string command = simulation_.cluster().workload(++operations_);
  if (command.empty()) {
    Id target = simulation_.cluster().leader();
    // Under random faults, some writes go to a random node, to reach deposed leaders that still believe they lead.
    if (target == 0 || (nemesis_.is_running() && workload_random_.chance(1, 4))) {
      target = static_cast<Id>(workload_random_.between(1, simulation_.setup().servers));
    }
    command = fmt::format("write {} v{}", std::min(target, simulation_.size()), operations_);
  }
  is_in_workload_ = true;
  std::ignore = issue("workload", split_words(command));  // It may fail, for example if there is no leader.
  is_in_workload_ = false;
}

Result<void> Commands::change_status(const Words& words) {
  const auto ids = parse_nodes(simulation_, words[1]);
  const auto duration = parse_duration(words.size() > 2 ? words[2] : "0");
  if (!ids || !duration) {
    return std::unexpected(ids ? duration.error() : ids.error());
  }
  // Prints one sentence that lists the affected nodes, and then applies `change` to each node. Printing comes first so
  // that the sentence appears before the output of the nodes' reactions.
  const auto apply = [&](std::string_view verb, void (Simulation::*change)(Id), const auto& is_affected) {
    std::vector<Id> affected;
    std::ranges::copy_if(*ids, std::back_inserter(affected), is_affected);
    if (!affected.empty()) {
      const bool is_one = affected.size() == 1;
      const std::string_view ending = !is_one ? "" : verb == "crash" ? "es" : "s";
      tell(is_one ? affected[0] : 0, fmt::format("{} {}{}.", simulation_.names(affected), verb, ending));
    } else {
      simulation_.recorder().note_unmatched("it changed the status of no node");
    }
    for (const Id id : affected) {
      (simulation_.*change)(id);
    }
  };
  const std::string& verb = words[0];
  if (verb == "crash" || verb == "restart") {
    apply("crash", &Simulation::crash, [this](Id id) { return simulation_.is_up(id); });
  }
  if (verb == "start" || verb == "restart") {
    apply("restart", &Simulation::restart, [this](Id id) { return !simulation_.is_up(id); });
  } else if (verb == "pause") {
    apply("pause", &Simulation::pause, [this](Id id) { return simulation_.is_running(id); });
  } else if (verb == "resume") {
    apply("resume", &Simulation::resume, [this](Id id) { return simulation_.is_paused(id); });
  }
  if (words.size() > 2) {
    const Words repair = {verb == "crash" ? "start" : "resume", fmt::format("{}", fmt::join(*ids, ","))};
    simulation_.after(*duration, [this, verb, repair] { std::ignore = issue(verb, repair); });
  }
  return {};
}

Result<void> Commands::clock(const Words& words) {
  const auto ids = parse_nodes(simulation_, words[1]);
  if (!ids) {
    return std::unexpected(ids.error());
  }
  const bool is_forward = words[2].starts_with('+');
  const auto jump = parse_duration(words[2].substr(1));
  if (!jump || !(is_forward || words[2].starts_with('-'))) {
    return invalid(fmt::format("'{}' is not a clock jump such as +5s or -200ms", words[2]));
  }
  tell(0, fmt::format("The clock of {} jumps {} by {}.", simulation_.names(*ids), is_forward ? "forward" : "back",
                      format_duration(*jump)));
  for (const Id id : *ids) {
    simulation_.jump_clock(id, is_forward ? *jump : -*jump);
  }
  return {};
}

Result<void> Commands::partition(const Words& words) {
  std::vector<std::vector<bool>> sides;
  std::vector<bool> seen(simulation_.size() + 1);
  Words described;
  for (const std::string& word : split_at(words[1], '/')) {
    const auto ids = parse_nodes(simulation_, word);
    if (!ids) {
      return std::unexpected(ids.error());
    }
    for (const Id id : *ids) {
      if (seen[id]) {
        return invalid(fmt::format("{} is on two sides of the partition", simulation_.name(id)));
      }
      seen[id] = true;
    }
    sides.push_back(as_set(*ids, simulation_.size()));
    described.push_back(simulation_.names(*ids));
  }
  if (sides.size() < 2) {
    return invalid("a partition has at least two sides, such as 1,2/3,4,5");
  }
  tell(0, fmt::format("The network splits into {}.", join(described, 0, " | ")));
  simulation_.recorder().note_fault();
  for (const std::vector<bool>& side : sides) {
    for (Id id = 1; id <= simulation_.size(); ++id) {
      seen[id] = seen[id] && !side[id];  // Only the nodes of the later sides remain in `seen`.
    }
    simulation_.network().cut(Route{.from = side, .to = seen, .is_both_ways = true, .type = {}});
  }
  return {};
}

Result<void> Commands::cut(const Words& words) {
  Words plain = words;
  const bool is_one_way = plain.size() > 2 && plain[2] == ">";
  if (is_one_way) {
    plain.erase(plain.begin() + 2);
  }
  const auto route = parse_route(plain, 1, !is_one_way);
  if (!route || plain.size() > 4) {
    return route ? invalid("usage: cut NODES [>] NODES [TYPE]") : std::unexpected(route.error());
  }
  tell(0,
       fmt::format("All {} {} {} {} {} are lost from now on.", messages_of(route->type),
                   is_one_way ? "from" : "between", names_in(plain[1]), is_one_way ? "to" : "and", names_in(plain[2])));
  simulation_.network().cut(*route);
  return {};
}

Result<void> Commands::heal(const Words& words) {
  const auto route = parse_route(words, 1, true);
  if (!route) {
    return std::unexpected(route.error());
  }
  if (simulation_.network().heal(*route)) {
    tell(0, words.size() == 1
                ? "The network heals."
                : fmt::format("The link between {} and {} heals.", names_in(words[1]), names_in(words[2])));
  }
  return {};
}

Result<void> Commands::hold(const Words& words) {
  const auto route = parse_route(words, 1, false);
  if (!route) {
    return std::unexpected(route.error());
  }
  tell(0, fmt::format("The network holds back {} from {} to {}.", messages_of(route->type), names_in(words[1]),
                      names_in(words[2])));
  simulation_.network().hold(*route);
  return {};
}

Result<void> Commands::release(const Words& /*words*/) {
  tell(0, "The messages that were held back travel on.");
  simulation_.network().release();
  return {};
}

Result<void> Commands::rate(const Words& words) {
  const auto ppm = parse_probability(words[1]);
  if (!ppm) {
    return std::unexpected(ppm.error());
  }
  Network::Rates& rates = simulation_.network().rates();
  const bool is_loss = words[0] == "loss";
  const bool is_delay = words[0] == "delay";
  (is_loss ? rates.loss : is_delay ? rates.delay : rates.duplication) = *ppm;
  const std::string_view verb = is_loss ? "loses" : is_delay ? "delays" : "duplicates";
  tell(0, fmt::format("The network {} {:g} % of the messages.", verb, static_cast<double>(*ppm) / 10'000));
  return {};
}

Result<void> Commands::latency(const Words& words) {
  const auto range = parse_range(words[1]);
  const auto route = parse_route(words, 2, true);
  if (!range || !route) {
    return std::unexpected(range ? route.error() : range.error());
  }
  simulation_.network().set_latency(*route, *range);
  return {};
}

Result<void> Commands::disk_latency(const Words& words) {
  const auto range = parse_range(words[1]);
  const auto ids = parse_nodes(simulation_, words.size() > 2 ? words[2] : "all");
  if (!range || !ids) {
    return std::unexpected(range ? ids.error() : range.error());
  }
  if (simulation_.now() > 0) {
    tell(0, fmt::format("Disk writes at {} now take {}.", simulation_.names(*ids), words[1]));
  }
  for (const Id id : *ids) {
    simulation_.set_disk_latency(id, *range);
  }
  return {};
}

Result<void> Commands::steer(const Words& words) {
  Network& network = simulation_.network();
  std::vector<Packet> chosen;
  if (words.size() == 3 && words[1] == "message") {
    const auto id = parse_seed(words[2]);
    if (!id || !network.in_flight().contains(*id)) {
      return invalid(fmt::format("no message with the id '{}' is in flight", words[2]));
    }
    chosen.push_back(network.in_flight().at(*id));
  } else if (const auto route = parse_route(words, 1, false)) {
    for (const auto& [id, packet] : network.in_flight()) {
      if (route->matches(packet)) {
        chosen.push_back(packet);
      }
    }
  } else {
    return std::unexpected(route.error());
  }
  if (chosen.empty()) {
    simulation_.recorder().note_unmatched("no such message was on its way at that moment");
  } else if (words[0] == "drop" && chosen.size() == 1) {
    tell(0, fmt::format("The {} message from {} to {} is lost.", chosen[0].payload->type(),
                        simulation_.name(chosen[0].from), simulation_.name(chosen[0].to)));
  } else if (words[0] == "drop") {
    tell(0, fmt::format("{} messages in flight are lost.", chosen.size()));
  }
  for (const Packet& packet : chosen) {
    if (words[0] == "drop") {
      network.drop(packet.id, "dropped");
    } else if (network.in_flight().contains(packet.id)) {
      simulation_.deliver(words[0] == "repeat" ? network.duplicate(packet.id) : packet.id, packet.to);
    }
  }
  return {};
}

Result<void> Commands::sync(const Words& words) {
  const auto ids = parse_nodes(simulation_, words.size() > 1 ? words[1] : "all");
  if (!ids) {
    return std::unexpected(ids.error());
  }
  for (const Id id : *ids) {
    simulation_.finish_writes(id);
  }
  return {};
}

Result<void> Commands::timeout(const Words& words) {
  const auto id = simulation_.parse_node(words[1]);
  if (!id) {
    return std::unexpected(id.error());
  }
  const std::string name = words.size() > 2 ? words[2] : "";
  if (!simulation_.fire_timer(*id, name)) {
    return invalid(fmt::format("{} has no {}{}timer running", simulation_.name(*id), name, name.empty() ? "" : " "));
  }
  return {};
}

Result<void> Commands::timers(const Words& words) {
  if (words[1] != "on" && words[1] != "off") {
    return invalid("usage: timers on|off");
  }
  simulation_.set_timers_run(words[1] == "on");
  return {};
}

Result<void> Commands::faults(const Words& words) {
  if (words[1] == "random") {
    nemesis_.start();
  } else if (words[1] == "off") {
    nemesis_.stop();
  } else {
    return invalid("usage: faults random|off");
  }
  return {};
}

Result<void> Commands::recover(const Words& /*words*/) {
  tell(0, "All faults end.");
  Network& network = simulation_.network();
  network.rates() = {};
  network.heal(*parse_route({}, 1, true));
  network.release();
  for (Id id = 1; id <= simulation_.size(); ++id) {
    simulation_.set_disk_latency(id, Simulation::usual_disk_latency);
  }
  std::ignore = execute({"resume", "all"});
  auto started = execute({"start", "all"});
  // `recover` is never reported as unmatched, even if nothing was broken.
  simulation_.recorder().note_matched(simulation_.recorder().step());
  return started;
}

Result<void> Commands::check_liveness(const Words& /*words*/) {
  // With faults in place the checkers leave out the nodes that are affected, so finding nothing proves nothing.
  Recorder& recorder = simulation_.recorder();
  const Words faults = present_faults(simulation_);
  if (faults.empty()) {
    recorder.note_liveness_check(simulation_.protocol().liveness);
  }
  const std::size_t violations = recorder.violations().size();
  simulation_.cluster().check_liveness();
  if (!faults.empty() && recorder.violations().size() > violations) {
    recorder.tell(StoryLine::Kind::narration, 0,
                  "The protocol promises this only after the faults end, and " + join(faults, 0, " and ") + ".");
  }
  return {};
}

}  // namespace quorate::lab

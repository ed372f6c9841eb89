#include "simulation/lab/challenges/rules.hpp"

#include <algorithm>
#include <array>
#include <fmt/ranges.h>
#include <set>
#include <utility>

#include "simulation/lab/framework/commands.hpp"
#include "support/base/ensure.hpp"

namespace quorate::lab {
namespace {

std::vector<Id> nodes_named_by(const Simulation& simulation, std::string_view word) {
  return parse_nodes(simulation, word).value_or(std::vector<Id>());
}

std::size_t nodes_hit(const Simulation& simulation, const Words& command) {
  return nodes_named_by(simulation, command[1]).size();
}

// Counts the pairs of nodes from different groups. The two directions of a link count once.
std::size_t links_between(const Simulation& simulation, const Words& groups) {
  std::set<Id> earlier;
  std::set<std::pair<Id, Id>> links;
  for (const std::string& word : groups) {
    const std::vector<Id> group = nodes_named_by(simulation, word);
    for (const Id one : group) {
      for (const Id other : earlier) {
        if (one != other) {
          links.emplace(std::min(one, other), std::max(one, other));
        }
      }
    }
    earlier.insert(group.begin(), group.end());
  }
  return links.size();
}

std::size_t links_hit(const Simulation& simulation, const Words& command) {
  Words ends(command.begin() + 1, command.end());
  std::erase(ends, ">");
  ends.resize(2);
  return links_between(simulation, ends);
}

std::size_t links_across_partition(const Simulation& simulation, const Words& command) {
  return links_between(simulation, split_at(command[1], '/'));
}

std::size_t messages_hit(const Simulation& simulation, const Words& command) {
  if (command.size() > 1 && command[1] == "message") {
    return 1;
  }
  const std::vector<Id> senders = nodes_named_by(simulation, command.size() > 1 ? command[1] : "all");
  const std::vector<Id> receivers = nodes_named_by(simulation, command.size() > 2 ? command[2] : "all");
  const auto is_hit = [&](const auto& in_flight) {
    const Packet& packet = in_flight.second;
    return std::ranges::binary_search(senders, packet.from) && std::ranges::binary_search(receivers, packet.to) &&
           (command.size() <= 3 || command[3] == packet.payload->type());
  };
  return static_cast<std::size_t>(std::ranges::count_if(simulation.network().in_flight(), is_hit));
}

// A general scenario command that a challenge can allow. Those that act later or at random, such as `at`, `loss` and
// `faults random`, are missing because their faults cannot be counted when they are given.
struct AnswerMove {
  std::string_view name;
  std::string_view arguments;
  std::string_view summary;
  std::size_t (*count_faults)(const Simulation&, const Words&) = nullptr;  // Null if the command is no fault.
};

constexpr auto answer_moves = std::to_array<AnswerMove>({
    {"write", "NODE VALUE", "A client asks this node to write a value, which is any word."},
    {"read", "NODE", "A client asks this node for the value."},
    {"crash", "NODES", "Stops nodes. They keep only what is on their disks.", nodes_hit},
    {"start", "NODES", "Starts nodes that are down."},
    {"pause", "NODES", "Freezes nodes, as a long garbage collection does.", nodes_hit},
    {"resume", "NODES", "Lets paused nodes go on."},
    {"clock", "NODES JUMP", "Makes clocks jump, such as by +2s or -500ms.", nodes_hit},
    {"timeout", "NODE", "Fires the node's next timer early.", nodes_hit},
    {"cut", "NODES [>] NODES [TYPE]", "Loses the messages on these links; with >, in one direction only.", links_hit},
    {"partition", "NODES/NODES", "Cuts every link between the two sides.", links_across_partition},
    {"heal", "[NODES NODES]", "Repairs these links, or all links."},
    {"hold", "FROM TO [TYPE]", "Makes the messages from one node to another wait.", links_hit},
    {"release", "", "Lets the waiting messages travel on."},
    {"drop", "FROM TO [TYPE]", "Loses the messages that are now on their way from one node to another.", messages_hit},
    {"deliver", "FROM TO [TYPE]", "Delivers messages that are on their way at once, ahead of others.", messages_hit},
    {"recover", "", "Repairs all links, and starts or resumes all nodes."},
    {"run", "DURATION", "Lets time pass, such as 20ms or 1.5s."},
    {"run", "until NODE KEY=VALUE", "Lets time pass until the node has this role, term or other field."},
    {"step", "[COUNT]", "Runs the next events, such as the arrival of a message."},
    {"settle", "", "Lets time pass until no message or disk write is under way."},
    {"show", "", "Prints the state of all nodes."},
});

Words commands_allowed_by(const Challenge& challenge) {
  Words names = challenge.allowed;
  names.insert(names.end(), {"recover", "run", "step", "settle", "show"});
  return names;
}

Words history_rules_of(const Challenge& challenge) {
  return {fmt::format("Use at most {} on at most {}. A register is a named variable that starts at 0.",
                      count_with_noun(challenge.operations_max, "operation"),
                      count_with_noun(challenge.registers_max, "register")),
          "A client waits for the answer to one operation before it calls the next.",
          "Clients, values and times are whole numbers. Give each write a value of its own, other than 0."};
}

}  // namespace

Words rules_of(const Challenge& challenge) {
  if (challenge.wants_history()) {
    return history_rules_of(challenge);
  }
  Words rules = {fmt::format("Use at most {}. A fault counts once for each node, link or message that it hits.",
                             count_with_noun(challenge.faults_max, "fault"))};
  if (challenge.goals.size() > 1) {
    rules.emplace_back("Reach the goals in their order.");
  }
  rules.push_back(
      fmt::format("In a written answer, time passes only in `run`, `step` and `settle`. After your last command, the "
                  "lab adds `{}`.",
                  fmt::join(challenge.ending, "`, `")));
  return rules;
}

std::vector<Named> moves_of(const Challenge& challenge) {
  if (challenge.wants_history()) {
    return {{"1 write x 5 @ 10..20", "Client 1 sets the register x to 5. It calls at time 10 and is answered at 20."},
            {"2 read x = 5 @ 15..30", "Client 2 reads x. It calls at time 15 and gets the value 5 at 30."}};
  }
  std::vector<Named> moves;
  for (const std::string& name : commands_allowed_by(challenge)) {
    const std::size_t before = moves.size();
    for (const AnswerMove& move : answer_moves) {
      if (move.name == name) {
        moves.push_back({move.arguments.empty() ? name : fmt::format("{} {}", name, move.arguments),
                         fmt::format("{}{}", move.count_faults != nullptr ? "Fault: " : "", move.summary)});
      }
    }
    for (const Command& own : challenge.protocol->commands) {
      if (own.name == name) {
        moves.push_back({name + " " + own.arguments, own.summary});
      }
    }
    ensure(moves.size() > before, "a challenge allows only commands whose faults can be counted");
  }
  return moves;
}

Result<void> check_allowed(const Challenge& challenge, const std::string& command) {
  const Words names = commands_allowed_by(challenge);
  if (std::ranges::find(names, command) == names.end()) {
    return invalid(fmt::format("this challenge does not allow `{}`. It allows: {}", command, join(names, 0, ", ")));
  }
  return {};
}

std::size_t count_faults(const Simulation& simulation, const Words& command) {
  const auto move = std::ranges::find(answer_moves, command[0], &AnswerMove::name);
  return move == answer_moves.end() || move->count_faults == nullptr ? 0 : move->count_faults(simulation, command);
}

std::string count_with_noun(std::size_t count, std::string_view noun) {
  return fmt::format("{} {}{}", count, noun, count == 1 ? "" : "s");
}

}  // namespace quorate::lab

// Runs the store through simulated faults: store_test [LAST_SEED]
#include "store.hpp"

#include <iostream>
#include <quorate/rsm/simulate.hpp>

int main(int argc, char** argv) {
  const auto next_command = [](rsm::Random& random) {
    std::string command = random() % 2 == 0 ? "set" : "cas";
    for (int words = command == "set" ? 2 : 3; words > 0; --words) {
      command += " " + std::to_string(random() % 4);
    }
    return command;
  };
  const auto invariant = [](const Store& store) { return store.values.size() <= 4; };
  const rsm::Seeds seeds{.first = 1, .last = argc > 1 ? std::stoull(argv[1]) : 100};
  const rsm::Report report = rsm::simulate<Store>(seeds, next_command, invariant);
  std::cout << report.runs << " runs, " << report.commands << " commands, " << report.faults << " faults\n";
  return report.passed ? 0 : 1;
}

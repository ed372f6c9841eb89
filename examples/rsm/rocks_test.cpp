// Runs the RocksDB store through simulated faults: rocks_test [LAST_SEED]
#include <iostream>
#include <quorate/rsm/simulate.hpp>

#include "rocks_store.hpp"

int main(int argc, char** argv) {
  constexpr unsigned keys = 8;
  const auto make = [](const std::filesystem::path& directory) {
    return std::make_unique<RocksStore>(directory, 1 << 20);
  };
  const auto next_command = [](rsm::Random& random) {
    const std::string key = std::to_string(random() % keys);
    return random() % 4 == 0 ? "delete " + key : "put " + key + " " + std::to_string(random() % 100);
  };
  const auto observe = [](const RocksStore& store) {
    std::string values;
    for (unsigned key = 0; key < keys; ++key) {
      values += store.get(std::to_string(key)).value_or("-") + " ";
    }
    return values;
  };
  const rsm::Seeds seeds{.first = 1, .last = argc > 1 ? std::stoull(argv[1]) : 5};
  const rsm::Report report = rsm::simulate<RocksStore>(make, seeds, next_command, {}, observe);
  std::cout << report.runs << " runs, " << report.commands << " commands, " << report.loads << " loads\n";
  return report.passed ? 0 : 1;
}

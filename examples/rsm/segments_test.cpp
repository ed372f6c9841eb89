// Runs the store of segments through simulated faults: segments_test [LAST_SEED]
#include <iostream>
#include <quorate/rsm/simulate.hpp>

#include "segment_store.hpp"

int main(int argc, char** argv) {
  // With so few keys and such small segments, cleaning runs every few commands.
  constexpr unsigned keys = 12;
  const auto make = [](const std::filesystem::path& directory) { return std::make_unique<SegmentStore>(directory, 4); };
  const auto next_command = [](rsm::Random& random) {
    const std::string key = std::to_string(random() % keys);
    return random() % 20 == 0 ? key : key + "=" + std::to_string(random() % 1000);
  };
  bool has_cleaned = false;
  const auto observe = [&has_cleaned](const SegmentStore& store) {
    has_cleaned = has_cleaned || store.work().entries_moved > 0;
    std::string values;
    for (unsigned key = 0; key < keys; ++key) {
      values += store.get(std::to_string(key)).value_or("-") + " ";
    }
    return values;
  };
  const rsm::Seeds seeds{.first = 1, .last = argc > 1 ? std::stoull(argv[1]) : 5};
  const rsm::Report report =
      rsm::simulate<SegmentStore>(make, seeds, next_command, &SegmentStore::is_half_live, observe);
  std::cout << report.runs << " runs, " << report.commands << " commands, " << report.loads << " loads"
            << (has_cleaned ? "\n" : ", but no segment was cleaned\n");
  return report.passed && has_cleaned ? 0 : 1;
}

#pragma once

// Detects whether stopping ZooKeeper would also kill the sealer (M-311). A container's init process exits when its
// command does, and Linux then kills all other processes in that PID namespace.

#include <cstdint>
#include <string>
#include <vector>

namespace quorate::migrate {

struct ProcessRow {
  int id = 0;
  int parent = 0;  // 0 if the parent is outside the namespace.
  std::string name = {};
  std::uint64_t started = 0;  // In clock ticks.
};

// Lists the live processes in our PID namespace and in nested namespaces.
[[nodiscard]] std::vector<ProcessRow> read_process_tree();
// Whether process 1 is `server`, or appears to run only for as long as `server` does.
[[nodiscard]] bool is_main_process(const std::vector<ProcessRow>& tree, int server, int sealer);

}  // namespace quorate::migrate

#pragma once

// What the source file that cmake/lab.cmake generates defines.

#include <span>
#include <string_view>
#include <vector>

namespace quorate::lab {

struct Protocol;

struct BuiltInFile {
  std::string_view name;  // Without ".txt".
  std::string_view text;
};

[[nodiscard]] std::vector<Protocol> built_in_protocols();
// src/lab/**/testdata/*.txt.
[[nodiscard]] std::span<const BuiltInFile> built_in_scenario_files();
// src/raft/testdata/*/*.txt, each named "folder/file".
[[nodiscard]] std::span<const BuiltInFile> built_in_raft_scripts();

}  // namespace quorate::lab

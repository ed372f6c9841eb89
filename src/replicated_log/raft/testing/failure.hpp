#pragma once

#include <string>

namespace quorate::raft::testing {

// Reports a violated invariant or a mistake in a script, and returns. Tests link failure.cpp, which fails the running
// test. The quorate binary plays scripts too, without GoogleTest, and links the definition in
// simulation/lab/raft/scripts.cpp.
void report_failure(const std::string& what);

}  // namespace quorate::raft::testing

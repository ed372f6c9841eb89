#include "replicated_log/raft/testing/failure.hpp"

#include <gtest/gtest.h>

namespace quorate::raft::testing {

void report_failure(const std::string& what) {
  GTEST_FAIL() << what;
}

}  // namespace quorate::raft::testing

#pragma once

#include <cstddef>
#include <string>

#include "lab/framework/session.hpp"

namespace quorate::cli {

// The run in words, then the nodes' final states and the counters. A story of more than `lines_max` lines loses its
// routine events first, and then its middle.
[[nodiscard]] std::string format_lab_story(const lab::Session& session, std::size_t lines_max);

}  // namespace quorate::cli

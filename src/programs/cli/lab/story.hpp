#pragma once

#include <cstddef>
#include <string>

#include "simulation/lab/framework/session.hpp"

namespace quorate::cli {

// Formats the events of the run, the nodes' final states and the counters. If there are more than `lines_max` events,
// the routine ones are omitted first, and then those in the middle.
[[nodiscard]] std::string format_lab_story(const lab::Session& session, std::size_t lines_max);

}  // namespace quorate::cli

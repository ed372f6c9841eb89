#pragma once

namespace quorate::sim {

// The version of the trace format that `quorate sim` and `quorate lab` share (docs/internals/formats/trace.md). New
// events and keys keep the version; it changes only if an existing one changes its meaning.
inline constexpr int trace_version = 1;

}  // namespace quorate::sim

#pragma once

namespace quorate::sim {

// The version of the trace format that `quorate sim` and `quorate lab` share (docs/internals/formats/trace.md). New
// events and keys keep the version. It is raised only if an existing event or key changes its meaning.
inline constexpr int trace_version = 1;

}  // namespace quorate::sim

#pragma once

// Puts a single Damage into words. explain.hpp does the same for plans and reports.

#include <string>
#include <string_view>

#include "replicated_log/storage/opening/damage.hpp"

namespace quorate::storage {

[[nodiscard]] std::string_view name_of(Damage::Kind kind);
// Says what is wrong and, if the damage stops a start, what to do.
[[nodiscard]] std::string explain(const Damage& damage);
// One line with the kind, the file, the offset, the index and the explanation.
[[nodiscard]] std::string describe(const Damage& damage);

}  // namespace quorate::storage

#pragma once

// Reviews a loss that release 0.3.0 has recorded. That release did not keep the old log's mark, so a log whose end was
// blanked or deleted verifies too. The files must therefore also show that the start which cut them had not seen them.

#include <span>

#include "storage/recovery/loss_review.hpp"

namespace quorate::storage {

// As review_loss(), for the loss that `directory` has recorded.
Result<std::optional<FoundEnd>> review_unmarked_loss(const DataDirectory& directory,
                                                     std::span<const OldSegment> segments, const Recovery& recovery);

}  // namespace quorate::storage

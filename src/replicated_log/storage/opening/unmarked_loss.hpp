#pragma once

// Reviews a loss that release 0.3.0 has recorded. That release did not keep the old log's mark, and without it a log
// looks intact even if its end was zeroed or deleted. The old segments are therefore trusted only if there is evidence
// that the start which recorded the loss could not read them.

#include <span>

#include "replicated_log/storage/opening/loss_review.hpp"

namespace quorate::storage {

// Works like review_loss(), for the loss that is recorded in `directory`.
Result<std::optional<FoundEnd>> review_unmarked_loss(const DataDirectory& directory,
                                                     std::span<const OldSegment> segments, const Recovery& recovery);

}  // namespace quorate::storage

#pragma once

#include "replicated_log/formats/entry/content_format.hpp"

namespace quorate::wire {

// The functions with which the replicated log validates the ZooKeeper layer's entries and snapshots.
extern const formats::ContentFormat content_format;

}  // namespace quorate::wire

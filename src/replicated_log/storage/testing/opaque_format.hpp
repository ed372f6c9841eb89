#pragma once

#include "replicated_log/formats/disk/snapshot_format.hpp"
#include "replicated_log/formats/entry/content_format.hpp"

namespace quorate::storage::testing {

// An application that accepts any bytes. Each block of its snapshots is one item.
inline constexpr formats::ContentFormat opaque_format{
    .check_term_start = [](ByteView, formats::EntryFacts&) { return Result<void>(); },
    .check_command = [](ByteView, formats::EntryFacts&) { return Result<void>(); },
    .check_header = [](const formats::SnapshotHeader&) { return Result<void>(); },
    .count_items = [](ByteView) { return Result<std::uint64_t>(1); },
    .read_time = [](ByteView) { return Result<WallTime>(); }};

}  // namespace quorate::storage::testing

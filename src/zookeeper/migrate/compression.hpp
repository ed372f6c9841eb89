#pragma once

// The compressed forms of ZooKeeper's snapshots (zookeeper-files.md 3.2), and the checksum of its files.

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "support/base/bytes.hpp"
#include "support/base/result.hpp"

namespace quorate::migrate {

// The contents of the snapshot file `name`, whose extension (.gz, .snappy or none) selects the method. Memory grows
// with the output. Errors: corrupt; refused if the output exceeds `bytes_max`.
Result<std::string> decompress(std::string_view name, std::string bytes, std::size_t bytes_max);

// Adler-32, continued from `before`.
[[nodiscard]] std::uint32_t adler(ByteView bytes, std::uint32_t before = 1);

}  // namespace quorate::migrate

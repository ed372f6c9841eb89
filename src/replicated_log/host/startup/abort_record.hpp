#pragma once

// The file `last-abort` says at which entry the server has aborted, and how often. It only informs the doctor
// and `quorate rescue`, so a file that is missing or damaged counts as no abort.

#include <array>
#include <cstdint>
#include <optional>
#include <string>

#include "replicated_log/formats/peer/server_report.hpp"
#include "replicated_log/storage/disk.hpp"

namespace quorate::host {

inline constexpr const char* abort_file_name = "last-abort";

struct AbortRecord {
  formats::Abort abort{};
  std::uint64_t incarnation = 0;  // The first half of the directory's incarnation.
  // The start counter of the latest start that kept the record. A release that does not know the file leaves it behind.
  std::uint64_t start = 0;
  std::uint64_t release = 0;  // The checksum of the version and commit of the binary that aborted.

  friend bool operator==(const AbortRecord&, const AbortRecord&) = default;
};

using AbortBytes = std::array<char, 7 * sizeof(std::uint64_t)>;

// It allocates nothing, so a signal handler may call it.
[[nodiscard]] AbortBytes encode_abort_record(const AbortRecord& record);
[[nodiscard]] std::optional<AbortRecord> read_abort_record(storage::Disk& disk, const std::string& data_directory);

}  // namespace quorate::host

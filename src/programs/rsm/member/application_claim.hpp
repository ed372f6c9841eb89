#pragma once

// The file `application`, which keeps one application from opening the directory of another.

#include <string>

#include "replicated_log/storage/disk.hpp"
#include "support/base/result.hpp"

namespace quorate::rsm {

inline constexpr const char* application_file = "application";

// Returns true if the file names this application, and false if it is damaged or missing. Fails with ErrorCode::refused
// if it names another application.
quorate::Result<bool> read_claim(storage::Disk& disk, const std::string& directory, const std::string& application);
quorate::Result<void> write_claim(storage::Disk& disk, const std::string& directory, const std::string& application);
// Creates the directory if necessary, and writes the file before any other. Returns false if the directory already has
// an identity but the file is damaged or missing. Recovery then shows whether the data belongs to a library member or
// to a Quorate server.
quorate::Result<bool> claim_directory(storage::Disk& disk, const std::string& directory,
                                      const std::string& application);

}  // namespace quorate::rsm

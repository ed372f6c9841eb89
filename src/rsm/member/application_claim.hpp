#pragma once

// The file `application`, which keeps one application from opening the directory of another.

#include <string>

#include "base/result.hpp"
#include "storage/disk.hpp"

namespace quorate::rsm {

inline constexpr const char* application_file = "application";

// Whether the file names this application. False: it is damaged or missing. Errors: refused if it names another one.
quorate::Result<bool> read_claim(storage::Disk& disk, const std::string& directory, const std::string& application);
quorate::Result<void> write_claim(storage::Disk& disk, const std::string& directory, const std::string& application);
// Makes the directory if it is missing, and writes the file before anything else. Returns false if the directory has an
// identity, and the file is damaged or missing: the recovery then shows whether the data is a member's or a server's.
quorate::Result<bool> claim_directory(storage::Disk& disk, const std::string& directory,
                                      const std::string& application);

}  // namespace quorate::rsm

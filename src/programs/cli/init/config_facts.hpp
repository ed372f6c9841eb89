#pragma once

// Lets `quorate init` and its scripts read an edited zoo.cfg with the server's own parser.

#include <string>
#include <string_view>

#include "programs/server/config/config.hpp"

namespace quorate::cli::init {

// Reads the text of a zoo.cfg as the server with this id would, without opening the files that it names.
[[nodiscard]] server::ConfigReading read_host_config(std::string_view text, const std::string& myid);

// Returns the address at which clients reach the server over TLS, or "" if there is none.
[[nodiscard]] std::string secure_address_of(const server::Config& config);

// Returns what the scripts need to know of a zoo.cfg, as shell assignments to variables whose names begin with cfg_.
// Fails with the parser's first error.
[[nodiscard]] Result<std::string> shell_facts(const std::string& path, const std::string& myid);

}  // namespace quorate::cli::init

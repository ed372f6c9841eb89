#pragma once

// What the operating system says about this process and machine (`envi`, `mntr`).

#include <cstddef>
#include <cstdint>

#include "admin/status.hpp"

namespace quorate::server {

[[nodiscard]] std::uint64_t resident_bytes();
// That this process may keep busy: of those it may run on, as many as its control group lets it use.
[[nodiscard]] std::size_t usable_processors();
// Bytes that this process may take: of the machine, or as many as its control group lets it have.
[[nodiscard]] std::uint64_t usable_memory();
// glibc reserves 64 MiB of address space for each thread that allocates. Under `ulimit -v` this keeps those reserves to
// an eighth of the limit, as usable_memory() assumes. Call it before any thread starts.
void fit_allocator_to_address_space();
[[nodiscard]] std::uint64_t open_descriptors();  // Before Linux 6.2 a walk: a microsecond each.
[[nodiscard]] admin::EnvironmentStatus environment();

// The admin port on which this process listens; 0 while it has none. Any thread may call these.
void note_admin_port(std::uint16_t port);
[[nodiscard]] std::uint16_t open_admin_port();

}  // namespace quorate::server

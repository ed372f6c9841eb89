#pragma once

// Facts from the operating system about this process and machine, as shown by `envi` and `mntr`.

#include <cstddef>
#include <cstdint>

#include "zookeeper/admin/status.hpp"

namespace quorate::server {

[[nodiscard]] std::uint64_t resident_bytes();
// Returns the number of processors in this process's affinity mask, limited by its cgroup's CPU quota.
[[nodiscard]] std::size_t usable_processors();
// Returns the machine's memory in bytes, limited by this process's cgroup and `ulimit -v`.
[[nodiscard]] std::uint64_t usable_memory();
// glibc reserves 64 MiB of address space for each thread that allocates. Under `ulimit -v` this keeps those reserves to
// an eighth of the limit, as usable_memory() assumes. Call it before any thread starts.
void fit_allocator_to_address_space();
[[nodiscard]] std::uint64_t open_descriptors();  // Before Linux 6.2, this takes about a microsecond per descriptor.
[[nodiscard]] admin::EnvironmentStatus environment();

// The admin port on which this process listens; 0 while it has none. Any thread may call these.
void note_admin_port(std::uint16_t port);
[[nodiscard]] std::uint16_t open_admin_port();

}  // namespace quorate::server

#pragma once

// The members' disks, memory and backups, as the checkups of a survey report them.

#include <cstdint>
#include <optional>

#include "support/base/json_writer.hpp"
#include "zookeeper/admin/cluster/reports.hpp"

namespace quorate::admin {

// Returns null if the member's machine was not examined.
[[nodiscard]] const MachineReport* machine_of(const MemberAnswer& answer);
// Returns how long ago the last backup from this member was taken, by its own clock, if it has reported one.
[[nodiscard]] std::optional<std::uint64_t> backup_age_ms(const MemberAnswer& answer);
// Writes the key "resources", with an object for each member whose machine was examined.
void write_resources(JsonWriter& json, const Survey& survey);

}  // namespace quorate::admin

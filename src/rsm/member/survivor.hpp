#pragma once

// How one member's data becomes the start of a new group, in a rescue and after an accepted loss.

#include <filesystem>
#include <string>

#include "node/rescue.hpp"
#include "rsm/machine/stored_form.hpp"
#include "rsm/member/settings.hpp"

namespace quorate::rsm {

// See host::StartEnvironment::rescue(). Takes the state out of `loaded`.
quorate::Result<void> write_first_state(MachineHost& host, LoadedState& loaded, node::StoredLog stored,
                                        const node::NewCluster& cluster, const node::WriteFirstSnapshot& write);

// What a start finds damaged first, as a sentence that begins with a space; empty if it finds nothing.
[[nodiscard]] std::string name_damage(const storage::Recovery& recovery);

// Member::rescue().
Result<Rescued> rescue_directory(const Settings& settings, const Maker& maker, const std::filesystem::path& to);

}  // namespace quorate::rsm

#pragma once

// One start of a member: its port, the application's claim on the directory, and the host's recovery.

#include <memory>
#include <vector>

#include "host/startup/open_data.hpp"
#include "net/listener.hpp"
#include "rsm/machine/stored_form.hpp"
#include "rsm/member/settings.hpp"

namespace quorate::rsm {

struct OpenedMember {
  std::vector<net::Listener> listeners;
  host::OpenedData data;
  std::unique_ptr<LoadedState> state;
};

// It waits for the other members where the directory belongs to no group yet, or has to be replaced. `hooks` keep the
// caller informed meanwhile, and may stop it, which is the error `refused`. WaitHooks::on_waiting is not called while
// a wait may still end with `damaged`.
[[nodiscard]] Result<OpenedMember> open_member(const Settings& settings, MachineHost& host, storage::Disk& disk,
                                               const host::WaitHooks& hooks);

}  // namespace quorate::rsm

#pragma once

// setquota, listquota and delquota. The protocol has no requests for quotas: clients edit the znodes below
// /zookeeper/quota, and servers react to that (protocol 11).

#include <quorate/error.hpp>

#include "programs/cli/shell/shell_session.hpp"
#include "programs/cli/shell/words.hpp"

namespace quorate::cli::shell {

zk::Result<void> set_quota(ShellSession& session, const Call& call);
zk::Result<void> list_quota(ShellSession& session, const Call& call);
zk::Result<void> delete_quota(ShellSession& session, const Call& call);

}  // namespace quorate::cli::shell

#pragma once

// The poller tags of a server's event loops: those of src/replicated_log/host, and one for each client connection.

#include "replicated_log/host/posix/loop_tags.hpp"
#include "zookeeper/replica/common/mailbox.hpp"

namespace quorate::server {

using host::kind_of;
using host::make_tag;
using host::slot_of;
using host::TagKind;

// The tag includes the slot's generation, so an event for an earlier connection in the same slot does not match.
constexpr net::Tag tag_of(replica::ConnectionRef connection) {
  return make_tag(TagKind::connection, connection.slot, connection.life);
}

}  // namespace quorate::server

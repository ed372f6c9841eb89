#pragma once

// The names of what a server's loops watch: the host's, and the connections of a front.

#include "host/posix/loop_tags.hpp"
#include "replica/common/mailbox.hpp"

namespace quorate::server {

using host::kind_of;
using host::make_tag;
using host::slot_of;
using host::TagKind;

// The tag of a connection of the front. A report about a former life of the slot does not match it.
constexpr net::Tag tag_of(replica::ConnectionRef connection) {
  return make_tag(TagKind::connection, connection.slot, connection.life);
}

}  // namespace quorate::server

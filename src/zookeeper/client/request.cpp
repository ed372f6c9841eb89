#include "zookeeper/client/request.hpp"

#include <utility>

#include "zookeeper/client/session.hpp"
#include "zookeeper/wire/zookeeper/jute.hpp"

namespace quorate::client {

void Request::begin(const zk::CallOptions& call, const zk::Options& options, MonoTime now) {
  deadline = deadline_of(call, options, now);
  if (options.restart_timeouts_on_reply) {
    patience = call.timeout == zk::Duration::zero() ? options.call_timeout : call.timeout;
  }
  session_id = call.session_id;
}

Request::Extras& Request::more() {
  if (!extras) {
    extras = std::make_unique<Extras>();
  }
  return *extras;
}

void Request::refuse(zk::Code code, std::string message) {
  if (!more().refusal) {
    extras->refusal = std::make_unique<zk::Error>(zk::Error{.code = code, .message = std::move(message)});
  }
}

void Request::watch(Registration key, EventHandler on_event) {
  more().watch = key;
  extras->on_event = std::move(on_event);
}

bool Request::is_write() const {
  const wire::OpcodeInfo* info = wire::find_opcode(std::to_underlying(opcode));
  return info != nullptr && info->op_class == wire::OpClass::write;
}

std::string_view Request::server_path() const {
  switch (opcode) {
    case wire::Opcode::multi:
    case wire::Opcode::multi_read:
    case wire::Opcode::reconfig:
    case wire::Opcode::auth:
    case wire::Opcode::set_watches:
    case wire::Opcode::set_watches2:
      return {};
    default:
      return wire::Reader(body).read_string();
  }
}

std::int32_t Request::watch_argument() const {
  wire::Reader reader(body);
  (void)reader.read_string();
  return reader.read_int();
}

bool Request::adapt_to(bool has_extensions) {
  is_unpaged = !has_extensions && opcode == wire::Opcode::get_children_page;
  return has_extensions || is_unpaged;
}

zk::Error Request::error(zk::Code code, std::string_view why) const {
  const std::string_view path = server_path();
  const wire::OpcodeInfo* info = wire::find_opcode(std::to_underlying(opcode));
  const std::string_view subject = path.empty() && info != nullptr ? info->name : without_chroot(path, chroot_bytes);
  return zk::Error{.code = code, .message = std::string(subject) + ": " + std::string(why)};
}

std::string_view without_chroot(std::string_view path, std::size_t chroot_bytes) {
  return path.size() > chroot_bytes ? path.substr(chroot_bytes) : "/";
}

}  // namespace quorate::client

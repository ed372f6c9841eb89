#include "zookeeper/replica/front/requests/history_reads.hpp"

#include <memory>
#include <optional>
#include <string>

#include "zookeeper/tree/acl/address.hpp"
#include "zookeeper/wire/zookeeper/replies.hpp"

namespace quorate::replica {
namespace {

// An IPv4 address that is mapped into IPv6 reaches the front in its IPv4 form.
bool is_loopback_client(const Connection& connection) {
  const std::optional<tree::Address> address = tree::parse_address(connection.ip);
  const auto is_in = [&address](std::string_view prefix) {
    return tree::covers(*tree::parse_address_prefix(prefix), *address);
  };
  return address && (is_in("127.0.0.0/8") || is_in("::1"));
}

}  // namespace

bool HistoryReads::execute(Connection& connection, std::int32_t xid, Zxid zxid, ByteView body, bool is_access_trial) {
  // This bounds the memory of pending requests, and is enough for any znode's path.
  constexpr std::size_t body_bytes_max = 64U << 10;
  std::string& out = connection.output.bytes();
  const bool is_offered = config_.has_history || is_access_trial;
  if (!is_offered || body.size() > body_bytes_max) {
    const tree::Status status = is_offered ? tree::Status::bad_arguments : tree::Status::unimplemented;
    wire::encode_header_only(out, {.xid = xid, .zxid = zxid, .status = status});
    return true;
  }
  if (const std::unique_ptr<HistoryAnswer> answer = std::move(connection.history.answer)) {
    wire::Writer writer(out);
    const std::size_t frame = writer.begin_frame();
    writer.write_int(xid);
    writer.write_long(raw(zxid));
    writer.write_int(std::to_underlying(answer->status));
    out.append(answer->body);
    writer.end_frame(frame);
    return true;
  }
  HistoryRequest& request = requests_.emplace_back(connection.self, std::string(body));
  request.is_access_trial = is_access_trial;
  request.is_local = is_loopback_client(connection);
  request.arrival = connection.session.arrival;
  for (const auto& [scheme, id] : connection.credentials()) {
    request.logins.push_back({.scheme = std::string(scheme), .id = std::string(id)});
  }
  connection.history.is_waiting = true;
  return false;
}

void HistoryReads::answer(ConnectionRef ref, HistoryAnswer answer) {
  Connection* connection = table_.find(ref);
  if (connection != nullptr && std::exchange(connection->history.is_waiting, false) && connection->is_serving()) {
    connection->history.answer = std::make_unique<HistoryAnswer>(std::move(answer));
    table_.make_ready(*connection);
  }
}

}  // namespace quorate::replica

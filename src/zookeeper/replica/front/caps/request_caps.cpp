#include "zookeeper/replica/front/caps/request_caps.hpp"

#include <algorithm>
#include <string_view>

#include "zookeeper/replica/common/read_answers.hpp"
#include "zookeeper/replica/front/connections/frames.hpp"
#include "zookeeper/replica/front/requests/carried_reads.hpp"
#include "zookeeper/replica/front/requests/read_barriers.hpp"

namespace quorate::replica {
namespace {

// The reply to a write comes much later, so it is charged in advance. The estimate is one header, plus a path and a
// stat for each operation.
constexpr std::size_t capped_reply_header_bytes = 20;
constexpr std::size_t capped_reply_stat_bytes = 68;

// Whether the operation is exempt from all caps. Logins are exempt because they have their own limits, and because an
// operator must log in to remove a cap.
bool is_never_capped(const wire::OpcodeInfo& info) {
  return info.op_class == wire::OpClass::session || info.op_class == wire::OpClass::connection ||
         info.opcode == wire::Opcode::close_session;
}

}  // namespace

RequestCaps::RequestCaps(const FrontConfig& config, FrontStats& stats, const FrontClock& clock, ConnectionTable& table,
                         ConnectionCloser& closer, ReplyWriter& replies, RequestReader& reader, const CapTable& caps)
    : config_(config),
      stats_(stats),
      clock_(clock),
      table_(table),
      closer_(closer),
      replies_(replies),
      reader_(reader),
      caps_(caps),
      paths_(config.keeper_extensions ? wire::Dialect::keeper : wire::Dialect::guarded) {}

RequestCaps::Client& RequestCaps::client_of(const Connection& connection) {
  clients_.resize(std::max(clients_.size(), table_.slots().size()));
  return clients_[connection.self.slot];
}

bool RequestCaps::admit(Connection& connection, ByteView frame, CapBudgets& budgets) {
  Client& client = client_of(connection);
  charge_reply(connection, client);
  const wire::OpcodeInfo* info = request_in(frame, config_);
  if (!charge_request(connection, client, info, frame, budgets)) {
    return false;
  }
  if (info != nullptr && info->op_class != wire::OpClass::write &&
      (!connection.writes.unanswered.empty() || ReadBarriers::is_needed(connection, info))) {
    // If this read is attached to the next write, all requests up to that write bypass admit(). So attaching is allowed
    // only if none of them is capped.
    connection.writes.attaches_reads =
        client.credentials_seen > 0 && client.own_caps.empty() && !has_capped_requests(connection.input.view());
  }
  return true;
}

bool RequestCaps::charge_request(Connection& connection, Client& client, const wire::OpcodeInfo* info, ByteView frame,
                                 CapBudgets& budgets) {
  if (info == nullptr || is_never_capped(*info) || !connection.auth.is_authenticated) {
    return true;
  }
  if (connection.receiving.consumed >= client.paid_until && !connection.reads.is_sliced()) {
    if (client.was_held && is_ping_overdue(connection)) {
      client.is_held = true;
      return false;  // The client's next input makes the connection ready again.
    }
    if (client.awaits_timer || !pay(connection, client, *info, frame, budgets)) {
      client.awaits_timer = client.was_held = true;
      stats_.requests_delayed_by_caps += std::exchange(client.is_held, true) ? 0U : 1U;
      note_held(connection, client, budgets);
      reader_.answer_waiting_pings(connection, connection.last_zxid);
      return false;
    }
    client.is_held = false;
    client.paid_until = connection.receiving.consumed + 1;
  }
  if (info->op_class != wire::OpClass::write) {
    client.output_before = connection.output.size();
  }
  return true;
}

// Records the delay at most once a second, because a busy client is delayed hundreds of times a second.
void RequestCaps::note_held(const Connection& connection, Client& client, CapBudgets& budgets) const {
  if (clock_.now() >= client.next_note && client.accounts.next_due(clock_.now())) {
    client.next_note = after_ms(clock_.now(), 1000);
    const CapHold hold{
        .client = client_names(connection.credentials()), .session = connection.session.id, .at = clock_.now()};
    client.accounts.note_holds(caps_, hold, budgets);
  }
}

// Whether the client has sent nothing for so long that replies must pause until it pings. kazoo pings only after a
// third of its timeout without any traffic, so a slow trickle of replies would suppress its pings and let its session
// expire. Other clients ping before the limit of 3/8 of the timeout. Counting replies as session activity is no
// alternative, because a frozen client would then keep its locks.
bool RequestCaps::is_ping_overdue(const Connection& connection) const {
  return connection.flow.is_reading && elapsed_us(connection.receiving.received, clock_.now()) >
                                           std::int64_t{connection.session.timeout_ms} * 1000 * 3 / 8;
}

bool RequestCaps::pay(Connection& connection, Client& client, const wire::OpcodeInfo& info, ByteView frame,
                      CapBudgets& budgets) {
  if (std::exchange(client.credentials_seen, connection.credentials().size()) != connection.credentials().size()) {
    client.own_caps = caps_.of_client(connection.credentials());
  }
  charged_ = client.own_caps;
  std::size_t bytes = length_bytes + frame.size();
  if (!charged_.empty() || caps_.has_subtrees()) {
    const std::span<const RequestPaths::Named> paths = paths_.of(info, frame);
    const bool is_write = info.op_class == wire::OpClass::write;
    bytes += is_write ? capped_reply_header_bytes : 0;
    for (const auto& [path, is_recursive] : paths) {
      caps_.add_of_path(path, is_recursive, charged_);
      bytes += is_write ? path.size() + capped_reply_stat_bytes : 0;
    }
    if (is_exempt(connection, paths)) {
      charged_.clear();
    }
  }
  // The initial setWatches of a resumed session is not delayed. A ping reply could otherwise overtake it, and show a
  // zxid whose events have not been sent (I-207).
  const bool sets_watches = info.opcode == wire::Opcode::set_watches || info.opcode == wire::Opcode::set_watches2;
  client.has_begun = client.has_begun || !sets_watches || connection.receiving.consumed > config_.pipeline_bytes_max;
  return client.accounts.pay(caps_, charged_, bytes, /*on_credit=*/!client.has_begun, budgets, clock_.now());
}

// An administrator's requests about caps are never capped (S-218). That includes the query for the server's extensions,
// which a client may send before it lists the caps.
bool RequestCaps::is_exempt(const Connection& connection, std::span<const RequestPaths::Named> paths) const {
  const auto is_about_caps = [](const RequestPaths::Named& named) {
    const std::string_view path = named.path;
    const std::size_t end = tree::members_path.size();
    return (path.starts_with(tree::members_path) && (path.size() == end || path[end] == '/')) ||
           path == wire::extensions_path;
  };
  return !paths.empty() && std::ranges::all_of(paths, is_about_caps) &&
         caps_.is_administrator(connection.credentials());
}

// Whether a subtree cap applies to any of the requests that could be submitted together, up to and including the first
// write.
bool RequestCaps::has_capped_requests(ByteView following) {
  charged_.clear();
  bool has_write = false;
  for (std::size_t count = 0;
       caps_.has_subtrees() && charged_.empty() && !has_write && count <= CarriedReads::count_max; ++count) {
    const std::optional<ByteView> frame = next_frame(following, config_);
    const wire::OpcodeInfo* info = frame ? request_in(*frame, config_) : nullptr;
    if (info == nullptr) {
      break;
    }
    has_write = info->op_class == wire::OpClass::write;
    if (is_never_capped(*info)) {
      continue;
    }
    for (const RequestPaths::Named& named : paths_.of(*info, *frame)) {
      caps_.add_of_path(named.path, named.is_recursive, charged_);
    }
  }
  return !charged_.empty();
}

// Charges the last reply to the client's caps. No output is sent while requests are being served, so the reply's size
// is the growth of the output queue.
void RequestCaps::charge_reply(const Connection& connection, Client& client) {
  if (const std::optional<std::size_t> before = std::exchange(client.output_before, std::nullopt)) {
    client.accounts.owe(connection.output.size() - std::min(*before, connection.output.size()));
  }
}

void RequestCaps::end_slice(const Connection& connection, CapBudgets& budgets) {
  Client& client = client_of(connection);
  charge_reply(connection, client);
  client.accounts.repay(budgets, clock_.now());
  set_timer(connection.self.slot, client.accounts.next_due(clock_.now()));
}

void RequestCaps::set_timer(std::uint32_t slot, std::optional<MonoTime> time) {
  const std::optional<MonoTime> former = std::exchange(clients_[slot].timer, time);
  if (former && former != time) {
    timers_.erase({*former, slot});
  }
  if (time && former != time) {
    timers_.emplace(*time, slot);
  }
}

void RequestCaps::on_closed(const Connection& connection, CapBudgets& budgets) {
  Client& client = client_of(connection);
  set_timer(connection.self.slot, std::nullopt);
  client.accounts.close(budgets, clock_.now());
  client = {};
}

void RequestCaps::release_due(CapBudgets& budgets) {
  while (!timers_.empty() && timers_.begin()->first <= clock_.now()) {
    const std::uint32_t slot = timers_.begin()->second;
    Client& client = clients_[slot];
    if (std::exchange(client.awaits_timer, false)) {
      table_.make_ready(*table_.slots()[slot]);
    }
    client.accounts.repay(budgets, clock_.now());
    set_timer(slot, client.accounts.next_due(clock_.now()));
  }
}

std::optional<MonoTime> RequestCaps::next_due() const {
  return timers_.empty() ? std::nullopt : std::optional(timers_.begin()->first);
}

void RequestCaps::watch_held(CapBudgets& budgets) {
  for (std::size_t slot = 0; slot < clients_.size(); ++slot) {
    Connection& connection = *table_.slots()[slot];
    if (!clients_[slot].is_held || !connection.is_serving()) {
      continue;
    }
    note_held(connection, clients_[slot], budgets);
    const std::int64_t timeout_us = std::int64_t{connection.session.timeout_ms} * 1000;
    const MonoTime heard = std::max(connection.receiving.received, clock_.awake_since());
    if (!connection.flow.is_reading && elapsed_us(heard, clock_.now()) > timeout_us) {
      // The socket has not been read for a whole session timeout, and FlowControl keeps such a session alive.
      // Disconnect, because a dead client would otherwise keep its locks.
      closer_.close(connection, CloseReason::capped_backlog);
    } else if (connection.output.empty() && !connection.reads.is_sliced() &&
               elapsed_us(connection.sending.progressed, clock_.now()) > timeout_us * 2 / 5) {
      // Send an unsolicited ping reply. A client that keeps sending requests sends no pings, and disconnects after two
      // thirds of its timeout without a reply.
      replies_.send_header(connection, {.xid = wire::ping_xid, .zxid = connection.last_zxid});
    }
  }
}

void RequestCaps::on_caps_changed() {
  for (std::size_t slot = 0; slot < clients_.size(); ++slot) {
    Client& client = clients_[slot];
    Connection& connection = *table_.slots()[slot];
    connection.writes.attaches_reads = true;
    if (std::exchange(client.awaits_timer, false)) {
      table_.make_ready(connection);
    }
    client.credentials_seen = 0;
    client.accounts.keep_only(caps_);
  }
  if (caps_.caps().empty()) {  // Without caps this object gets no further calls, so drop its state now.
    clients_.clear();
    timers_.clear();
  }
}

}  // namespace quorate::replica

#include "programs/rsm/member/member_start.hpp"

#include <fmt/format.h>
#include <utility>

#include "programs/rsm/member/application_claim.hpp"
#include "programs/rsm/member/survivor.hpp"
#include "programs/rsm/member/wording.hpp"
#include "replicated_log/host/posix/peer_start.hpp"

namespace quorate::rsm {

namespace {

constexpr int listen_backlog = 128;

Result<std::vector<net::Listener>> open_port(const Settings& settings) {
  const formats::ServerAddress& own = settings.start.cluster.find(settings.start.node)->addresses.front();
  const net::HostPort place =
      settings.listen_address.value_or(net::HostPort{.host = own.host, .port = own.quorum_port});
  const quorate::Result<std::vector<net::Address>> addresses = net::resolve(place.host, place.port);
  std::string trouble = addresses ? "" : addresses.error().message;
  std::vector<net::Listener> listeners;
  for (const net::Address& address : addresses.value_or(std::vector<net::Address>())) {
    quorate::Result<net::Listener> listener = net::Listener::open(address, listen_backlog);
    if (listener) {
      listeners.push_back(std::move(*listener));
    } else if (trouble = listener.error().message; listener.error().code == ErrorCode::busy) {
      // A port that is in use fails the start. Other errors may only mean that the machine has no IPv6.
      listeners.clear();
      break;
    }
  }
  if (listeners.empty()) {
    return error(Code::unusable, "cannot open this member's port: " + trouble);
  }
  return listeners;
}

std::unexpected<Error> error_of(const host::StartFailure& failure) {
  switch (failure.kind) {
    case host::StartFailure::Kind::stopped:
    case host::StartFailure::Kind::new_lines:
      return error(Code::refused, "the member has been closed");
    case host::StartFailure::Kind::damaged:
    case host::StartFailure::Kind::diverged:
      return error(Code::damaged, in_library_words(failure.message));
    case host::StartFailure::Kind::unusable:
    case host::StartFailure::Kind::newer_format:
      break;
  }
  return error(Code::unusable, in_library_words(failure.message));
}

class MemberStart final : public host::PeerStart {
 public:
  MemberStart(const host::PeerOptions& options, const host::WaitHooks& hooks, MachineHost& host, OpenedMember& opened)
      : PeerStart(options, hooks, opened.listeners), host_(host), opened_(opened) {}

  std::optional<quorate::Result<storage::Recovery>> recover(storage::DataDirectory& directory) override {
    opened_.state = std::make_unique<StoredState>(host_);
    host_.clear_scratch();
    return storage::recover(directory, opened_.state->sink(), {});
  }
  quorate::Result<void> rescue(node::StoredLog stored, const node::NewCluster& cluster,
                               const node::WriteFirstSnapshot& write) override {
    return write_first_state(host_, *opened_.state, std::move(stored), cluster, write);
  }
  // `on_waiting` lets Member::open() return early. It is disabled for a wait that may still end with the error
  // `damaged`.
  host::Started<bool> await_leader(const storage::Identity& identity, bool is_endless) override {
    const std::function<void()> on_waiting = hooks().on_waiting;
    if (!is_endless) {
      hooks().on_waiting = [] {};
    }
    host::Started<bool> is_led = PeerStart::await_leader(identity, is_endless);
    hooks().on_waiting = on_waiting;
    return is_led;
  }

 private:
  MachineHost& host_;
  OpenedMember& opened_;
};

}  // namespace

Result<OpenedMember> open_member(const Settings& settings, MachineHost& host, storage::Disk& disk,
                                 const host::WaitHooks& hooks) {
  Result<std::vector<net::Listener>> listeners = open_port(settings);
  if (!listeners) {
    return std::unexpected(std::move(listeners.error()));
  }
  const quorate::Result<bool> claimed = claim_directory(disk, settings.start.paths.data, settings.application);
  if (!claimed) {
    return error(Code::unusable, claimed.error().message);
  }
  OpenedMember opened{.listeners = std::move(*listeners), .data = {}, .state = {}};
  MemberStart start(settings.peers, hooks, host, opened);
  host::Started<host::OpenedData> data = host::open_data(settings.start, disk, start);
  if (!data) {
    return error_of(data.error());
  }
  if (!data->is_sole_voter && settings.start.cluster.servers.size() == 1 && !settings.start.cluster.only_joins) {
    return error(
        Code::invalid,
        "this member belongs to a larger group, but Options::members lists only itself. List the others, or it "
        "would found a second group after losing its disk");
  }
  if (const quorate::Result<void> written =
          *claimed ? quorate::Result<void>() : write_claim(disk, settings.start.paths.data, settings.application);
      !written) {
    return error(Code::unusable, written.error().message);
  }
  if (!*claimed) {
    settings.start.logger.error(fmt::format("{}/{} was damaged or missing, and is written again; check the disk",
                                            settings.start.paths.data, application_file));
  }
  opened.data = std::move(*data);
  return opened;
}

}  // namespace quorate::rsm

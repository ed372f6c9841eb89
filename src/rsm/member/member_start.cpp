#include "rsm/member/member_start.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "base/checksum.hpp"
#include "base/text.hpp"
#include "host/posix/peer_start.hpp"
#include "host/posix/true_random.hpp"
#include "rsm/machine/replicated_machine.hpp"
#include "storage/disk_error.hpp"
#include "storage/whole_file.hpp"

namespace quorate::rsm {

namespace {

constexpr int listen_backlog = 128;
constexpr const char* application_file = "application";

Result<std::vector<net::Listener>> open_port(const Settings& settings) {
  const formats::ServerAddress& own = settings.start.cluster.find(settings.start.node)->addresses.front();
  const quorate::Result<std::vector<net::Address>> addresses = net::resolve(own.host, own.quorum_port);
  std::string trouble = addresses ? "" : addresses.error().message;
  std::vector<net::Listener> listeners;
  for (const net::Address& address : addresses.value_or(std::vector<net::Address>())) {
    quorate::Result<net::Listener> listener = net::Listener::open(address, listen_backlog);
    if (listener) {
      listeners.push_back(std::move(*listener));
    } else if (trouble = listener.error().message; listener.error().code == ErrorCode::busy) {
      listeners.clear();  // Other errors may only mean that the machine has no IPv6.
      break;
    }
  }
  if (listeners.empty()) {
    return error(Code::unusable, "cannot open this member's port: " + trouble);
  }
  return listeners;
}

// The name and its checksum, so that damage can be told from another name.
std::string claim_of(std::string_view application) {
  return fmt::format("{}\n{:016x}\n", application, checksum(application));
}

bool is_claim(const std::string& text) {
  const std::size_t tail_bytes = claim_of("").size();
  return text.size() > tail_bytes && text == claim_of(text.substr(0, text.size() - tail_bytes));
}

quorate::Result<void> write_claim(const Settings& settings, storage::Disk& disk) {
  const auto written =
      storage::write_whole_file(disk, settings.start.paths.data, application_file, claim_of(settings.application));
  return written ? quorate::Result<void>() : std::unexpected(written.error());
}

// The file `application` is written before anything else. Returns false if the directory has an identity, and that file
// is damaged or missing: the recovery then shows whether the data is a member's or a server's.
quorate::Result<bool> claim_directory(const Settings& settings, storage::Disk& disk) {
  const std::string& directory = settings.start.paths.data;
  const quorate::Result<void> made = disk.make_directory(directory);
  const quorate::Result<std::vector<std::string>> names = made ? disk.list(directory) : std::unexpected(made.error());
  if (!names) {
    return std::unexpected(names.error());
  }
  const std::string path = directory + "/" + application_file;
  constexpr std::size_t claim_bytes_max = 512;
  const auto read = storage::read_small_file(disk, path, claim_bytes_max);
  if (!read && !storage::is_damage(read.error())) {
    return std::unexpected(read.error());
  }
  const std::string claim = read.value_or(std::nullopt).value_or(std::string());
  if (claim == claim_of(settings.application)) {
    return true;
  }
  if (is_claim(claim)) {
    return failure(ErrorCode::refused, fmt::format("{} does not name the application \"{}\"; choose another directory",
                                                   path, settings.application));
  }
  if (std::ranges::count(*names, "identity") > 0) {
    return false;
  }
  const auto is_foreign = [](const std::string& name) {
    return name != "lost+found" && !name.starts_with(std::string(application_file) + ".");
  };
  if (const auto found = std::ranges::find_if(*names, is_foreign); found != names->end()) {
    return failure(
        ErrorCode::refused,
        fmt::format("{} holds \"{}\", and is not a member's directory; choose an empty one", directory, *found));
  }
  const quorate::Result<void> written = write_claim(settings, disk);
  return written ? quorate::Result<bool>(true) : std::unexpected(written.error());
}

std::unexpected<Error> error_of(host::StartFailure failure) {
  switch (failure.kind) {
    case host::StartFailure::Kind::stopped:
    case host::StartFailure::Kind::new_lines:
      return error(Code::refused, "the member has been closed");
    case host::StartFailure::Kind::damaged:
    case host::StartFailure::Kind::diverged:
      return error(Code::damaged, std::move(failure.message));
    case host::StartFailure::Kind::unusable:
    case host::StartFailure::Kind::newer_format:
      break;
  }
  return error(Code::unusable, std::move(failure.message));
}

// A member that lists no other one has nobody to repair it, and would wait for ever.
std::optional<host::StartFailure> find_lone_damage(host::StartOptions options, storage::Disk& disk) {
  if (options.cluster.servers.size() > 1) {
    return std::nullopt;
  }
  options.cluster.servers.clear();
  const std::optional<host::StartFailure> refusal = host::predict_refusal(options, disk, /*reads_log=*/true, {});
  if (!refusal || refusal->kind != host::StartFailure::Kind::damaged) {
    return std::nullopt;
  }
  return host::StartFailure{
      .kind = refusal->kind,
      .message =
          fmt::format("the data in {} is damaged, and no other member is listed that could repair it; put back a "
                      "copy of the directory",
                      options.paths.data)};
}

class MemberStart final : public host::PeerStart {
 public:
  MemberStart(const host::PeerOptions& options, const host::WaitHooks& hooks, Factory make, OpenedMember& opened)
      : PeerStart(options, hooks, opened.listeners), make_(make), opened_(opened) {}

  std::optional<quorate::Result<storage::Recovery>> recover(storage::DataDirectory& directory) override {
    opened_.state = std::make_unique<LoadedState>(make_);
    quorate::Result<storage::Recovery> recovery = storage::recover(directory, opened_.state->sink(), {});
    return opened_.state->refusal() ? std::unexpected(*opened_.state->refusal()) : std::move(recovery);
  }
  // Programs fence with Command::index, so the index itself jumps.
  quorate::Result<void> rescue(node::StoredLog stored, const node::NewCluster& cluster,
                               const node::WriteFirstSnapshot& write) override {
    node::hand_to_rescuer(stored.log, stored.header);
    stored.is_forming = false;
    ReplicatedMachine machine(make_, *opened_.state, node::rescuer_config(), std::move(stored), Prng(0));
    node::replay_alone(machine.node(), [&machine] { return machine.node().apply(1); });
    formats::SnapshotHeader header = node::first_header(machine.node(), cluster);
    header.point.index = Index{node::skip_numbers(raw(header.point.index), cluster)};
    const quorate::Result<void> written = write(machine.node(), header);
    return machine.failure() ? failure(ErrorCode::refused, *machine.failure()) : written;
  }
  // A wait that may still end with the error `damaged` must not let Member::open() return early.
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
  Factory make_;
  OpenedMember& opened_;
};

}  // namespace

Result<OpenedMember> open_member(const Settings& settings, Factory make, storage::Disk& disk,
                                 const host::WaitHooks& hooks) {
  Result<std::vector<net::Listener>> listeners = open_port(settings);
  if (!listeners) {
    return std::unexpected(std::move(listeners.error()));
  }
  const quorate::Result<bool> claimed = claim_directory(settings, disk);
  if (!claimed) {
    return error(Code::unusable, claimed.error().message);
  }
  if (std::optional<host::StartFailure> damage = find_lone_damage(settings.start, disk)) {
    return error_of(std::move(*damage));
  }
  OpenedMember opened{.listeners = std::move(*listeners), .data = {}, .state = {}};
  MemberStart start(settings.peers, hooks, make, opened);
  host::Started<host::OpenedData> data = host::open_data(settings.start, disk, start);
  if (!data) {
    return error_of(std::move(data.error()));
  }
  if (!data->is_sole_voter && settings.start.cluster.servers.size() == 1) {
    return error(
        Code::invalid,
        "this member belongs to a larger group, but Options::members lists only itself. List the others, or it "
        "would found a second group after losing its disk");
  }
  if (const quorate::Result<void> written = *claimed ? quorate::Result<void>() : write_claim(settings, disk);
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

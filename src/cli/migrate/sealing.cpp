// The commands of `quorate migrate` that run on a machine of ZooKeeper's.

#include <cerrno>
#include <chrono>
#include <csignal>
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <thread>
#include <tuple>
#include <unistd.h>
#include <utility>

#include "base/text.hpp"
#include "cli/input/input_file.hpp"
#include "cli/migrate/cluster_admin.hpp"
#include "cli/migrate/commands.hpp"
#include "migrate/io/zookeeper_host.hpp"
#include "net/clock.hpp"
#include "server/config/config.hpp"
#include "server/config/migration_config.hpp"
#include "server/config/properties.hpp"
#include "server/process/true_random.hpp"

namespace quorate::cli::migration {
namespace {

constexpr int exit_look_ms = 100;

struct LocalServer {
  migrate::ZooKeeperHost::Options options;
  net::Descriptor lock;  // Two sealers of one server would undo each other's steps.
};

std::string data_directory_in(const std::string& path) {
  const Result<std::vector<server::Property>> properties =
      server::parse_properties(server::read_config_file(path).value_or(""));
  std::string directory;
  for (const server::Property& property : properties.value_or(std::vector<server::Property>())) {
    directory = property.key == "dataDir" ? property.value : directory;
  }
  return directory;
}

Result<LocalServer> find_local_server(const Options& given) {
  constexpr std::size_t myid_bytes_max = 4096;
  Result<server::ZooKeeperFile> file = server::read_zookeeper_file(given.config, server::read_config_file);
  if (!file) {
    return std::unexpected(std::move(file.error()));
  }
  const std::string data = file->values["dataDir"];
  const Result<std::string> myid = read_text_file(data + "/myid", myid_bytes_max);
  const auto id = myid ? parse_number<std::uint64_t>(trimmed(myid->substr(0, myid->find('\n')))) : std::nullopt;
  if (data.empty() || !id || file->ensemble.find(*id) == nullptr) {
    return failure(ErrorCode::invalid,
                   fmt::format("{}/myid is missing, or names none of the servers in {}; use the zoo.cfg of this "
                               "machine's ZooKeeper server",
                               data.empty() ? "dataDir" : data, given.config));
  }
  const std::string directory = data + "/version-2";
  net::Descriptor lock(::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!lock.is_open()) {
    return std::unexpected(net::system_error(("cannot open " + directory).c_str(), errno));
  }
  if (::flock(lock.number(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
    return failure(ErrorCode::busy, fmt::format("a sealer is already running for {}; stop that one first", directory));
  }
  const auto read_ensemble = [path = given.config]() -> Result<migrate::Ensemble> {
    Result<server::ZooKeeperFile> now = server::read_zookeeper_file(path, server::read_config_file);
    return now ? Result<migrate::Ensemble>(std::move(now->ensemble)) : std::unexpected(now.error());
  };
  const std::string logs = file->values["dataLogDir"];
  return LocalServer{.options = {.server = *id,
                                 .data_directory = data,
                                 .log_directory = logs.empty() ? data : logs,
                                 .start_command = given.start_command,
                                 .read_ensemble = read_ensemble,
                                 .say = say,
                                 .data_directory_in = data_directory_in},
                     .lock = std::move(lock)};
}

// A process that was starting may have got past the seal, and an election may overwrite it, so both are checked again.
Result<void> seal_at_once(migrate::ZooKeeperHost& host) {
  constexpr int rounds_max = 600;
  for (int round = 0; round < rounds_max; ++round) {
    const Result<bool> is_running = host.find_process();
    const Result<migrate::VoterHost::SealState> files =
        is_running ? host.read_seal() : std::unexpected(is_running.error());
    if (!files) {
      return std::unexpected(files.error());
    }
    if (files->is_sealed && !*is_running) {
      return {};
    }
    if (const Result<void> done = files->is_sealed ? host.kill() : host.seal({}); !done) {
      return done;
    }
    host.await_exit(files->is_sealed ? 10 * exit_look_ms : 0);
  }
  return failure(ErrorCode::refused, "ZooKeeper's process does not exit");
}

std::string describe_stage(const migrate::Sealer& sealer) {
  using enum migrate::SealerReport::Stage;
  switch (sealer.stage()) {
    case ready:
      return "ready: leave this running, and run quorate migrate switch when every server has a sealer";
    case sealed:
      return "sealed; waiting for the order to stop ZooKeeper";
    case stopped:
      return "ZooKeeper has stopped; waiting for the outcome of the switch";
    default:
      return "not ready: " + sealer.trouble();
  }
}

void warn_and_end(int signal) {
  constexpr std::string_view warning =
      "warning: this ZooKeeper server stays sealed, and cannot start. Run quorate migrate seal here again: it removes "
      "the seal if the switch was aborted\n";
  std::ignore = ::write(STDERR_FILENO, warning.data(), warning.size());
  (void)std::signal(signal, SIG_DFL);
  (void)std::raise(signal);
}

// It ends only with the take-over. Whatever else happens, somebody has to be there to remove the seal.
int serve_as_sealer(ClusterAdmin& admin, migrate::ZooKeeperHost& host, std::uint64_t server) {
  using Next = migrate::Sealer::Next;
  migrate::Sealer sealer(host, server, server::true_random());
  std::string said;
  MonoTime next_complaint{};
  for (bool has_order = false;;) {
    const Next next = sealer.step();
    for (const int signal : {SIGINT, SIGTERM}) {
      (void)std::signal(signal, sealer.stage() >= migrate::SealerReport::Stage::sealed ? warn_and_end : SIG_DFL);
    }
    if (next == Next::finished) {
      say("OK: Quorate has taken over. This ZooKeeper server is stopped, and stays sealed");
      return 0;
    }
    if (next == Next::gave_up) {
      return fail("seal", {.code = ErrorCode::refused, .message = sealer.trouble()});
    }
    if (next != Next::report) {
      host.await_exit(next == Next::wait ? exit_look_ms : 0);
      continue;
    }
    if (std::string line = describe_stage(sealer); has_order && line != said) {
      say(said = std::move(line));
    }
    const MonoTime asked = net::monotonic_now();
    const Result<migrate::SealerOrder> order = admin.report(sealer.report());
    has_order = order.has_value();
    if (order) {
      sealer.receive(*order);
    } else if (asked >= next_complaint) {
      next_complaint = after_ms(asked, 30'000);
      say(said = order.error().message + "; retrying");
    }
    // A step that keeps failing must not be repeated at full speed.
    const bool has_failed = sealer.stage() == migrate::SealerReport::Stage::failed;
    if (!order || has_failed) {
      std::this_thread::sleep_for(std::chrono::milliseconds(exit_look_ms));
    }
  }
}

}  // namespace

int run_seal(const Options& options) {
  (void)std::signal(SIGPIPE, SIG_IGN);  // A lost terminal must not end a sealer in the middle of a switch.
  (void)std::signal(SIGHUP, SIG_IGN);
  const Result<LocalServer> local = find_local_server(options);
  if (!local) {
    return fail("seal", local.error());
  }
  migrate::ZooKeeperHost host(local->options);
  if (options.seals_now && !options.is_confirmed) {
    say("This kills the ZooKeeper server and keeps it from starting again. It is meant for one that is left over after "
        "Quorate has taken over.");
    say("next: add --yes; nothing was changed");
    return 0;
  }
  if (options.seals_now) {
    if (const Result<void> sealed = seal_at_once(host); !sealed) {
      return fail("seal", sealed.error());
    }
    say("OK: this ZooKeeper server is stopped and sealed");
    return 0;
  }
  Result<ClusterAdmin> admin = ClusterAdmin::open(options.connection);
  if (!admin) {
    return fail("seal", admin.error());
  }
  if (options.start_command.empty()) {
    say("warning: without --start-command, you or a supervisor must start ZooKeeper again after an aborted switch");
  }
  return serve_as_sealer(*admin, host, local->options.server);
}

int run_unseal(const Options& options) {
  const Result<LocalServer> local = find_local_server(options);
  if (!local) {
    return fail("unseal", local.error());
  }
  migrate::ZooKeeperHost host(local->options);
  const Result<migrate::VoterHost::SealState> files = host.read_seal();
  if (!files) {
    return fail("unseal", files.error());
  }
  if (!files->is_sealed) {
    say("OK: this ZooKeeper server is not sealed");
    return 0;
  }
  say(files->seal
          ? fmt::format("sealed by Quorate cluster {} in attempt {}", files->seal->cluster_id, files->seal->attempt)
          : "sealed by quorate migrate seal --now");
  if (!options.is_confirmed) {
    say("If that cluster has taken over, or can still do so, both systems would accept writes, and ZooKeeper would "
        "lack Quorate's.");
    say(files->seal ? "next: stop every Quorate server and erase its data, and then add --yes; nothing was changed"
                    : "next: add --yes if quorate migrate status shows the phase following; nothing was changed");
    return 0;
  }
  const Result<void> unsealed = host.unseal();
  if (const Result<void> done = unsealed ? host.forget_seal() : unsealed; !done) {
    return fail("unseal", done.error());
  }
  say("next: do the same on the other ZooKeeper machines, and start ZooKeeper");
  return 0;
}

}  // namespace quorate::cli::migration

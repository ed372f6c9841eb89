#include "programs/cli/play/play.hpp"

#include <CLI/CLI.hpp>
#include <csignal>
#include <cstdint>
#include <cstdio>
#include <memory>
#include <optional>
#include <utility>

#include "programs/cli/connect/terminal.hpp"
#include "programs/cli/input/input_file.hpp"
#include "programs/cli/lab/playground_link.hpp"
#include "programs/cli/play/routes.hpp"
#include "programs/cli/play/run_request.hpp"
#include "programs/server/process/exit_codes.hpp"
#include "simulation/lab/framework/scenario.hpp"
#include "support/net/http/service.hpp"
#include "support/net/signal_reader.hpp"
#include "support/web/assets.hpp"

namespace quorate::cli {
namespace {

constexpr std::size_t linked_scenario_bytes_max = 64U << 10;

// Reads a scenario file, and returns the fragment of the link that opens it.
Result<std::string> link_to_scenario_file(const std::string& file) {
  const auto text = read_text_file(file, linked_scenario_bytes_max);
  if (!text) {
    return std::unexpected(text.error());
  }
  if (const auto request = play::parse_run_request(lab::Fields().add("text", *text).json()); !request) {
    return lab::invalid(file + ": " + request.error().message);
  }
  return playground_fragment(*text);
}

// Checks for a stop signal on a timer. A signal thread is not an option, because replays fork, which is safe only with
// a single thread.
void stop_playground_on_signal(net::http::Service& service, net::SignalReader& signals) {
  constexpr std::int64_t poll_ms = 100;
  service.after(poll_ms, [&service, &signals] {
    if (const auto received = signals.take(); received && *received != SIGHUP) {
      service.stop();
    } else {
      stop_playground_on_signal(service, signals);
    }
  });
}

Result<net::Listener> listen_for_playground(std::uint16_t port) {
  constexpr int backlog = 64;
  const auto addresses = net::resolve("127.0.0.1", port);
  return addresses ? net::Listener::open(addresses->front(), backlog) : std::unexpected(addresses.error());
}

server::ExitCode serve_playground(std::optional<std::uint16_t> port, const std::string& file) {
  if (web::assets().empty()) {
    std::fputs("quorate play: this binary was built without the web pages (QUORATE_CONSOLE=OFF)\n", stderr);
    return server::ExitCode::unexpected;
  }
  const auto fragment = file.empty() ? Result<std::string>() : link_to_scenario_file(file);
  if (!fragment) {
    report("play", fragment.error().message);
    return server::ExitCode::invalid_config;
  }
  net::SignalReader signals;
  auto listener = listen_for_playground(port.value_or(playground_port));
  // A learner often has a playground running already. The printed address is needed to open the file in any case.
  if (!listener && !file.empty() && !port) {
    listener = listen_for_playground(0);
  }
  if (!listener) {
    std::fprintf(stderr, "quorate play: %s; choose another port with --port\n", listener.error().message.c_str());
    return server::ExitCode::cannot_listen;
  }
  const std::string address = net::describe(listener->address());
  // A request body holds a JSON-escaped scenario file and the user's actions.
  net::http::Service service({.body_bytes_max = 4 * lab::scenario_bytes_max});
  if (const auto served = service.serve(std::move(*listener), {.handler = play::playground_handler()}); !served) {
    std::fprintf(stderr, "quorate play: %s\n", served.error().message.c_str());
    return server::ExitCode::unexpected;
  }
  std::printf("The playground is at http://%s/%s\nPress Ctrl-C to stop.\n", address.c_str(), fragment->c_str());
  std::fflush(stdout);
  stop_playground_on_signal(service, signals);
  service.run();
  return server::ExitCode::stopped;
}

}  // namespace

void add_play(CLI::App& app, int& exit_code) {
  CLI::App* command = app.add_subcommand("play", "Watch and break Raft and the lab's other protocols in a browser");
  const auto port = std::make_shared<std::optional<std::uint16_t>>();
  command->add_option("--port", *port, "The port on 127.0.0.1; default 8100, and 0 chooses a free one")->type_name("N");
  const auto file = std::make_shared<std::string>();
  command->add_option("scenario", *file, "A scenario file of at most 64 KiB, which the printed address opens")
      ->type_name("FILE");
  command->callback([port, file, &exit_code] { exit_code = static_cast<int>(serve_playground(*port, *file)); });
}

}  // namespace quorate::cli

#include "cli/play/play.hpp"

#include <CLI/CLI.hpp>
#include <cstdint>
#include <cstdio>
#include <memory>
#include <utility>

#include "cli/play/routes.hpp"
#include "lab/framework/scenario.hpp"
#include "net/http/service.hpp"
#include "server/process/exit_codes.hpp"
#include "server/process/signals.hpp"
#include "web/assets.hpp"

namespace quorate::cli {
namespace {

constexpr std::uint16_t playground_port = 8100;

// Checks for a stop signal on a timer. A signal thread is not an option, because replays fork, which is safe only with
// a single thread.
void stop_playground_on_signal(net::http::Service& service, server::Signals& signals) {
  constexpr std::int64_t poll_ms = 100;
  service.after(poll_ms, [&service, &signals] {
    if (signals.take_stop()) {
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

server::ExitCode serve_playground(std::uint16_t port) {
  if (web::assets().empty()) {
    std::fputs("quorate play: this binary was built without the web pages (QUORATE_CONSOLE=OFF)\n", stderr);
    return server::ExitCode::unexpected;
  }
  server::Signals signals;
  auto listener = listen_for_playground(port);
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
  std::printf("The playground is at http://%s/\nPress Ctrl-C to stop.\n", address.c_str());
  std::fflush(stdout);
  stop_playground_on_signal(service, signals);
  service.run();
  return server::ExitCode::stopped;
}

}  // namespace

void add_play(CLI::App& app, int& exit_code) {
  CLI::App* command = app.add_subcommand("play", "Watch and break Raft and the lab's other protocols in a browser");
  const auto port = std::make_shared<std::uint16_t>(playground_port);
  command->add_option("--port", *port, "The port on 127.0.0.1; default 8100, and 0 chooses a free one")->type_name("N");
  command->callback([port, &exit_code] { exit_code = static_cast<int>(serve_playground(*port)); });
}

}  // namespace quorate::cli

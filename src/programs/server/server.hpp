#pragma once

// The main loop of the process. Each iteration serves the sockets, the client protocol layer, the replica and the log,
// in the order that design chapter 3 describes.

#include <cstdint>
#include <memory>

#include "programs/server/config/config.hpp"
#include "programs/server/process/exit_codes.hpp"
#include "programs/server/process/signals.hpp"
#include "programs/server/startup/start.hpp"
#include "replicated_log/storage/disk.hpp"

namespace quorate::server {

class Loop;
class LoopLink;

class Server {
 public:
  // Binds the ports, then opens and reads the data. Clients may connect when this returns, and are answered once run()
  // serves. `disk` and `signals` must outlive the server. If `signals` is null, use stop() to end the server. `link`,
  // if given, must outlive run(). The admin server uses it to follow the startup and to reach the loop.
  static Started<std::unique_ptr<Server>> start(Config config, storage::Disk& disk, Signals* signals = nullptr,
                                                LoopLink* link = nullptr);
  ~Server();

  // Serves until a stop is requested or the disk fails. Messages about the start and the stop go to the log.
  ExitCode run();
  // Requests a stop. Any thread may call it.
  void stop();

  // Tells the caller what to do after run() has returned, such as starting the server again.
  [[nodiscard]] RestartReason restart_reason() const;

  // Returns the bound client port, which the system chooses if the configuration says 0. Returns 0 on a TLS-only
  // server.
  [[nodiscard]] std::uint16_t port() const;

 private:
  Server(std::unique_ptr<Loop> loop, LoopLink* link);
  std::unique_ptr<Loop> loop_;
  LoopLink* link_;
};

}  // namespace quorate::server

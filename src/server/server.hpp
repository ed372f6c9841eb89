#pragma once

// The process's one loop: sockets, front, replica and log, each turn in the order in which design chapter 3 tells a
// request's journey.

#include <cstdint>
#include <memory>

#include "server/config/config.hpp"
#include "server/process/exit_codes.hpp"
#include "server/process/signals.hpp"
#include "server/startup/start.hpp"
#include "storage/disk.hpp"

namespace quorate::server {

class Loop;
class LoopLink;

class Server {
 public:
  // Takes the port, then opens and reads the data. Clients may connect when it returns; they are answered once run()
  // serves. `disk` and `signals` outlive the server; without signals only stop() ends it. `link`, if given, outlives
  // run(): through it the admin server follows the start and reaches the loop.
  static Started<std::unique_ptr<Server>> start(Config config, storage::Disk& disk, Signals* signals = nullptr,
                                                LoopLink* link = nullptr);
  ~Server();

  // Serves until a stop is asked for or the disk fails. The lines at start and stop are the log's.
  ExitCode run();
  // From any thread.
  void stop();

  // After run().
  [[nodiscard]] Sequel sequel() const;

  [[nodiscard]] std::uint16_t port() const;  // The real one, where the configuration said 0. 0: it is TLS-only.

 private:
  Server(std::unique_ptr<Loop> loop, LoopLink* link);
  std::unique_ptr<Loop> loop_;
  LoopLink* link_;
};

}  // namespace quorate::server

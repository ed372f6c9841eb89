#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "programs/server/admin_port/http/admin_router.hpp"
#include "programs/server/admin_port/http/loop_link.hpp"
#include "programs/server/config/config.hpp"
#include "programs/server/tls/reloading_context.hpp"
#include "replicated_log/host/common/line_limit.hpp"
#include "support/base/result.hpp"
#include "support/net/address.hpp"
#include "support/net/http/service.hpp"
#include "support/net/name_lookup.hpp"

namespace quorate::server {

// Serves the HTTP ports on a dedicated thread. It starts before the data is loaded, so that the probes answer at every
// stage. If a port cannot be opened, it logs a warning and retries every second. The exception is a port that nobody
// has configured and that another program has.
class AdminServer {
 public:
  // Fails only if the key stores for HTTPS cannot be loaded. Without a configured port, no thread is started.
  static Result<std::unique_ptr<AdminServer>> start(const ConfigReading& reading,
                                                    const std::function<void(AdminRouter&)>& add_routes);
  ~AdminServer();
  AdminServer(const AdminServer&) = delete;
  AdminServer& operator=(const AdminServer&) = delete;

  [[nodiscard]] LoopLink& link() { return link_; }

 private:
  explicit AdminServer(ConfigReading reading);
  // `number` is the port's position in the configuration.
  void open_port(std::size_t number);
  void await_name(std::size_t number, const net::NameLookup& lookup);
  void listen_or_retry(std::size_t number, const Result<std::vector<net::Address>>& addresses);
  Result<void> listen(const HttpPortConfig& config, const std::vector<net::Address>& addresses);
  void complain(std::string_view peer_host, std::string_view reason);

  const ConfigReading reading_;
  std::unique_ptr<ReloadingContext> tls_;
  std::unique_ptr<ReloadingContext> metrics_tls_;
  LoopLink link_;
  net::http::Service service_;
  AdminRouter router_;
  std::vector<MonoTime> next_warnings_;  // Indexed like the configured ports.
  host::LineLimit complaints_;
  std::thread thread_;
};

}  // namespace quorate::server

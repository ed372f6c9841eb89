#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "simulation/sim/zookeeper/replica_server.hpp"
#include "support/net/http/message.hpp"
#include "zookeeper/http_api/host.hpp"
#include "zookeeper/http_api/reads/fresh_reads.hpp"
#include "zookeeper/http_api/reads/tree_follower.hpp"
#include "zookeeper/http_api/service/service.hpp"
#include "zookeeper/tree/access/access_table.hpp"

namespace quorate::sim {

// Runs the production HTTP API on one simulated machine. The HTTP thread and the main loop are both the scheduler's, so
// they pause and end with the server's process. A process gets its http_api::Service with its first request.
class ApiHost final : private http_api::Host, private http_api::MainLoop, private ClientEnd {
 public:
  ApiHost(const Surroundings& around, ReplicaServer& server, Prng prng);
  ~ApiHost() override;

  // Passes a request of a caller with a login to the API. If the process is down or ends first, `responder` is dropped.
  void answer(std::string_view route, const net::http::Request& request, const net::http::Responder& responder);
  // Whether a load balancer's health check would pass.
  [[nodiscard]] bool is_ready() const { return server_.is_serving() && !server_.is_paused() && !is_stale(); }
  [[nodiscard]] bool has_drifted() const { return server_.clock().has_drifted(); }
  // Sets how many of 1,000 replies to the gateway are lost together with their link, as when a server sheds clients.
  void set_breaks_per_mille(std::uint64_t breaks) { breaks_per_mille_ = breaks; }
  [[nodiscard]] std::uint64_t broken_links() const { return broken_links_; }

 private:
  struct Link;

  void begin_process();
  void end_process();
  void tick();
  void run_later(std::int64_t delay_us, Task task, bool is_on_loop);
  void notify(ConnectionId id);

  [[nodiscard]] MonoTime now() const override { return service_ ? server_.local_time() : MonoTime{}; }
  [[nodiscard]] const http_api::Settings& settings() const override { return settings_; }
  [[nodiscard]] std::uint64_t random() override { return prng_.next_u64(); }
  [[nodiscard]] bool has_leader() const override;
  [[nodiscard]] std::shared_ptr<const tree::AccessTable> logins() const override { return logins_; }
  [[nodiscard]] std::optional<http_api::HttpRefusal> refusal(http_api::Access /*access*/,
                                                             const http_api::Caller& /*caller*/) const override {
    return std::nullopt;
  }
  void audit(const http_api::Caller& /*caller*/, std::string_view /*operation*/, bool /*is_success*/,
             std::string_view /*znode*/) override {}
  void post(Task task) override;
  bool post_to_loop(std::move_only_function<void(http_api::MainLoop&)> task) override;
  void after(std::int64_t delay_ms, Task task) override;
  [[nodiscard]] std::unique_ptr<http_api::Connection> connect(const http_api::Caller& caller, bool is_borrowed,
                                                              std::function<void()> on_ready) override;
  void execute(Work /*work*/, Task task) override { post(std::move(task)); }
  // Only reads of the history wait, and these servers keep none.
  [[nodiscard]] bool wait(const std::function<void(std::shared_ptr<void>)>& /*start*/) override { return false; }

  [[nodiscard]] replica::Replica& replica() override { return server_.process().replica(); }
  [[nodiscard]] bool is_stale() const override { return !server_.takes_clients() || !has_leader(); }
  void await_fresh(bool by_lease, std::function<void(http_api::MainLoop&, bool is_fresh)> done) override;
  [[nodiscard]] http_api::TreeFollower& follower() override { return *follower_; }
  [[nodiscard]] replica::CapBudgets& cap_budgets() override { return server_.process().cap_budgets(); }
  void count_delay_by_cap() override {}
  [[nodiscard]] replica::TrafficSample& traffic() override { return traffic_; }
  void ask_history(replica::HistoryRequest /*request*/, std::move_only_function<void(Page)> done) override {
    done(std::unexpected(tree::Status::unimplemented));
  }

  void receive(ConnectionId connection, ByteView bytes) override;
  void closing(ConnectionId connection, replica::CloseReason reason) override;
  void hung_up(ConnectionId connection) override;

  Surroundings around_;
  ReplicaServer& server_;
  Prng prng_;
  http_api::Settings settings_;
  const std::int64_t hop_us_;  // How long a task takes to reach another thread.
  const std::shared_ptr<const tree::AccessTable> logins_ = std::make_shared<tree::AccessTable>();
  replica::TrafficSample traffic_;
  std::uint64_t breaks_per_mille_ = 0;
  std::uint64_t broken_links_ = 0;
  std::uint64_t last_task_ = 0;
  // These belong to the running process. The tasks are kept here, so that none outlives it in the scheduler.
  std::map<std::uint64_t, Task> tasks_;
  std::map<ConnectionId, Link*> links_;
  std::optional<http_api::TreeFollower> follower_;
  std::unique_ptr<http_api::FreshReads> fresh_reads_;
  std::unique_ptr<http_api::Service> service_;
};

}  // namespace quorate::sim

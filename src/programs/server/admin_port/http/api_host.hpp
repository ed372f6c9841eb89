#pragma once

#include <array>
#include <memory>
#include <mutex>

#include "programs/server/admin_port/http/login_rules.hpp"
#include "support/net/http/service.hpp"
#include "support/net/rate_limiter.hpp"
#include "zookeeper/http_api/cluster/cluster_host.hpp"
#include "zookeeper/http_api/service/service.hpp"

namespace quorate::server {

// Runs the HTTP API in a real server: it supplies the clock, the threads and the socket pairs.
class ApiHost final : public http_api::Host, public http_api::ClusterHost {
 public:
  ApiHost(const Config& config, net::http::Service& http, LoopLink& loop, const LoginRules& rules);

  [[nodiscard]] http_api::Service& service() { return service_; }

  // Reads the parameters of a request, and calls `then` on the HTTP thread, possibly before it returns. A large body is
  // parsed on another thread, so that no shape of it can delay a keep-alive (W-704).
  void parse(const http_api::ApiRoute* route, const net::http::Request& request, const net::http::Responder& responder,
             std::function<void(const net::http::Request&, const http_api::ApiCall&)> then);

  [[nodiscard]] MonoTime now() const override;
  [[nodiscard]] const http_api::Settings& settings() const override { return settings_; }
  [[nodiscard]] std::uint64_t random() override;
  [[nodiscard]] bool has_leader() const override { return loop_.vitals(now()).has_leader; }
  [[nodiscard]] PublishedAccess::Logins logins() const override { return loop_.access().logins(); }
  [[nodiscard]] std::optional<HttpRefusal> refusal(Access access, const Caller& caller) const override {
    return rules_.refusal(access, caller);
  }
  // Writes "console:OPERATION" to the audit log, and a success also to the server's log, at a limited rate.
  void audit(const Caller& caller, std::string_view operation, bool is_success, std::string_view znode) override;
  void post(Task task) override { http_.post(std::move(task)); }
  bool post_to_loop(std::move_only_function<void(http_api::MainLoop&)> task) override;
  void after(std::int64_t delay_ms, Task task) override { http_.after(delay_ms, std::move(task)); }
  [[nodiscard]] std::unique_ptr<http_api::Connection> connect(const Caller& caller, bool is_borrowed,
                                                              std::function<void()> on_ready) override;
  void execute(Work work, Task task) override;
  [[nodiscard]] bool wait(const std::function<void(std::shared_ptr<void>)>& start) override;

  [[nodiscard]] NodeId self() const override { return config_.node; }
  [[nodiscard]] WallTime wall_time() const override;
  [[nodiscard]] bool has_loop() const override { return loop_.vitals(now()).stage == admin::Stage::running; }
  [[nodiscard]] formats::ServerReports reports() const override { return loop_.reports(); }
  bool post_to_cluster(std::move_only_function<void(http_api::ClusterLoop&)> task) override;

 private:
  const Config& config_;
  net::http::Service& http_;
  LoopLink& loop_;
  const LoginRules& rules_;
  const http_api::Settings settings_;
  std::size_t unparsed_bytes_ = 0;  // HTTP thread only.
  std::mutex log_mutex_;
  net::RateLimiter log_rate_{1'000'000, 100};  // Keeps an application's writes from flooding the server's log.
  http_api::Service service_{*this, this};
  std::array<std::unique_ptr<Worker>, 3> executors_;  // Declared last, because their tasks use the other members.
};

[[nodiscard]] http_api::ClusterLoop cluster_loop_of(LoopView& view);

}  // namespace quorate::server

#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "simulation/sim/checkers/report.hpp"
#include "simulation/sim/http/api_host.hpp"

namespace quorate::sim {

struct HttpRequest {
  std::string_view route{};
  std::vector<net::http::Field> query{};  // A request with a query is a GET.
  std::string body{};
  std::int64_t timeout_ms = 0;  // The caller hangs up after this long.
  bool is_repeatable = true;    // The manual allows sending it twice.
  bool is_spared = false;       // It meets no fault on its way.
};

struct HttpAnswer {
  // Returns a string or a number of the outermost object as text, or "" if there is none.
  [[nodiscard]] std::string field(std::string_view name) const;
  [[nodiscard]] std::int64_t number(std::string_view name) const;
  [[nodiscard]] bool is_ok() const { return status == 200; }
  // The error code. It is empty after a success, and if the API's answer has not arrived.
  [[nodiscard]] std::string error() const { return field("error"); }

  int status = 0;
  std::string body{};
  MonoTime sent_at{};
  bool has_drifted = false;  // The clock of the server that has answered has run at a wrong rate.
};

// Carries HTTP requests to the servers, each to any of them. Until stop_faults(), it loses and delays requests and
// answers, sends repeatable requests twice, and does not always tell a server that a caller has hung up.
class LoadBalancer {
 public:
  using Done = std::function<void(const HttpAnswer&)>;

  LoadBalancer(const Surroundings& around, Prng prng);

  void add(ReplicaServer& server);
  // Calls `done` once, with the first answer or at the timeout.
  void send(const HttpRequest& request, Done done);
  void stop_faults();
  void add_to(Report& report) const;

 private:
  struct Exchange;

  [[nodiscard]] ApiHost& choose(bool checks_health);
  void forward(const std::shared_ptr<Exchange>& exchange, ApiHost& host, std::int64_t delay_us);
  [[nodiscard]] bool strikes(const HttpRequest& request);
  [[nodiscard]] std::int64_t draw_delay_us(const HttpRequest& request);

  Surroundings around_;
  Prng prng_;
  std::deque<ApiHost> hosts_;
  std::uint64_t faults_per_mille_;
  std::uint64_t repeats_per_mille_;
  std::uint64_t breaks_per_mille_;
  bool has_faults_ = true;
  std::uint64_t lost_requests_ = 0;
  std::uint64_t lost_answers_ = 0;
  std::uint64_t repeats_ = 0;
};

}  // namespace quorate::sim

#include "simulation/sim/http/load_balancer.hpp"

#include <fmt/format.h>
#include <utility>

#include "zookeeper/http_api/routes/api_parameters.hpp"

namespace quorate::sim {

// The outermost object's members are the lines with one level of indentation (JsonStyle::admin_server).
std::string HttpAnswer::field(std::string_view name) const {
  const std::string key = fmt::format("\n  \"{}\" : ", name);
  const std::size_t at = body.find(key);
  if (at == std::string::npos) {
    return "";
  }
  const std::string_view rest = std::string_view(body).substr(at + key.size());
  return std::string(rest.starts_with('"') ? rest.substr(1, rest.find('"', 1) - 1)
                                           : rest.substr(0, rest.find_first_of(",\n")));
}

std::int64_t HttpAnswer::number(std::string_view name) const {
  return http_api::parse_api_integer(field(name)).value_or(0);
}

// One request of a caller, which may reach several servers.
struct LoadBalancer::Exchange {
  void finish(HttpAnswer answer) {
    if (done) {
      answer.sent_at = sent_at;
      signals->has_hung_up = tells_of_hang_up;
      std::exchange(done, nullptr)(answer);
    }
  }

  HttpRequest request;
  Done done;
  MonoTime sent_at{};
  bool tells_of_hang_up = true;
  std::shared_ptr<net::http::RequestSignals> signals = std::make_shared<net::http::RequestSignals>();
};

LoadBalancer::LoadBalancer(const Surroundings& around, Prng prng)
    : around_(around),
      prng_(prng),
      faults_per_mille_(prng_.below(60)),
      repeats_per_mille_(prng_.below(500)),
      breaks_per_mille_(prng_.below(50)) {}

void LoadBalancer::add(ReplicaServer& server) {
  hosts_.emplace_back(around_, server, Prng(prng_.next_u64())).set_breaks_per_mille(breaks_per_mille_);
}

void LoadBalancer::stop_faults() {
  has_faults_ = false;
  for (ApiHost& host : hosts_) {
    host.set_breaks_per_mille(0);
  }
}

void LoadBalancer::send(const HttpRequest& request, Done done) {
  const bool is_exposed = has_faults_ && !request.is_spared;
  const auto exchange = std::make_shared<Exchange>(Exchange{.request = request,
                                                            .done = std::move(done),
                                                            .sent_at = around_.scheduler.now(),
                                                            .tells_of_hang_up = !is_exposed || prng_.chance(2, 3)});
  around_.scheduler.after(request.timeout_ms * 1000, [exchange] { exchange->finish({}); });
  ApiHost& host = choose(!is_exposed || prng_.chance(3, 4));
  forward(exchange, host, 0);
  if (is_exposed && request.is_repeatable && prng_.chance(repeats_per_mille_, 1000)) {
    ++repeats_;
    // Most copies come so soon that they race with the original.
    const std::int64_t delay_us_max = prng_.chance(1, 2) ? 1000 : 20'000;
    ApiHost& second = prng_.chance(1, 3) ? host : choose(/*checks_health=*/true);
    forward(exchange, second, prng_.between(0, delay_us_max));
  }
}

ApiHost& LoadBalancer::choose(bool checks_health) {
  const std::size_t first = prng_.below(hosts_.size());
  for (std::size_t step = 0; checks_health && step < hosts_.size(); ++step) {
    if (ApiHost& host = hosts_[(first + step) % hosts_.size()]; host.is_ready()) {
      return host;
    }
  }
  return hosts_[first];
}

// A responder is also answered by its destruction, even at the end of the run, so it uses nothing but the scheduler.
void LoadBalancer::forward(const std::shared_ptr<Exchange>& exchange, ApiHost& host, std::int64_t delay_us) {
  const HttpRequest& request = exchange->request;
  if (strikes(request)) {
    ++lost_requests_;
    return;
  }
  const bool loses_answer = strikes(request);
  lost_answers_ += loses_answer ? 1U : 0U;
  const auto receiver = [&scheduler = around_.scheduler, &host, exchange, loses_answer,
                         back_us = draw_delay_us(request)](net::http::Response response) {
    if (!loses_answer) {
      scheduler.after(back_us, [&host, exchange, status = response.status, body = std::move(response.body)] {
        exchange->finish({.status = status, .body = body, .has_drifted = host.has_drifted()});
      });
    }
  };
  around_.scheduler.after(delay_us + draw_delay_us(request), [&host, exchange, receiver] {
    net::http::Request sent;
    sent.method = exchange->request.query.empty() ? "POST" : "GET";
    sent.query = exchange->request.query;
    sent.body = exchange->request.body;
    host.answer(exchange->request.route, sent, net::http::Responder(receiver, exchange->signals));
  });
}

bool LoadBalancer::strikes(const HttpRequest& request) {
  return has_faults_ && !request.is_spared && prng_.chance(faults_per_mille_, 1000);
}

std::int64_t LoadBalancer::draw_delay_us(const HttpRequest& request) {
  constexpr std::int64_t late_us_max = 4'000'000;
  return prng_.between(50, strikes(request) ? late_us_max : 300);
}

void LoadBalancer::add_to(Report& report) const {
  report.goals["HTTP: requests lost"] += lost_requests_;
  report.goals["HTTP: answers lost"] += lost_answers_;
  report.goals["HTTP: requests sent twice"] += repeats_;
  for (const ApiHost& host : hosts_) {
    report.goals["HTTP: links broken before a reply"] += host.broken_links();
  }
}

}  // namespace quorate::sim

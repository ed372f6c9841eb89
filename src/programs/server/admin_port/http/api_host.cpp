#include "programs/server/admin_port/http/api_host.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <fmt/format.h>
#include <future>
#include <sys/socket.h>
#include <utility>

#include "programs/server/admin_port/cluster/cluster_monitor.hpp"
#include "programs/server/admin_port/status/ensemble_status.hpp"
#include "programs/server/config/loop_config.hpp"
#include "programs/server/disk/history_service.hpp"
#include "programs/server/migration/migration_service.hpp"
#include "programs/server/process/audit_log.hpp"
#include "programs/server/process/logging.hpp"
#include "programs/server/process/version.hpp"
#include "replicated_log/host/posix/true_random.hpp"
#include "support/net/clock.hpp"

namespace quorate::server {

namespace {

class ApiLoop final : public http_api::MainLoop {
 public:
  explicit ApiLoop(LoopView& view) : view_(view) {}

  replica::Replica& replica() override { return view_.replica; }
  [[nodiscard]] bool is_stale() const override {
    return view_.peers != nullptr && !has_service(view_.replica, view_.config.cluster, view_.now);
  }
  void await_fresh(bool by_lease, std::function<void(MainLoop&, bool)> done) override {
    auto then = [view = view_, done = std::move(done)](bool is_fresh) mutable {
      ApiLoop loop(view);
      done(loop, is_fresh);
    };
    view_.fresh_reads.await(by_lease, std::move(then), view_.now);
  }
  http_api::TreeFollower& follower() override { return view_.follower; }
  replica::CapBudgets& cap_budgets() override { return view_.admin.cap_budgets(); }
  void count_delay_by_cap() override { view_.admin.count_delay_by_cap(); }
  replica::TrafficSample& traffic() override { return view_.admin.http_traffic(); }
  void ask_history(replica::HistoryRequest request, std::move_only_function<void(Page)> done) override {
    view_.history.ask(std::move(request), std::move(done));
  }

 private:
  LoopView& view_;
};

// The HTTP thread's end of a socket pair.
struct LocalConnection final : http_api::Connection {
  LocalConnection(net::http::Service& service, int descriptor) : http(service), stream(net::Descriptor(descriptor)) {}
  ~LocalConnection() override { http.unwatch(watch); }

  net::Transfer read(std::span<char> into) override { return stream.read(into); }
  net::Transfer send(ByteView bytes) override { return stream.send(bytes); }
  [[nodiscard]] replica::CloseReason close_reason() const override { return *close_report; }

  net::http::Service& http;
  net::Stream stream;
  std::uint64_t watch = 0;
  CloseReport close_report = std::make_shared<CloseReport::element_type>();
};

// If there are few or no extra connections for long polls, waiters may use half of the ordinary ones. The other half
// stays free for probes and the console.
http_api::Settings api_settings_of(const Config& config, const net::http::Limits& limits) {
  const std::size_t waiting_max = std::max(limits.long_polls_max, limits.connections_max / 2);
  return {.version = std::string(version()),
          .request_bytes_max = config.frame_bytes_max,
          .digest_algorithm = config.digest_algorithm,
          .owners = owners_of(config),
          .requests_max = limits.connections_max + limits.long_polls_max,
          .waiting_max = waiting_max,
          .is_short_of_descriptors = waiting_max < net::http::long_polls_for(SIZE_MAX)};
}

}  // namespace

ApiHost::ApiHost(const Config& config, net::http::Service& http, LoopLink& loop, const LoginRules& rules)
    : config_(config), http_(http), loop_(loop), rules_(rules), settings_(api_settings_of(config, http.limits())) {}

void ApiHost::parse(const http_api::ApiRoute* route, const net::http::Request& request,
                    const net::http::Responder& responder,
                    std::function<void(const net::http::Request&, const http_api::ApiCall&)> then) {
  constexpr std::size_t small_bytes_max = 16U << 10;
  if (request.body.size() <= small_bytes_max) {
    then(request, http_api::ApiCall(route, request, responder));
    return;
  }
  // A change without any kind of login is refused whatever its body says.
  const bool is_doomed = route != nullptr && route->is_post && route->access != Access::anyone &&
                         !request.header("authorization") && request.client_subject.empty();
  if (is_doomed || unparsed_bytes_ >= http_.limits().held_bytes_max) {
    net::http::Request blank;
    blank.peer_host = request.peer_host;
    const http_api::ApiCall call(route, blank, responder);
    if (is_doomed) {
      then(request, call);
    } else {
      call.fail(503, "Busy", "Too many large requests are waiting. Try again.");
    }
    return;
  }
  unparsed_bytes_ += request.body.size();
  execute(Work::bodies, [this, route, kept = net::http::Request(request), responder, then = std::move(then)]() mutable {
    http_api::ApiCall call(route, kept, responder);
    post([this, parsed = std::move(kept), call = std::move(call), then = std::move(then)] {
      unparsed_bytes_ -= parsed.body.size();
      then(parsed, call);
    });
  });
}

MonoTime ApiHost::now() const {
  return net::monotonic_now();
}

std::uint64_t ApiHost::random() {
  return host::true_random();
}

void ApiHost::audit(const Caller& caller, std::string_view operation, bool is_success, std::string_view znode) {
  const std::string user = caller.user();
  if (const std::lock_guard lock(log_mutex_); is_success && log_rate_.take_token(std::string(operation), now())) {
    log_info(fmt::format("console request {} by {} from {}{}{}", operation, user, caller.ip, znode.empty() ? "" : ": ",
                         znode));
  }
  if (config_.audit) {
    config_.audit->write({.user = user,
                          .ip = caller.ip,
                          .operation = fmt::format("console:{}", operation),
                          .znode = std::string(znode),
                          .result = is_success ? "success" : "failure"});
  }
}

bool ApiHost::post_to_loop(std::move_only_function<void(http_api::MainLoop&)> task) {
  return loop_.post([run = std::move(task)](LoopView& view) mutable {
    ApiLoop loop(view);
    run(loop);
  });
}

std::unique_ptr<http_api::Connection> ApiHost::connect(const Caller& caller, bool is_borrowed,
                                                       std::function<void()> on_ready) {
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends.data()) != 0) {
    return nullptr;
  }
  auto connection = std::make_unique<LocalConnection>(http_, ends[0]);
  NewClient client{.stream = net::Stream(net::Descriptor(ends[1])),
                   .host = caller.ip,
                   .identity = caller.identity,
                   .close_report = connection->close_report,
                   .is_borrowed = is_borrowed};
  const Result<std::uint64_t> watch = http_.watch(ends[0], std::move(on_ready));
  if (!watch) {
    return nullptr;
  }
  connection->watch = *watch;
  loop_.post([arriving = std::move(client)](LoopView& view) mutable { view.admit_client(std::move(arriving)); });
  return connection;
}

void ApiHost::execute(Work work, Task task) {
  std::unique_ptr<Worker>& executor = executors_.at(std::to_underlying(work));
  if (!executor) {
    constexpr std::array names{"api-history", "api-dump", "api-bodies"};
    executor = std::make_unique<Worker>(names.at(std::to_underlying(work)), Worker::Priority::normal);
  }
  executor->post(std::move(task));
}

// A stopped loop never answers, and the process cannot exit while this thread waits.
bool ApiHost::wait(const std::function<void(std::shared_ptr<void>)>& start) {
  constexpr std::chrono::milliseconds loop_check{50};
  const auto promise = std::make_shared<std::promise<void>>();
  const std::future<void> ended = promise->get_future();
  start(std::shared_ptr<void>(promise.get(), [promise](void*) { promise->set_value(); }));
  const MonoTime deadline = after_ms(now(), http_api::call_ms_max);
  while (ended.wait_for(loop_check) != std::future_status::ready) {
    if (now() >= deadline || !has_loop()) {
      return false;
    }
  }
  return true;
}

WallTime ApiHost::wall_time() const {
  return net::wall_now();
}

bool ApiHost::post_to_cluster(std::move_only_function<void(http_api::ClusterLoop&)> task) {
  return loop_.post([run = std::move(task)](LoopView& view) mutable {
    http_api::ClusterLoop loop = cluster_loop_of(view);
    run(loop);
  });
}

http_api::ClusterLoop cluster_loop_of(LoopView& view) {
  return {.replica = view.replica,
          .cluster = view.cluster,
          .self = view.config.node,
          .now = view.now,
          .election_ms = view.config.cluster.election_ms,
          .has_migration = view.migration != nullptr,
          .coordinator = view.migration != nullptr ? view.migration->coordinator() : nullptr,
          .find_step = std::bind_front(&HistoryService::find_step, &view.history)};
}

}  // namespace quorate::server

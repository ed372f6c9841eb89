#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "replicated_log/formats/feature_level.hpp"
#include "zookeeper/history/disclosure/disclosure.hpp"
#include "zookeeper/history/recorder.hpp"
#include "zookeeper/http_api/host.hpp"
#include "zookeeper/http_api/reads/tree_follower.hpp"
#include "zookeeper/replica/testing/harness.hpp"
#include "zookeeper/tree/access/access_table.hpp"
#include "zookeeper/wire/zookeeper/client/changes.hpp"

namespace quorate::http_api::testing {

// Runs the API on one thread, beside a standalone server in memory that records its history. Time passes only in
// step().
class MemoryHost final : public Host, public MainLoop {
 public:
  MemoryHost() { server.front.share_cap_budgets(budgets_); }

  // Runs what is due and one turn of the server, and lets `step_ms` pass.
  void step() {
    while (!tasks_.empty() && tasks_.begin()->first <= now()) {
      tasks_.extract(tasks_.begin()).mapped()();
    }
    server.turn();
    for (const auto& [key, link] : links_) {
      look_at(key, *link);
    }
    if (!work_.empty() && !std::exchange(is_working_, true)) {
      work_.front()();
      work_.pop_front();
      is_working_ = false;
    }
    follower_.tick(now());
    server.advance_ms(step_ms);
  }
  // Drops the tasks. Call it before the http_api::Service is destroyed.
  void stop() {
    work_.clear();
    while (!tasks_.empty()) {
      (void)tasks_.extract(tasks_.begin());
    }
  }

  [[nodiscard]] MonoTime now() const override { return server.now; }
  [[nodiscard]] const Settings& settings() const override { return settings_; }
  [[nodiscard]] std::uint64_t random() override { return prng_.next_u64(); }
  [[nodiscard]] bool has_leader() const override { return true; }
  [[nodiscard]] std::shared_ptr<const tree::AccessTable> logins() const override {
    return std::make_shared<tree::AccessTable>(server.replica.tree().access());
  }
  [[nodiscard]] std::optional<HttpRefusal> refusal(Access access, const Caller& caller) const override {
    const bool is_refused = enforces_login && access != Access::anyone && !caller.identity;
    return is_refused ? std::optional(HttpRefusal{401, "LoginRequired", "Log in."}) : std::nullopt;
  }
  void audit(const Caller& /*caller*/, std::string_view /*operation*/, bool /*is_success*/,
             std::string_view /*znode*/) override {}
  void post(Task task) override { after(0, std::move(task)); }
  bool post_to_loop(std::move_only_function<void(MainLoop&)> task) override {
    post([this, run = std::move(task)]() mutable { run(*this); });
    return true;
  }
  void after(std::int64_t delay_ms, Task task) override { tasks_.emplace(after_ms(now(), delay_ms), std::move(task)); }
  [[nodiscard]] std::unique_ptr<Connection> connect(const Caller& caller, bool /*is_borrowed*/,
                                                    std::function<void()> on_ready) override {
    auto link = std::make_unique<Link>(*this, server.open(caller.ip), std::move(on_ready));
    if (caller.identity) {
      (void)server.front.add_identity(link->ref, *caller.identity);
    }
    return link;
  }
  void execute(Work /*work*/, Task task) override { work_.push_back(std::move(task)); }
  [[nodiscard]] bool wait(const std::function<void(std::shared_ptr<void>)>& start) override {
    const std::shared_ptr<void> pending = std::make_shared<char>();
    start(pending);
    for (const MonoTime end = after_ms(now(), call_ms_max); pending.use_count() > 1 && now() < end;) {
      step();
    }
    return pending.use_count() == 1;
  }

  [[nodiscard]] replica::Replica& replica() override { return server.replica; }
  [[nodiscard]] bool is_stale() const override { return false; }
  void await_fresh(bool /*by_lease*/, std::function<void(MainLoop&, bool is_fresh)> done) override {
    post([this, then = std::move(done)] { then(*this, has_quorum); });
  }
  [[nodiscard]] TreeFollower& follower() override { return follower_; }
  [[nodiscard]] replica::CapBudgets& cap_budgets() override { return budgets_; }
  void count_delay_by_cap() override {}
  [[nodiscard]] replica::TrafficSample& traffic() override { return traffic_; }
  void ask_history(replica::HistoryRequest request, std::move_only_function<void(Page)> done) override {
    const tree::Tree& tree = server.replica.tree();
    wire::ChangesRequest asked = wire::decode_changes_request(request.body).value_or(wire::ChangesRequest());
    if (!tree.permits(request.credentials(), asked.path, tree::Right::exists)) {
      done(std::unexpected(tree::Status::no_auth));
      return;
    }
    asked.concealed_through = history::concealed_through(history::Audience::local, request.is_local, request.arrival,
                                                         request.credentials(), tree);
    zk::ChangePage page = recorder_.find(asked);
    history::disclose(page, asked, request.credentials(), tree, recorder_);
    done(std::move(page));
  }

  replica::testing::Server server{{.feature_level = formats::release_feature_level}};
  bool enforces_login = false;
  bool has_quorum = true;  // Read barriers pass.
  std::int64_t step_ms = 2;
  std::string sent;  // All that the links have sent to the server.

 private:
  struct Link final : Connection {
    Link(MemoryHost& owner, replica::ConnectionRef connection, std::function<void()> ready)
        : host(owner), ref(connection), on_ready(std::move(ready)) {
      host.links_[replica::testing::Server::key_of(ref)] = this;
    }
    ~Link() override {
      host.links_.erase(replica::testing::Server::key_of(ref));
      host.server.front.closed(ref);
    }
    Link(const Link&) = delete;
    Link& operator=(const Link&) = delete;

    net::Transfer read(std::span<char> into) override {
      std::string& input = host.server.received[replica::testing::Server::key_of(ref)];
      const std::size_t bytes = input.copy(into.data(), into.size());
      input.erase(0, bytes);
      return {.bytes = bytes, .blocked = bytes == 0 && !reason, .ended = bytes == 0 && reason.has_value()};
    }
    net::Transfer send(ByteView bytes) override {
      host.sent += bytes;
      host.server.send(ref, bytes);
      return {.bytes = bytes.size()};
    }
    [[nodiscard]] replica::CloseReason close_reason() const override {
      return reason.value_or(replica::CloseReason::none);
    }

    MemoryHost& host;
    replica::ConnectionRef ref;
    std::function<void()> on_ready;
    std::optional<replica::CloseReason> reason;  // It is set once the server has closed the connection.
  };

  void look_at(std::uint64_t key, Link& link) {
    const bool has_ended = !link.reason && server.is_closed(link.ref);
    if (has_ended) {
      link.reason = server.fates.at(link.ref.slot).reason;
    }
    if (has_ended || !server.received[key].empty()) {
      post([this, key] {
        if (const auto found = links_.find(key); found != links_.end()) {
          const std::function<void()> on_ready = found->second->on_ready;  // It may destroy the link.
          on_ready();
        }
      });
    }
  }

  Settings settings_;
  Prng prng_{1};
  history::Recorder recorder_{{}, server.replica.tree().last_zxid(), server.replica.tree().last_time(), std::nullopt};
  TreeFollower follower_{server.replica, &recorder_};
  replica::CapBudgets budgets_;
  replica::TrafficSample traffic_;
  std::map<std::uint64_t, Link*> links_;
  std::multimap<MonoTime, Task> tasks_;
  std::deque<Task> work_;
  bool is_working_ = false;  // The executor's task is in wait().
};

}  // namespace quorate::http_api::testing

#include "simulation/sim/journal/history_workload.hpp"

#include <fmt/format.h>

#include "simulation/sim/zookeeper/user_requests.hpp"

namespace quorate::sim {

struct HistoryWorkload::Client {
  HistoryRoleKind kind;
  ClientDriver driver;
  std::optional<zk::Position> bookmark = std::nullopt;
  std::unique_ptr<Role> role = nullptr;
};

HistoryWorkload::HistoryWorkload(const Surroundings& around, std::uint64_t seed)
    : prng_(fork(seed, 4)),
      chronicle_(around.judges),
      checker_(around.judges, chronicle_),
      stage_{.around = around, .checker = checker_} {
  around.judges.tell_of_commits(
      [this](const raft::Entry& entry) { checker_.committed(entry, chronicle_.committed(entry)); });
}

HistoryWorkload::~HistoryWorkload() = default;

std::unique_ptr<Server> HistoryWorkload::make_server(NodeId id, raft::Configuration& founding, bool is_founder,
                                                     std::uint64_t seed) {
  auto server = std::make_unique<ReplicaServer>(id, stage_.around, founding, is_founder, seed, servers_, chronicle_);
  server->keep_history(*hosts_.emplace_back(std::make_unique<JournalHost>(stage_, Prng(prng_.next_u64()))));
  servers_.push_back(server.get());
  return server;
}

void HistoryWorkload::begin() {
  using enum HistoryRoleKind;
  const auto breaks_per_mille = static_cast<std::uint64_t>(prng_.between(0, 20));
  for (const HistoryRoleKind kind :
       {writer, writer, follower, follower, past_reader, stranger, undoer, subtree_operator, competitor}) {
    Client& client = *clients_.emplace_back(
        new Client{.kind = kind, .driver = ClientDriver(stage_.around.scheduler, servers_, Prng(prng_.next_u64()))});
    client.driver.set_breaks_per_mille(breaks_per_mille);
    start(client);
    stage_.around.scheduler.after(prng_.between(0, 20'000'000), [this, &client] { strike(client); });
  }
}

void HistoryWorkload::start(Client& client) {
  zk::Options options;
  options.servers.clear();
  for (std::size_t id = 1; id <= servers_.size(); ++id) {
    options.servers += fmt::format("{}s{}:2181", id == 1 ? "" : ",", id);
  }
  options.session_timeout = zk::Duration(prng_.between(2000, 6000));
  options.call_timeout = zk::Duration(prng_.between(500, 5000));
  options.renew_session = true;
  if (client.kind != HistoryRoleKind::stranger) {
    options.credentials = {{"digest", std::string(operator_secret)}};
  }
  if (client.kind == HistoryRoleKind::undoer || client.kind == HistoryRoleKind::subtree_operator) {
    // With such a small limit, most operations need several requests.
    options.max_request_bytes = static_cast<std::size_t>(prng_.between(1024, 2500));
  }
  if (client.kind == HistoryRoleKind::subtree_operator && prng_.chance(1, 3)) {
    options.credentials = {{"digest", std::string(tenant_secret)}};
  }
  client::Session& session = client.driver.start(options);
  client.role = make_history_role(client.kind, stage_, session, client.bookmark, Prng(prng_.next_u64()));
  client.driver.turn();
}

// Crashes a client or cuts off its network. Two roles never crash. After a crash of the `undoer`, a write of its old
// session could commit in the middle of an undo. The `subtree_operator` must survive to the end of each operation,
// because that is when it checks the operation's writes.
void HistoryWorkload::strike(Client& client) {
  if (stage_.is_over) {
    return;
  }
  stage_.around.scheduler.after(prng_.between(0, 30'000'000), [this, &client] { strike(client); });
  if (client.kind != HistoryRoleKind::undoer && client.kind != HistoryRoleKind::subtree_operator &&
      prng_.chance(1, 2)) {
    client.role.reset();
    client.driver.crash(prng_.chance(1, 2));
    start(client);
  } else if (client.kind != HistoryRoleKind::undoer) {
    client.driver.silence(prng_.between(0, 8'000'000));
  }
}

void HistoryWorkload::stop() {
  stage_.is_over = true;
  for (const auto& client : clients_) {
    client->driver.set_breaks_per_mille(0);
  }
  close_when_done();
}

void HistoryWorkload::close_when_done() {
  is_closing_ = unfinished_work().empty();
  if (!is_closing_) {
    stage_.around.scheduler.after(250'000, [this] { close_when_done(); });
    return;
  }
  for (const auto& client : clients_) {
    client->role.reset();
    client->driver.session()->close();
    client->driver.turn();
  }
}

std::string HistoryWorkload::unfinished_work() const {
  for (const auto& client : clients_) {
    if (const std::string waits = client->role->what_waits(); !waits.empty()) {
      return "a client " + waits;
    }
  }
  return {};
}

std::string HistoryWorkload::what_waits() const {
  if (!is_closing_) {
    const std::string work = unfinished_work();
    return work.empty() ? "the clients have not closed yet" : work;
  }
  if (changes_members() || !chronicle_.sessions().empty()) {
    return "a change of the members goes on, or a session has not ended";
  }
  return chronicle_.has_passing_znodes() ? "a container or a TTL znode has not been cleaned up" : "";
}

void HistoryWorkload::try_write(NodeId at, std::function<void()> on_success) {
  probes_.try_write(*servers_[raw(at) - 1], std::move(on_success));
}

void HistoryWorkload::ask_all(NodeId /*leader*/, const std::vector<NodeId>& members) {
  for (const NodeId id : members) {
    visitors_.push_back(std::make_unique<Visitor>(stage_.around.scheduler, *servers_[raw(id) - 1]));
  }
}

void HistoryWorkload::add_to(Report& report) const {
  report.answered += stage_.answered;
  report.unanswered += stage_.unanswered;
  for (std::size_t goal = 0; goal < stage_.goals.size(); ++goal) {
    report.goals[history_goal_names.at(goal)] += stage_.goals.at(goal);
  }
  for (std::size_t goal = 0; goal < subtree_goal_names.size(); ++goal) {
    report.goals[subtree_goal_names.at(goal)] += stage_.subtrees.goals.at(goal);
  }
}

}  // namespace quorate::sim

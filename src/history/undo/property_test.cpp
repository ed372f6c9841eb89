// Makes random mistakes among intended writes, and checks the undo commands that are suggested for them (H-705).

#include <cstdlib>
#include <gtest/gtest.h>
#include <ranges>
#include <set>

#include "base/prng.hpp"
#include "history/testing/undo_commands.hpp"

namespace quorate::history::testing {
namespace {

using Goals = std::map<std::string, int>;

// One random scenario. It knows which writes were mistakes, and checks each undo against that knowledge.
class UndoStory {
 public:
  UndoStory(std::uint64_t seed, Goals& goals) : prng_(seed), goals_(goals) {
    server_.is_admin = prng_.chance(1, 2);
    server_.page_changes = 2 + prng_.below(9);
  }

  // Returns the first violation, or an empty string.
  std::string run() {
    set_up();
    for (std::int64_t left = prng_.between(1, 3); left > 0; --left) {
      make_mistake();
      work_later();
      if (prng_.chance(1, 4)) {
        undo(pick(mistakes_));
      }
    }
    for (Mistake& mistake : std::views::reverse(mistakes_)) {
      undo(mistake);
    }
    work_later();
    undo(pick(mistakes_));
    return violation_;
  }

 private:
  using Model = ModelServer;
  using Paths = std::vector<std::string>;
  using Writes = std::vector<Model::Write>;

  struct Mistake {
    std::string kind{};
    std::string path{};  // The path whose history the user would list to find the mistake.
    std::vector<std::int64_t> zxids{};
    std::map<std::string, Model::State> before{};
    std::map<std::string, Model::State> left{};
    bool is_disturbed = false;  // Something has happened that may justify a conflict.
  };
  static constexpr std::int64_t application = std::int64_t{1} << 56;
  static constexpr std::int64_t worker = 2 * application;
  static constexpr std::int64_t colleague = 3 * application;

  void expect(bool holds, const char* rule, const std::string& detail) {
    if (!holds && violation_.empty()) {
      violation_ = std::string(rule) + ": " + detail + " at zxid " + std::to_string(server_.zxid);
    }
  }
  template <class Item>
  Item& pick(std::vector<Item>& items) {
    return items[prng_.below(items.size())];
  }
  std::string any_within(const std::string& top) {
    Paths paths = server_.subtree(top);
    return paths.empty() ? "" : pick(paths);
  }
  // Values and names are unique, and all have the same length.
  std::string fresh() { return std::to_string(++serial_); }
  Model::Write created(const std::string& path, zk::ZnodeKind kind = zk::ZnodeKind::persistent) {
    return {path, Model::Znode{.data = fresh(), .kind = kind}};
  }
  Model::Write changed(const std::string& path) {
    Model::Write write{path, server_.get(path)};
    write.state->data = fresh();
    return write;
  }
  Writes copied(const std::string& from, const std::string& to) {
    Writes writes;
    for (const std::string& path : server_.subtree(from)) {
      writes.push_back({to + path.substr(from.size()), server_.get(path)});
    }
    return writes;
  }
  void pause() { server_.time_ms += 60'000; }

  void set_up() {
    for (const char* path : {"/app", "/app/data", "/app/beat", "/app/jobs", "/app/spare", "/beat", "/jobs"}) {
      server_.request(worker, {created(path)});
    }
    for (std::int64_t left = prng_.between(4, 14); left > 0; --left) {
      const auto kind = prng_.chance(1, 3) ? zk::ZnodeKind::container : zk::ZnodeKind::persistent;
      server_.request(worker, {created(any_within("/app/data") + "/n" + std::to_string(left), kind)});
    }
  }

  // Makes legitimate writes at paths that no mistake touches.
  void work_elsewhere() {
    while (prng_.chance(1, 3)) {
      const std::int64_t session = prng_.chance(2, 3) ? application : worker;
      const std::string top = prng_.chance(1, 2) ? "/app" : "";
      const std::string job = any_within(top + "/jobs");
      server_.time_ms += prng_.between(0, 200);
      if (prng_.chance(1, 3)) {
        server_.request(session, {changed(top + "/beat")});
      } else if (!job.ends_with("jobs")) {
        server_.request(session, {{.path = job}});
      } else {
        server_.request(session, {created(job + "/j" + fresh(),
                                          prng_.chance(1, 2) ? zk::ZnodeKind::ephemeral : zk::ZnodeKind::persistent)});
      }
    }
  }

  // Makes a legitimate write within `top`, from another session.
  void work_within(const std::string& top, bool only_sets) {
    const std::string path = any_within(top);
    if (path.empty() || path == "/app/data") {
      return;
    }
    const std::string value = server_.get(path)->data;
    if (only_sets || prng_.chance(1, 4)) {
      server_.request(worker, {changed(path)});
    } else if (prng_.chance(1, 4)) {
      server_.request(worker, {created(path + "/w" + fresh())});
    } else if (server_.request(worker, {{.path = path}})) {
      finished_.insert(value);
    }
  }

  void disturb_all() {
    for (Mistake& mistake : mistakes_) {
      mistake.is_disturbed = true;
    }
  }

  void work_later() {
    work_elsewhere();
    while (prng_.chance(1, 2)) {
      server_.reap();
    }
    // If authors are hidden, only a pause separates another session's delete from the mistake.
    if (!server_.is_admin || prng_.chance(1, 2)) {
      pause();
    }
    for (std::int64_t left = prng_.between(-3, 4); left > 0; --left) {
      work_within("/app/data", /*only_sets=*/false);
      disturb_all();
    }
  }

  void err(const Writes& writes) {
    Mistake& mistake = mistakes_.back();
    const std::size_t first = server_.journal.size();
    server_.request(application, writes);
    for (const zk::Change& change : server_.journal | std::views::drop(first)) {
      mistake.zxids.push_back(server_.zxid);
      mistake.before.try_emplace(change.path, Model::state_of(change.before));
      mistake.left[change.path] = Model::state_of(change.after);
    }
    work_elsewhere();
  }

  // kazoo and Curator delete depth first, one by one. zkCli deletes level by level, in multis.
  void delete_subtree(const std::string& top, bool is_in_use) {
    Paths paths = server_.subtree(top);
    const std::size_t batch = prng_.chance(1, 3) ? 3 : 1;
    if (batch > 1) {
      std::ranges::sort(paths, {},
                        [](const std::string& path) { return std::pair(std::ranges::count(path, '/'), path); });
    }
    const std::size_t spared = is_in_use && prng_.chance(1, 5) ? prng_.below(paths.size()) : 0;
    while (paths.size() > spared) {
      Writes writes;
      for (; writes.size() < batch && paths.size() > spared; paths.pop_back()) {
        writes.push_back({.path = paths.back()});
      }
      err(writes);
      if (is_in_use && prng_.chance(1, 6)) {
        work_within(top, /*only_sets=*/!server_.is_admin);
        server_.reap();
        disturb_all();
      }
    }
  }

  // Deliberately creates a subtree that resembles `top`. It is an exact copy only if another session creates it.
  void make_look_alike(const std::string& top) {
    Writes writes = copied(top, "/app/spare/v" + fresh());
    const std::uint64_t difference = prng_.below(4);
    if (difference == 0) {
      pick(writes).state->data = fresh();
    } else if (difference == 1) {
      pick(writes).state->acl = ++serial_;
    } else if (difference == 2) {
      writes.push_back(created(writes.front().path + "/more"));
    }
    for (const Model::Write& write : writes) {
      server_.request(difference == 3 ? worker : application, {write});
    }
  }

  void move_subtree(const std::string& top) {
    const std::string to = "/app/data/m" + fresh();
    Writes writes = copied(top, to);
    mistakes_.back().path = prng_.chance(1, 2) ? top : to;
    if (server_.is_admin && writes.size() > 1 && prng_.chance(1, 2)) {
      mistakes_.back().kind = "move in steps";
      for (const Model::Write& write : writes) {
        err({write});
      }
      delete_subtree(top, /*is_in_use=*/false);
      return;
    }
    for (Paths paths = server_.subtree(top); !paths.empty(); paths.pop_back()) {
      writes.push_back({.path = paths.back()});
    }
    err(writes);
  }

  void change_acls(const std::string& top) {
    Paths paths = server_.subtree(top);
    if (prng_.chance(1, 2)) {
      std::ranges::reverse(paths);
    }
    const int acl = ++serial_;
    for (const std::string& path : paths) {
      Model::Write write{path, server_.get(path)};
      write.state->acl = acl;
      err({write});
      if (prng_.chance(1, 6)) {
        work_within(top, /*only_sets=*/true);
        disturb_all();
      }
    }
  }

  void make_mistake() {
    pause();
    work_elsewhere();
    std::string top = any_within("/app/data");
    while (Model::parent(top).size() > std::string("/app/data").size() && prng_.chance(1, 2)) {
      top = Model::parent(top);
    }
    Paths kinds{"delete", "delete", "replace", "move", "move", "acl", "set", "transaction"};
    const std::string kind = top == "/app/data" ? "create" : pick(kinds);
    mistakes_.push_back({.kind = kind, .path = top});
    if (kind == "replace") {
      make_look_alike(top);
    }
    if (kind == "delete" || kind == "replace") {
      delete_subtree(top, /*is_in_use=*/kind == "delete");
    } else if (kind == "move") {
      move_subtree(top);
    } else if (kind == "acl") {
      change_acls(top);
    } else if (kind == "transaction") {
      err({changed(top), created("/app/data/t" + fresh())});
    } else {
      err({kind == "set" ? changed(top) : created(top + "/c" + fresh())});
    }
  }

  static bool has_path(const Command& command, const std::string& path) {
    return Model::below(path, command.path) || (!command.moved_to.empty() && Model::below(path, command.moved_to));
  }

  // Returns the paths of the changes that the command selects.
  [[nodiscard]] Paths stated_by(const Command& command) const {
    Paths paths;
    for (const zk::Change& change : server_.journal) {
      const std::int64_t session = change.author->session_id;
      if (change.position.zxid > command.to && change.position.zxid <= command.through &&
          has_path(command, change.path) && session != Model::reaper && session == command.session.value_or(session) &&
          change.type == command.only.value_or(change.type) &&
          (change.after ? change.after : change.before)->kind != zk::ZnodeKind::ephemeral) {
        paths.push_back(change.path);
      }
    }
    return paths;
  }

  [[nodiscard]] std::size_t count_differing(const Command& command) const {
    const Model::Tree then = server_.tree_at(command.to);
    std::size_t count = 0;
    for (const auto& [path, znode] : then) {
      count += has_path(command, path) && server_.get(path) != znode ? 1U : 0U;
    }
    for (const std::string& path : server_.subtree("/")) {
      count += has_path(command, path) && !then.contains(path) ? 1U : 0U;
    }
    return count;
  }

  [[nodiscard]] const zk::Change& last_change(const std::string& path) const {
    return *std::ranges::find(server_.journal.rbegin(), server_.journal.rend(), path, &zk::Change::path);
  }

  void check_write(const Mistake& mistake, const Paths& stated, const UndoRun& undo, const Model::Write& write) {
    const Model::State present = server_.get(write.path);
    if (std::ranges::count(undo.ancestors, write.path) > 0) {
      const zk::Change& last = last_change(write.path);
      expect(last.author->session_id == Model::reaper && write.state == Model::state_of(last.before),
             "an ancestor was not reaped", write.path);
      ++goals_["reaped ancestor"];
      return;
    }
    expect(std::ranges::count(stated, write.path) > 0, "a write outside the printed scope", write.path);
    expect(mistake.before.contains(write.path), "an intended write is taken back", write.path);
    if (!violation_.empty()) {
      return;
    }
    expect(present || !finished_.contains(write.state->data), "finished work returns", write.path);
    Model::State left = mistake.left.at(write.path);
    Model::State before = mistake.before.at(write.path);
    if (mistake.kind == "acl" && present) {
      left->data = before->data = present->data;
    }
    expect(present == left, "a later write is overwritten", write.path);
    expect(write.state == before, "a wrong value is restored", write.path);
  }

  std::vector<Command> apply(const Command& command, UndoRun& undo) {
    const bool is_atomic = prng_.chance(1, 2);
    expect(!is_atomic || server_.request(colleague, undo.writes), "the server refuses the plan", command.path);
    for (const Model::Write& write : undo.writes | std::views::take(is_atomic ? 0 : undo.writes.size())) {
      expect(server_.request(colleague, {write}), "the server refuses the plan", write.path);
      work_elsewhere();
    }
    const std::size_t differing = count_differing(command);
    expect(undo.differing == differing, "the plan miscounts what differs", command.path);
    std::vector<Command> back = undo.check(server_.zxid);
    expect(undo.differing == differing, "the result miscounts what differs", command.path);
    return back;
  }

  // Runs the undo commands, and returns the commands that reverse them.
  std::vector<Command> run_all(const std::vector<Command>& commands) {
    std::vector<Command> all;
    for (const Command& command : commands) {
      UndoRun undo(server_, command, /*skips_conflicts=*/false);
      expect(!undo.is_refused, "an undo cannot be taken back", command.path);
      const std::vector<Command> back = apply(command, undo);
      all.insert(all.begin(), back.begin(), back.end());
    }
    return all;
  }

  // Returns the paths that the plan has reported.
  Paths run_offer(const Mistake& mistake, const Offer& offer, bool is_clean) {
    std::optional<UndoRun> undo(std::in_place, server_, offer.command, /*skips_conflicts=*/false);
    if (undo->is_refused) {
      expect(!is_clean, "a conflict without a cause", undo->reported.front());
      undo.emplace(server_, offer.command, /*skips_conflicts=*/true);
      ++goals_["conflict"];
    }
    const Paths stated = stated_by(offer.command);
    Writes replaced;
    for (const Model::Write& write : undo->writes) {
      check_write(mistake, stated, *undo, write);
      replaced.push_back({write.path, server_.get(write.path)});
    }
    const std::vector<Command> back = apply(offer.command, *undo);
    for (const Model::Write& old : replaced) {
      const auto has_value = [&](const std::string& path) { return server_.get(path)->data == old.state->data; };
      expect(!old.state || !mistake.kind.starts_with("move") ||
                 std::ranges::any_of(server_.subtree("/app/data"), has_value),
             "the only copy is deleted", old.path);
    }
    if (!back.empty() && violation_.empty() && prng_.chance(1, 5)) {
      const std::vector<Command> again = run_all(back);
      for (const Model::Write& old : replaced) {
        expect(!has_path(offer.command, old.path) || server_.get(old.path) == old.state, "an undo is not taken back",
               old.path);
      }
      run_all(again);
      ++goals_["taken back"];
    }
    return undo->reported;
  }

  // Whether every znode is still as the mistake left it, and nothing has happened that may justify a conflict.
  [[nodiscard]] bool is_undisturbed(const Mistake& mistake) const {
    return !mistake.is_disturbed && std::ranges::all_of(mistake.left, [this](const auto& each) {
      return server_.get(each.first) == each.second;
    });
  }

  void undo(Mistake& mistake) {
    pause();
    const bool is_in_order =
        std::ranges::all_of(mistakes_, [&](const Mistake& each) { return &each <= &mistake || is_restored(each); });
    const bool is_clean = is_in_order && is_undisturbed(mistake);
    for (const Offer& offer : list_offers(server_, "/", mistake.zxids)) {
      expect(offer.changes == 0 || stated_by(offer.command).size() <= offer.changes,
             "a command reaches beyond its line", offer.command.path);
    }
    const std::vector<Offer> offers = list_offers(server_, mistake.path, mistake.zxids);
    const bool is_complete = mistake.kind != "delete" || mistake.left.contains(mistake.path);
    expect(offers.size() == 1 || (!offers.empty() && !is_complete), "a mistake has not exactly one command",
           mistake.kind + " " + mistake.path);
    std::set<std::string> reported;
    for (const Offer& offer : offers) {
      const Paths paths = run_offer(mistake, offer, is_clean);
      reported.insert(paths.begin(), paths.end());
    }
    for (const auto& [path, before] : mistake.before) {
      expect(is_restored(mistake, path) || reported.contains(path), "neither restored nor reported", path);
      expect(is_restored(mistake, path) || !is_clean, "not restored", path);
    }
    goals_[mistake.kind] += is_clean ? 1 : 0;
    goals_["after a later undo"] += is_clean && &mistake != &mistakes_.back() ? 1 : 0;
    mistake.is_disturbed = true;
    if (!is_clean) {
      disturb_all();
    }
    pause();
  }

  // Whether the znode is back in its old state. Compares only what the mistake changed: the ACL, data or existence.
  [[nodiscard]] bool is_restored(const Mistake& mistake, const std::string& path) const {
    const Model::State present = server_.get(path);
    const Model::State& before = mistake.before.at(path);
    if (present && before && mistake.left.at(path)) {
      return mistake.kind == "acl" ? present->acl == before->acl : present->data == before->data;
    }
    return present == before;
  }
  [[nodiscard]] bool is_restored(const Mistake& mistake) const {
    return std::ranges::all_of(mistake.before, [&](const auto& each) { return is_restored(mistake, each.first); });
  }

  Prng prng_;
  Goals& goals_;
  Model server_;
  std::vector<Mistake> mistakes_;
  std::set<std::string> finished_;  // The values that the worker has deleted.
  int serial_ = 1000;
  std::string violation_;
};

TEST(UndoProperty, printed_commands_take_back_the_mistake_and_nothing_else) {
  const char* wanted = std::getenv("QUORATE_UNDO_SEEDS");  // `./check --long undo` asks for many more.
  const std::uint64_t seeds = wanted == nullptr ? 200 : std::strtoull(wanted, nullptr, 10);
  Goals goals;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    EXPECT_EQ(UndoStory(seed, goals).run(), "") << "seed " << seed;
  }
  for (const char* goal : {"delete", "replace", "move", "move in steps", "acl", "set", "create", "transaction",
                           "conflict", "reaped ancestor", "taken back", "after a later undo"}) {
    EXPECT_GT(goals[goal], 0) << goal;
  }
}

}  // namespace
}  // namespace quorate::history::testing

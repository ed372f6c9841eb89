// Makes random mistakes among intended writes, and checks the undo commands that are suggested for them (H-705).

#include <cstdlib>
#include <gtest/gtest.h>
#include <ranges>
#include <set>
#include <tuple>

#include "support/base/prng.hpp"
#include "zookeeper/history/testing/undo_commands.hpp"

namespace quorate::history::testing {
namespace {

using Goals = std::map<std::string, int>;

std::uint64_t seed_count() {
  const char* wanted = std::getenv("QUORATE_UNDO_SEEDS");  // `./check --long undo` asks for many more.
  return wanted == nullptr ? 200 : std::strtoull(wanted, nullptr, 10);
}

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
      violation_ = std::string(rule) + ": " + detail + server_.text();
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
    if (prng_.chance(1, 2)) {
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
        work_within(top, /*only_sets=*/false);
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
    mistakes_.back().path = "/app/data";
    if (writes.size() > 1 && prng_.chance(1, 2)) {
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
      mistakes_.back().path = "/app/data";
      err({changed(top), created("/app/data/t" + fresh())});
    } else {
      err({kind == "set" ? changed(top) : created(top + "/c" + fresh())});
    }
  }

  static bool has_path(const Command& command, const std::string& path) { return Model::below(path, command.path); }

  // Returns the paths of the changes that the command selects.
  [[nodiscard]] Paths stated_by(const Command& command) const {
    Paths paths;
    for (const zk::Change& change : server_.journal) {
      const std::int64_t session = change.author->session_id;
      if (change.position.zxid > command.to && change.position.zxid <= command.through &&
          has_path(command, change.path) && session != Model::reaper &&
          Model::token_of(session) == command.session.token && change.type == command.only.value_or(change.type) &&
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
      UndoRun undo(server_, {.scope = command});
      expect(!undo.is_refused, "an undo cannot be taken back", command.path);
      const std::vector<Command> back = apply(command, undo);
      all.insert(all.begin(), back.begin(), back.end());
    }
    return all;
  }

  // Returns the paths that the plan has reported.
  Paths run_offer(const Mistake& mistake, const Command& offer, bool is_clean) {
    std::optional<UndoRun> undo(std::in_place, server_, UndoRequest{.scope = offer});
    const auto blames_job = [](const std::string& note) { return note.contains("/jobs/"); };
    const auto is_copy = [](const UndoNote& note) { return note.reason == only_copy_conflict; };
    if (std::ranges::any_of(undo->search().notes(), blames_job) &&
        std::ranges::all_of(undo->search().plan().conflicts, is_copy)) {
      // The application has finished a job just after a create, which looks like a move. The user knows better.
      undo.emplace(server_, UndoRequest{.scope = offer, .on_conflict = OnConflict::force});
    } else if (undo->is_refused) {
      expect(!is_clean, "a conflict without a cause", undo->reported.front());
      undo.emplace(server_, UndoRequest{.scope = offer, .on_conflict = OnConflict::skip});
      ++goals_["conflict"];
    }
    const Paths stated = stated_by(offer);
    Writes replaced;
    for (const Model::Write& write : undo->writes) {
      check_write(mistake, stated, *undo, write);
      replaced.push_back({write.path, server_.get(write.path)});
    }
    const std::vector<Command> back = apply(offer, *undo);
    for (const Model::Write& old : replaced) {
      const auto has_value = [&](const std::string& path) { return server_.get(path)->data == old.state->data; };
      expect(!old.state || !mistake.kind.starts_with("move") ||
                 std::ranges::any_of(server_.subtree("/app/data"), has_value),
             "the only copy is deleted", old.path);
    }
    if (!back.empty() && violation_.empty() && prng_.chance(1, 5)) {
      const std::vector<Command> again = run_all(back);
      for (const Model::Write& old : replaced) {
        expect(!has_path(offer, old.path) || server_.get(old.path) == old.state, "an undo is not taken back", old.path);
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
    std::vector<Command> offers;
    for (const Line& line : list_lines(server_, {.path = mistake.path, .is_recursive = true})) {
      if (std::ranges::count(mistake.zxids, line.last) > 0) {
        offers.push_back(line.offers.undo.value());
      }
    }
    expect(offers.size() == 1 || (!offers.empty() && mistake.is_disturbed), "a mistake has not exactly one command",
           mistake.kind + " " + mistake.path);
    std::set<std::string> reported;
    for (const Command& offer : offers) {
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
  Goals goals;
  for (std::uint64_t seed = 1; seed <= seed_count(); ++seed) {
    const std::string violation = UndoStory(seed, goals).run();
    EXPECT_TRUE(violation.empty()) << "seed " << seed << ": " << violation;
  }
  for (const char* goal : {"delete", "replace", "move", "move in steps", "acl", "set", "create", "transaction",
                           "conflict", "reaped ancestor", "taken back", "after a later undo"}) {
    EXPECT_GT(goals[goal], 0) << goal;
  }
}

// Several sessions run scripts on the same znodes, with names and values that repeat. It knows nothing of intentions,
// and checks what the listing promises for any entry (H-510, H-511, H-515).
class ScriptStory {
 public:
  ScriptStory(std::uint64_t seed, Goals& goals) : prng_(seed), goals_(goals) {
    server_.is_admin = prng_.chance(1, 2);
    server_.page_changes = 2 + prng_.below(30);
    server_.hidden = prng_.chance(1, 2) ? "" : prng_.chance(1, 2) ? "/vault" : "/app/a/b";
    server_.is_excluded = !server_.hidden.empty() && prng_.chance(1, 2);
  }

  void run() {
    for (const char* path : {"/app", "/app/a", "/app/a/b", "/app/current", "/other", "/vault", "/vault/a"}) {
      put(path);
    }
    for (std::int64_t left = prng_.between(3, 10); left > 0; --left) {
      const std::string parent = any_within("/");
      put(parent + name());
    }
    start_ = server_.zxid;
    server_.time_ms += 100'000;
    for (std::int64_t left = prng_.between(1, 4); left > 0; --left) {
      run_script();
      server_.time_ms += prng_.chance(1, 2) ? 0 : prng_.between(5'000, 90'000);
    }
    const std::string path = prng_.chance(1, 2) ? "/app" : prng_.chance(1, 2) ? "/" : any_within("/");
    const Listing listing{.path = path, .is_recursive = true, .range = {.after = start_}};
    const std::vector<Line> lines = list_lines(server_, listing);
    Model other = server_;
    other.is_admin = !other.is_admin;
    const auto text_of = [](const Line& line) { return std::tuple(line.first, line.last, line.effect.text()); };
    EXPECT_TRUE(std::ranges::equal(lines, list_lines(other, listing), {}, text_of, text_of)) << "other entries";
    for (const Line& line : lines) {
      try_offers(line, path);
    }
    undo_newest_first(lines, path);
  }

 private:
  using Model = ModelServer;

  std::string name() { return {'/', static_cast<char>('a' + prng_.below(4))}; }
  std::string value() {
    return prng_.chance(1, 2) ? "unique" + std::to_string(++serial_) : std::string(prng_.below(3), 'v');
  }
  std::string any_within(const std::string& top) {
    const std::vector<std::string> paths = server_.subtree(top);
    return paths.empty() ? top : paths[prng_.below(paths.size())];
  }
  [[nodiscard]] Model::Write with_value(const std::string& path, const std::string& data) const {
    return {path, Model::Znode{.data = data, .acl = server_.get(path).value_or(Model::Znode()).acl}};
  }
  void put(const std::string& path) { server_.request(session_, {with_value(path, value())}); }

  // Sends the writes in requests of a random size. Another session may write between them, and some then fail.
  void send(const std::vector<Model::Write>& writes) {
    const std::int64_t batch = prng_.chance(1, 2) ? 1 : prng_.between(2, 12);
    for (auto at = writes.begin(); at != writes.end();) {
      const auto first = std::exchange(at, std::ranges::next(at, batch, writes.end()));
      server_.request(session_, {first, at});
      if (prng_.chance(1, 8)) {
        std::string path = any_within("/app");
        path += prng_.chance(1, 3) ? name() : "";
        const bool deletes = prng_.chance(1, 3) && path != "/app";
        server_.request(9, {deletes ? Model::Write{.path = path} : with_value(path, value())});
      }
    }
  }

  void run_script() {
    session_ = prng_.between(2, 4);
    const std::vector<std::string> kinds{"redeploy", "release switch", "overwrite", "move", "delete", "acl"};
    const std::string& kind = kinds[prng_.below(kinds.size())];
    const std::string top = any_within(prng_.chance(1, 4) ? "/" : "/app");
    const std::string to = "/app/v" + std::to_string(++serial_);
    const std::vector<std::string> paths = server_.subtree(top);
    std::vector<Model::Write> writes;
    for (const std::string& path : paths) {
      if (kind == "release switch" || kind == "move") {
        writes.push_back({to + path.substr(top.size()), server_.get(path)});
      } else if (kind == "overwrite") {
        const std::string target = prng_.chance(1, 5) ? path + name() : path;
        writes.push_back(with_value(target, value()));
      } else if (kind == "acl") {
        writes.push_back({path, server_.get(path)});
        writes.back().state->acl = serial_;
      }
    }
    if (kind == "release switch") {
      writes.push_back(with_value("/app/current", to));
    }
    for (const std::string& path : std::views::reverse(paths)) {
      if (kind != "overwrite" && kind != "acl" && path != "/app") {
        writes.push_back({.path = path});
      }
    }
    for (const std::string& path : paths | std::views::take(kind == "redeploy" ? paths.size() : 0)) {
      const std::string again = prng_.chance(1, 6) ? Model::parent(path) + name() : path;
      writes.push_back(with_value(again, prng_.chance(1, 2) ? value() : server_.get(path)->data));
    }
    send(writes);
    ++goals_[kind];
  }

  // Applies the plan in a new session, and returns the commands that take it back.
  std::vector<Command> apply(Model& server, UndoRun& undo) {
    ++serial_;
    for (const Model::Write& write : undo.writes) {
      EXPECT_TRUE(server.request(serial_, {write})) << "the server refuses " << write.path;
    }
    return undo.check(server.zxid);
  }

  // The deletes of the command's session, from the command's point on, of znodes with a value that was there before.
  [[nodiscard]] std::vector<zk::Change> originals_of(const Command& command) const {
    std::vector<zk::Change> originals;
    std::ranges::copy_if(server_.journal, std::back_inserter(originals), [&](const zk::Change& each) {
      return !each.after && each.position.zxid > command.to && each.before->mzxid <= command.to &&
             Model::token_of(each.author->session_id) == command.session.token &&
             each.before->data.starts_with("unique");
    });
    return originals;
  }

  // Runs one command on a copy of the server, and takes it back. Returns the commands for the whole.
  std::vector<Surroundings::Whole> try_command(const Command& command, const std::string& path,
                                               std::size_t deletes_max) {
    SCOPED_TRACE(command.text());
    Model server = server_;
    UndoRun undo(server, {.scope = command, .on_conflict = OnConflict::skip});
    const Model::Tree before = server.tree_at(server.zxid);
    const std::vector<Command> back = apply(server, undo);
    const Model::Tree after = server.tree_at(server.zxid);
    std::size_t deletes = 0;
    for (const Model::Write& write : undo.writes) {
      EXPECT_TRUE(Model::below(write.path, path)) << "a write outside the path: " << write.path;
      EXPECT_FALSE(command.only == zk::ChangeType::deleted && before.contains(write.path)) << "more than a restore";
      if (write.state) {
        continue;
      }
      ++deletes;
      const std::string& data = before.at(write.path).data;
      const bool is_lost = std::ranges::count(std::views::values(after), data, &Model::Znode::data) == 0;
      for (const zk::Change& original : originals_of(command)) {
        EXPECT_FALSE(is_lost && original.before->data == data)
            << write.path << " was the only copy of " << original.path << server.text();
      }
    }
    EXPECT_LE(deletes, deletes_max) << "it deletes more than its line has created";
    EXPECT_EQ(back.size(), undo.writes.empty() ? 0U : 1U);
    for (const Command& each : back) {
      UndoRun inverse(server, request_for(server, each));
      EXPECT_FALSE(inverse.is_refused);
      apply(server, inverse);
      ++goals_[server.is_excluded ? "taken back beside an exclusion"
               : server.is_admin  ? "taken back"
                                  : "taken back by token"];
    }
    EXPECT_TRUE(server.tree_at(server.zxid) == before) << "the inverse does not restore all data and ACLs";
    return undo.search().surroundings().wholes;
  }

  void try_offers(const Line& line, const std::string& path) {
    if (line.offers.undo) {
      for (const Surroundings::Whole& whole : try_command(*line.offers.undo, path, line.effect.created)) {
        try_command(whole.scope, "/", SIZE_MAX);
        ++goals_["whole"];
      }
    }
    if (line.offers.restore) {
      try_command(*line.offers.restore, path, 0);
      ++goals_["restore"];
    }
    if (!line.parts.empty()) {
      const Command& part = line.parts[prng_.below(line.parts.size())];
      try_command(part, part.path, SIZE_MAX);
    }
  }

  // Names and values repeat here, so a znode may look like the copy of a deleted one (H-516), or like one that an
  // earlier undo has restored (H-512). This checks that the history has such a cause for the conflict.
  [[nodiscard]] static bool is_look_alike(const Model& server, const Command& scope, const UndoNote& conflict) {
    const auto name_of = [](std::string_view path) { return path.substr(path.rfind('/')); };
    return std::ranges::any_of(server.journal, [&](const zk::Change& own) {
      const auto is_original = [&](const zk::Change& each) {
        return own.after && !each.after && each.before->czxid <= scope.through &&
               ((each.path != own.path && name_of(each.path) == name_of(own.path)) ||
                (!own.after->data.empty() && each.before->data == own.after->data));
      };
      const auto is_return = [&](const zk::Change& each) {
        return own.before && each.after && each.path == own.path && each.position > own.position &&
               each.after->data == own.before->data;
      };
      return own.path == conflict.path && own.position.zxid > scope.to && own.position.zxid <= scope.through &&
             ((conflict.reason == only_copy_conflict && std::ranges::any_of(server.journal, is_original)) ||
              (conflict.reason == repeated_conflict && std::ranges::any_of(server.journal, is_return)));
    });
  }

  // Returns the request for a command, which is forced if it has conflicts and all of them are look-alikes.
  [[nodiscard]] static UndoRequest request_for(const Model& server, const Command& command) {
    const UndoRun trial(server, {.scope = command});
    const bool may_force =
        trial.is_refused && std::ranges::all_of(trial.search().plan().conflicts, [&](const UndoNote& each) {
          return is_look_alike(server, command, each);
        });
    return {.scope = command, .on_conflict = may_force ? OnConflict::force : OnConflict::stop};
  }

  // Deletes that the listing does not show may rightly make an undo keep a copy, or lack an ancestor.
  void undo_newest_first(const std::vector<Line>& lines, const std::string& path) {
    const bool is_all_listed = std::ranges::none_of(server_.journal, [&](const zk::Change& each) {
      return each.position.zxid > start_ &&
             (server_.is_hidden(each.path) || (!each.after && !Model::below(each.path, path)));
    });
    for (const Line& line : lines) {
      if (is_all_listed && line.offers.undo) {
        const UndoRequest request = request_for(server_, *line.offers.undo);
        UndoRun undo(server_, request);
        // A plan lists the conflicts that it overrides too.
        const std::size_t forced = request.on_conflict == OnConflict::force ? undo.search().plan().conflicts.size() : 0;
        ASSERT_EQ(undo.reported.size(), forced)
            << line.offers.undo->text() << " leaves " << undo.reported.back() << server_.text();
        apply(server_, undo);
      }
    }
    const auto listed_at = [&](std::int64_t zxid) {
      Model::Tree tree = server_.tree_at(zxid);
      std::erase_if(tree, [&](const auto& each) { return !Model::below(each.first, path); });
      return tree;
    };
    EXPECT_TRUE(!is_all_listed || listed_at(server_.zxid) == listed_at(start_)) << "newest first does not restore all";
    goals_["newest first"] += is_all_listed && lines.size() > 2 ? 1 : 0;
  }

  Prng prng_;
  Goals& goals_;
  Model server_;
  std::int64_t session_ = 1;
  std::int64_t start_ = 0;
  int serial_ = 1000;
};

TEST(UndoProperty, any_offer_keeps_to_its_line_and_can_be_taken_back) {
  Goals goals;
  for (std::uint64_t seed = 1; seed <= seed_count(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    ScriptStory(seed, goals).run();
  }
  for (const char* goal : {"redeploy", "release switch", "overwrite", "whole", "restore", "newest first", "taken back",
                           "taken back by token", "taken back beside an exclusion"}) {
    EXPECT_GT(goals[goal], 0) << goal;
  }
}

}  // namespace
}  // namespace quorate::history::testing

// The lab's protocol `zookeeper`: the ensemble, its clients and a fenced resource, with the invariants and commands.

#include "simulation/lab/framework/protocol.hpp"

#include <algorithm>
#include <set>

#include "simulation/lab/zookeeper/client.hpp"
#include "simulation/lab/zookeeper/ensemble.hpp"

namespace quorate::lab {
namespace zookeeper {
namespace {

struct Register {
  std::uint64_t counter = 0;
  std::uint64_t fence = 0;          // The highest token that the resource has seen.
  std::set<std::uint64_t> writers;  // The tokens of the writes that it accepted.
};

// The resource that the lock protects. It refuses a token lower than one that it has seen.
class Resource final : public TypedNode<Message> {
 public:
  Resource(World& world, const Options& options, Register& disk)
      : TypedNode(world, options.resource), options_(options), disk_(disk) {}

  void on_message(Id from, const Message& message) override {
    const Access& access = *part_of<const Access>(message);
    const bool is_write = std::holds_alternative<Write>(message);
    if (is_write && disk_.writers.contains(access.token)) {
      send(from, Written{access});
      return;
    }
    if (access.token < disk_.fence && options_.variant != "no-fence") {
      say("The resource refuses {}: its token {} is older than {}.", world().name(from), access.token, disk_.fence);
      send(from, Refused{access});
      return;
    }
    disk_.fence = std::max(disk_.fence, access.token);
    if (is_write) {
      say("The resource accepts the write of {} from {}.", access.counter, world().name(from));
      disk_.counter = access.counter;
      disk_.writers.insert(access.token);
    }
    send(from, is_write ? Message{Written{access}} : Message{Value{{.token = access.token, .counter = disk_.counter}}});
  }
  void describe(NodeState& state) const override {
    state.role = "resource";
    state.fields.add("counter", disk_.counter).add("fence", disk_.fence);
  }

 private:
  const Options& options_;
  Register& disk_;
};

bool is_plain_word(std::string_view word) {
  constexpr std::size_t length_max = 20;
  return !word.empty() && word.size() <= length_max &&
         word.find_first_not_of("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_") ==
             std::string::npos;
}

Result<Message> parse_request(const Words& words) {
  const std::string& path = words[2];
  if (!path.starts_with('/') || !is_plain_word(path.substr(1)) || path == "/lock") {
    return invalid(fmt::format(
        "'{}' is not a path such as /config: one name of up to 20 letters, digits, - and _, and not /lock", path));
  }
  const bool has_data = words[0] == "create" || words[0] == "put";
  if (has_data && !is_plain_word(words[3])) {
    return invalid(fmt::format("'{}' is not a value of up to 20 letters, digits, - and _", words[3]));
  }
  const bool has_flag = words.size() > (has_data ? 4U : 3U);
  const std::string_view flag = has_data ? "ephemeral" : "watch";
  if (has_flag && words.back() != flag) {
    return invalid(fmt::format("expected '{}' or nothing, not '{}'", flag, words.back()));
  }
  if (words[0] == "create") {
    return Create{{.path = path, .data = words[3], .is_ephemeral = has_flag}};
  }
  return has_data ? Message{Set{{.path = path, .data = words[3]}}}
                  : Message{Get{{.path = path, .sets_watch = has_flag}}};
}

// The nodes are numbered in this order: the ensemble, the clients, and the resource.
class Installation final : public Cluster {
 public:
  Installation(World& world, const Setup& setup)
      : world_(world),
        options_{.resource = static_cast<Id>(setup.number("clients")) + 2,
                 .session_timeout = setup.number("session-timeout"),
                 .work = setup.number("work"),
                 .variant = setup.variant} {}

  [[nodiscard]] std::vector<NodeInfo> nodes() const override {
    std::vector<NodeInfo> all = {{"ensemble", "service"}};
    for (char name = 'A'; all.size() + 1 < options_.resource; ++name) {
      all.push_back({std::string(1, name), "client"});
    }
    all.push_back({"resource", "resource", false});
    return all;
  }
  std::unique_ptr<Node> boot(Id id) override {
    if (id == ensemble_id) {
      return std::make_unique<Ensemble>(world_, options_, database_);
    }
    if (id == options_.resource) {
      return std::make_unique<Resource>(world_, options_, register_);
    }
    return std::make_unique<Client>(world_, id, options_);
  }
  std::string workload(std::uint64_t number) override {
    return fmt::format("write {} next", ensemble_id + 1 + number % (options_.resource - 2));
  }

  Result<void> command(const Words& words) override {
    const Result<Id> id = world_.parse_node(words[1]);
    Result<Message> request = parse_request(words);
    if (!id || !request) {
      return std::unexpected(id ? request.error() : id.error());
    }
    if (*id == ensemble_id || *id == options_.resource || !world_.is_running(*id) || !client(*id).is_connected()) {
      return invalid(fmt::format("{} is not a running client with a connection", world_.name(*id)));
    }
    client(*id).ask(std::move(*request));
    return {};
  }

  void check(Id /*id*/) override {
    for (const auto& [path, znode] : database_.znodes) {
      if (znode.owner != 0 && !database_.sessions.contains(znode.owner)) {
        world_.violate("ephemerals-end", fmt::format("{} has outlived its session {}", path, znode.owner));
      }
    }
    Words holders;
    for (Id id = ensemble_id + 1; id < options_.resource; ++id) {
      if (client(id).is_holder() && database_.sessions.contains(client(id).session())) {
        holders.push_back(world_.name(id));
      }
    }
    if (holders.size() > 1) {
      world_.violate("one-live-holder", join(holders, 0, " and ") + " hold the lock, and their sessions are alive");
    }
    if (const std::size_t herd = static_cast<const Ensemble&>(world_.node(ensemble_id)).largest_herd(); herd > 1) {
      world_.violate("no-herd", fmt::format("one release of the lock wakes {} clients", herd));
    }
    if (register_.counter != register_.writers.size()) {
      world_.violate("no-lost-update",
                     fmt::format("the counter is {} after {} increments", register_.counter, register_.writers.size()));
    }
  }
  void check_liveness() override {
    for (Id id = ensemble_id + 1; id < options_.resource; ++id) {
      if (!client(id).is_idle()) {
        world_.violate("progress", world_.name(id) + " still waits for the lock or holds it");
      }
    }
  }

 private:
  [[nodiscard]] Client& client(Id id) const { return static_cast<Client&>(world_.node(id)); }

  World& world_;
  Options options_;
  Database database_;
  Register register_;
};

}  // namespace
}  // namespace zookeeper

Protocol zookeeper_protocol() {
  Protocol p;
  p.name = "zookeeper";
  p.summary = "ZooKeeper as its clients see it: sessions, ephemeral znodes, watches, and a fenced lock";
  p.promises = {
      "An ephemeral znode ends with its session, and the ensemble alone decides when a session has expired.",
      "Of the clients whose sessions are alive, at most one holds the lock. A release wakes only the next in line.",
      "No update is lost under any timing, because the resource refuses stale tokens.",
  };
  p.limits = {
      "A client that is paused or cut off learns late that its session has expired. Until then it believes that it "
      "holds the lock.",
      "A watch fires once, and does not say what the new value is. Changes before the next read go unreported.",
      "This is a model. One node stands for the ensemble, and a client that reconnects has no watches until it sets "
      "them again.",
  };
  p.message_types = types_of(zookeeper::Message{});
  p.counters = {"expiries"};
  p.invariants = {
      {"ephemerals-end", "Every ephemeral znode belongs to a session that is alive."},
      {"one-live-holder", "At most one client whose session is alive believes that it holds the lock."},
      {"no-herd", "The deletion of one of the lock's znodes wakes at most one client."},
      {"no-lost-update", "The resource's counter equals the number of increments that it accepted."},
      {"progress", "After the faults end, every client finishes."},
  };
  p.liveness = "progress";
  p.variants = {
      {"keep-ephemerals", "The ensemble ends a session without deleting its ephemeral znodes."},
      {"no-second-look", "A client takes the lock when its predecessor's znode is gone, without listing the others."},
      {"watch-the-holder", "Every waiting client watches the holder's znode."},
      {"no-fence", "The resource accepts any token."},
      {"create-again", "A client that loses the reply to its create makes a second znode, and waits behind the first."},
  };
  p.parameters = {{"clients", "3", "2..5", "The number of clients."},
                  {"session-timeout", "900ms", "300ms..2s", "The silence after which the ensemble ends a session."},
                  {"work", "200ms", "1ms..500ms", "How long a holder works between its read and its write."}};
  p.commands = {{"create", "CLIENT PATH VALUE [ephemeral]", "The client creates a znode."},
                {"get", "CLIENT PATH [watch]", "The client reads a znode, and may leave a watch on it."},
                {"put", "CLIENT PATH VALUE", "The client sets a znode's value."}};
  p.servers = 1;
  p.servers_max = 1;
  p.survives = all_faults;
  p.has_fifo_links = true;
  p.random_run.request_interval = ms(100);
  p.create = create_cluster<zookeeper::Installation>;
  return p;
}

}  // namespace quorate::lab

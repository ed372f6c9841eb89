// The workload of bench/instructions: three replicas in one process, which callgrind counts.
//
//   replica_instructions set|create|get|multi [GRANTS]     prints the number of requests that were counted
//
// With GRANTS, which may be 0, each client has a certificate, and the cluster has that many grants.
//
// A server's turn is what the real loop does, less the system calls: requests arrive as bytes, entries are encoded for
// the log, and messages cross the links as frames. Each server has a third of the connections.

#include <algorithm>
#include <array>
#include <cstdio>
#include <deque>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "replicated_log/formats/entry/batch.hpp"
#include "replicated_log/formats/peer/peer_payload.hpp"
#include "support/base/text.hpp"
#include "zookeeper/replica/testing/harness.hpp"

namespace quorate::replica::testing {
namespace {

constexpr std::size_t servers = 3;
constexpr std::size_t connections_a_server = 85;
constexpr std::size_t depth = 16;
constexpr std::size_t keys = 10'000;
constexpr std::size_t value_bytes = 100;
constexpr std::size_t sets_a_multi = 10;
constexpr std::size_t turns_a_round = 6;  // Enough for a write through a follower.

// One direction of a connection between two servers.
struct Link {
  explicit Link(formats::Lane lane) : reader(lane, 0) {}

  std::string bytes;
  formats::FrameCounter counter;
  formats::FrameReader reader;
};

// A server with the leanest possible shell: its disk is durable at once, and its clients read everything.
class Node {
 public:
  explicit Node(const ServerOptions& options) : server(options), id_(options.id) {
    for (std::size_t peer = 0; peer < servers; ++peer) {
      incoming_.emplace_back(formats::Lane::control);
      incoming_.emplace_back(formats::Lane::bulk);
    }
  }

  // Connection i receives requests[i], if there is one.
  void turn(std::span<const std::string> requests, std::deque<Node>& nodes) {
    server.advance_ms(1);
    server.replica.node().tick(server.now, server.wall);
    receive_from_peers();
    for (std::size_t at = 0; at < requests.size(); ++at) {
      server.front.receive(connections[at], requests[at], server.now);
    }
    serve();
    do {
      persist_and_send(nodes);
    } while (server.replica.node().has_batch());
    while (server.replica.apply(1024)) {
      serve();
    }
    serve();
    send_to_clients();
  }

  Server server;
  std::vector<ConnectionRef> connections;
  std::size_t reply_bytes = 0;

 private:
  void receive_from_peers() {
    for (std::size_t at = 0; at < incoming_.size(); ++at) {
      Link& link = incoming_[at];
      if (link.bytes.empty()) {
        continue;
      }
      link.reader.received(arrive(link.bytes, link.reader.room(link.bytes.size())));
      for (auto frame = link.reader.next(); frame.value(); frame = link.reader.next()) {
        ensure(
            server.replica.node().step(NodeId{at / 2 + 1}, formats::decode_peer_message(**frame).value()).has_value(),
            "what one server says another one accepts");
      }
    }
  }

  // It stands in for the kernel's copy, and adds about 1 %.
  static std::size_t arrive(std::string& bytes, std::span<char> room) {
    const std::size_t size = bytes.copy(room.data(), room.size());
    bytes.clear();
    return size;
  }

  void serve() {
    for (bool has_more = true; has_more;) {
      has_more = server.front.serve(server.mail, server.now);
      server.front.take_output(from_front_, {.socket_work = false});
      server.replica.take(0, from_front_, news_);
      ensure(news_.empty(), "no write is refused");
    }
  }

  void persist_and_send(std::deque<Node>& nodes) {
    node::Output& output = server.output;
    server.replica.node().take_output(output);
    log_.clear();
    for (std::span<const raft::Entry> rest(output.append.begin(), output.append.end()); !rest.empty();) {
      const std::size_t length = formats::batch_length(rest);
      formats::encode_batch(log_, rest.first(length));
      rest = rest.subspan(length);
    }
    output.send.insert(output.send.end(), server.sent.begin(), server.sent.end());  // Those of its start.
    server.sent.clear();
    for (const formats::PeerEnvelope& envelope : output.send) {
      const bool is_bulk =
          formats::find_frame_rule(formats::frame_type_of(envelope.message))->lane == formats::Lane::bulk;
      Link& link = nodes[raw(envelope.to) - 1].incoming_[2 * (raw(id_) - 1) + (is_bulk ? 1 : 0)];
      formats::encode_peer_message(link.bytes, envelope.message, link.counter, encoded_);
    }
    encoded_.clear();
    if (output.token) {
      server.replica.node().persisted(*output.token);
    }
  }

  void send_to_clients() {
    server.front.take_output(from_front_, {.touches = false});
    for (const Front::Action& action : from_front_.actions) {
      while (const std::size_t bytes = server.front.outgoing(action.connection).size()) {
        reply_bytes += bytes;
        server.front.sent(action.connection, bytes);
      }
    }
  }

  NodeId id_;
  std::deque<Link> incoming_;
  std::string log_;
  formats::EncodedEntries encoded_;
  FrontOutput from_front_;
  FrontNews news_;
};

// bench/instructions finds these two by their names.
[[gnu::noipa]] void counted_leader(Node& node, std::span<const std::string> requests, std::deque<Node>& nodes) {
  node.turn(requests, nodes);
}
[[gnu::noipa]] void counted_follower(Node& node, std::span<const std::string> requests, std::deque<Node>& nodes) {
  node.turn(requests, nodes);
}

std::string key_path(std::size_t number) {
  return "/bench/key" + std::to_string(number * 7919 % keys);
}

std::string request_of(std::string_view kind, std::size_t number) {
  const std::string value(value_bytes, static_cast<char>('a' + number % 26));
  if (kind == "fill") {
    return request_frame(1, wire::Opcode::create, create_body(number == 0 ? "/bench" : key_path(number), value));
  }
  if (kind == "create") {
    return request_frame(1, wire::Opcode::create, create_body("/bench/new" + std::to_string(number), value));
  }
  if (kind == "multi") {
    Body body;
    for (std::size_t at = 0; at < sets_a_multi; ++at) {
      body.number(5).flag(false).number(-1).bytes += set_body(key_path(number * sets_a_multi + at), value);
    }
    return request_frame(1, wire::Opcode::multi, body.number(-1).flag(true).number(-1).bytes);
  }
  return kind == "get" ? request_frame(1, wire::Opcode::get_data, watch_body(key_path(number)))
                       : request_frame(1, wire::Opcode::set_data, set_body(key_path(number), value));
}

std::string team_subject(std::size_t number) {
  return "CN=team" + std::to_string(number) + ",O=Example";
}

// Each client has a grant for /bench, and the other grants are those of absent teams.
void add_grants(tree::Tree& tree, std::size_t count) {
  const tree::Identity super{.scheme = "super", .id = ""};
  for (std::size_t at = 0; at < count; ++at) {
    const std::string subject = team_subject(at);
    const std::string path = at < servers * connections_a_server ? "/bench" : "/team" + std::to_string(at);
    const tree::AccessRule rule{.kind = tree::AccessRule::Kind::writes, .identity = {"x509", subject}, .target = path};
    ensure(tree.change_access({.credentials = {&super, 1}}, {.rule = rule}) == tree::Status::ok, "the grants fit");
  }
}

// Three nodes with their sessions and znodes.
class Workload {
 public:
  explicit Workload(std::optional<std::size_t> grants) {
    ServerOptions options;
    options.snapshot_entries = 100'000'000;
    for (std::uint64_t id = 1; id <= servers; ++id) {
      options.members.push_back({.id = NodeId{id}, .incarnation_high = Server::incarnation});
    }
    for (const raft::Member& member : options.members) {
      options.id = member.id;
      nodes_.emplace_back(options);
    }
    const auto is_serving = [](const Node& node) { return node.server.replica.node().is_serving(); };
    for (int rounds = 0; !std::ranges::all_of(nodes_, is_serving); ++rounds) {
      ensure(rounds < 10'000, "the servers elect a leader");
      run({}, false);
    }
    Requests handshakes;
    for (std::size_t at = 0; at < servers * connections_a_server; ++at) {
      nodes_[at % servers].connections.push_back(nodes_[at % servers].server.open());
      if (grants) {
        Node& node = nodes_[at % servers];
        const VerifiedIdentity login{
            .scheme = "x509", .id = team_subject(at), .permit = "cert:" + std::string(32, '0')};
        ensure(node.server.front.add_identity(node.connections.back(), login), "one login fits");
      }
      handshakes[at % servers].push_back(connect_frame(40'000));
    }
    run(handshakes, false);
    for (Node& node : nodes_) {
      add_grants(node.server.replica.tree(), grants.value_or(0));
    }
    run({{{request_of("fill", 0)}, {}, {}}}, false);
    for (next_ = 1; next_ <= keys;) {
      run_round("fill", false);
    }
    ensure(nodes_[0].server.replica.tree().count_descendants("/bench") == keys, "all keys exist");
  }

  // Sends `depth` requests on every connection, and returns their number when all are answered.
  std::size_t run_round(std::string_view kind, bool is_counted) {
    Requests requests;
    for (std::size_t at = 0; at < servers * connections_a_server; ++at) {
      std::string& frames = requests[at % servers].emplace_back();
      for (std::size_t count = 0; count < depth; ++count) {
        frames += request_of(kind, next_++);
      }
    }
    const std::uint64_t before = replies();
    run(requests, is_counted);
    for (int retries = 0; replies() - before < servers * connections_a_server * depth; ++retries) {
      ensure(retries < 100, "all requests are answered");
      run({}, is_counted);
    }
    return replies() - before;
  }

  // A failed request is cheaper than a successful one, and has a shorter reply.
  [[nodiscard]] std::size_t take_reply_bytes() {
    std::size_t bytes = 0;
    for (Node& node : nodes_) {
      bytes += std::exchange(node.reply_bytes, 0);
    }
    return bytes;
  }

 private:
  using Requests = std::array<std::vector<std::string>, servers>;

  void run(const Requests& requests, bool is_counted) {
    for (std::size_t turn = 0; turn < turns_a_round * servers; ++turn) {
      Node& node = nodes_[turn % servers];
      const auto arriving = turn < servers ? std::span(requests[turn]) : std::span<const std::string>();
      if (!is_counted) {
        node.turn(arriving, nodes_);
      } else if (node.server.replica.core().role() == raft::Role::leader) {
        counted_leader(node, arriving, nodes_);
      } else {
        counted_follower(node, arriving, nodes_);
      }
    }
  }

  [[nodiscard]] std::uint64_t replies() const {
    std::uint64_t sum = 0;
    for (const Node& node : nodes_) {
      sum += node.server.front.stats().since_reset.traffic.packets_sent;
    }
    return sum;
  }

  std::deque<Node> nodes_;
  std::size_t next_ = 0;
};

}  // namespace
}  // namespace quorate::replica::testing

int main(int count, char** arguments) {
  const std::string_view kind = count == 2 || count == 3 ? arguments[1] : "";
  if (kind != "set" && kind != "create" && kind != "get" && kind != "multi") {
    std::fputs("usage: replica_instructions set|create|get|multi [GRANTS]\n", stderr);
    return 2;
  }
  quorate::replica::testing::Workload workload(quorate::parse_number<std::size_t>(count == 3 ? arguments[2] : ""));
  workload.run_round(kind, false);  // The buffers grow to their size.
  (void)workload.take_reply_bytes();
  std::size_t requests = 0;
  for (int round = 0; round < (kind == "multi" ? 1 : 3); ++round) {
    requests += workload.run_round(kind, true);
  }
  std::printf("%zu requests, %zu bytes of replies\n", requests, workload.take_reply_bytes());
  return 0;
}

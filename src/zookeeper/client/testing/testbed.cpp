#include "zookeeper/client/testing/testbed.hpp"

#include <algorithm>
#include <deque>
#include <map>

#include "support/base/ensure.hpp"
#include "zookeeper/history/recorder.hpp"
#include "zookeeper/replica/testing/harness.hpp"
#include "zookeeper/tree/common/path.hpp"
#include "zookeeper/wire/zookeeper/client/replies.hpp"

namespace quorate::client::testing {
namespace {

using replica::testing::Server;

// A longer step would look like a pause to the server, which then extends its sessions.
constexpr std::int64_t testbed_step_us = 100'000;

// Removes the first frame, its length included, from a stream of whole frames.
std::string take_whole_frame(std::string& stream) {
  const std::size_t bytes = 4 + static_cast<std::size_t>(wire::Reader(stream).read_int());
  std::string frame = stream.substr(0, bytes);
  stream.erase(0, bytes);
  return frame;
}

}  // namespace

// The bytes that are on their way in one direction.
class DelayLine {
 public:
  // Adds `bytes`, which arrive at `due`, and returns what has arrived by `now`.
  std::string pass(std::string bytes, MonoTime due, MonoTime now) {
    if (!bytes.empty()) {
      pieces_.emplace_back(due, std::move(bytes));
    }
    std::string arrived;
    for (; !pieces_.empty() && pieces_.front().first <= now; pieces_.pop_front()) {
      arrived += pieces_.front().second;
    }
    return arrived;
  }
  [[nodiscard]] MonoTime next_arrival(MonoTime at_the_latest) const {
    return pieces_.empty() ? at_the_latest : std::min(at_the_latest, pieces_.front().first);
  }

 private:
  std::deque<std::pair<MonoTime, std::string>> pieces_;
};

struct TestClient::Link {
  enum class Fault : std::uint8_t { none, cut, black_hole, paused, holding };
  struct Trap {
    wire::Opcode opcode{};
    std::size_t skip = 0;
    bool is_executed = false;
  };

  Link(Server& its_server, const zk::Options& options, std::uint64_t seed)
      : server(its_server),
        address("10.0." + std::to_string(seed / 250 % 250) + "." + std::to_string(seed % 250)),
        session(options, Prng(seed), server.now) {}

  // Ticks the session and transfers pending bytes in both directions. Returns false if nothing happened.
  bool step() {
    if (fault == Fault::paused) {
      collect();
      return false;
    }
    bool moved = session.next_wakeup() <= server.now;
    session.tick(server.now);
    while (const std::optional<SessionAction> action = session.take_action()) {
      moved = true;
      carry_out(*action);
    }
    moved = transmit() || moved;
    collect();
    return deliver() || moved;
  }

  void carry_out(const SessionAction& action) {
    close_at_server();
    inbound.clear();
    is_broken = false;
    if (action.kind == SessionAction::Kind::close) {
      return;
    }
    connection = action.connection;
    attempts.push_back(action.endpoint);
    if (fault == Fault::cut) {
      session.on_closed(connection, "connection refused", server.now);
    } else if (fault != Fault::black_hole) {
      socket = server.open(address);
      has_sent_handshake = false;
      has_got_handshake = false;
      has_lost_bytes = false;
      lost_xid.reset();
      session.on_connected(connection, server.now);
    }
  }

  bool transmit() {
    std::string output(session.output());
    session.sent(output.size());
    output = to_server.pass(std::move(output), after(server.now, delay), server.now);
    const bool moved = !output.empty();
    has_lost_bytes = has_lost_bytes || (moved && fault == Fault::black_hole);
    while (!output.empty() && is_open() && !has_lost_bytes && !lost_xid) {
      const std::string frame = take_whole_frame(output);
      if (std::exchange(has_sent_handshake, true) && !passes(frame)) {
        break_connection();
        break;
      }
      server.send(*socket, frame);
    }
    return moved;
  }

  // Counts a request and applies any drop_request() or drop_reply() set for it. Returns false if the request is
  // dropped.
  bool passes(ByteView frame) {
    wire::Reader reader(frame.substr(4));
    const std::int32_t xid = reader.read_int();
    const auto opcode = static_cast<wire::Opcode>(reader.read_int());
    const auto trap = std::ranges::find(traps, opcode, &Trap::opcode);
    if (trap != traps.end() && trap->skip-- == 0) {
      const bool is_executed = trap->is_executed;
      traps.erase(trap);
      if (!is_executed) {
        return false;
      }
      lost_xid = xid;
    }
    ++requests[opcode];
    return true;
  }

  // Takes what the server has sent.
  void collect() {
    if (!socket) {
      return;
    }
    std::string stream = std::exchange(server.received[Server::key_of(*socket)], {});
    stream = to_client.pass(std::move(stream), after(server.now, delay), server.now);
    while (!stream.empty()) {
      const std::string frame = take_whole_frame(stream);
      if (std::exchange(has_got_handshake, true)) {
        const std::int32_t xid = wire::Reader(ByteView(frame).substr(4)).read_int();
        events += xid == wire::ServerMessage::xid_of_event ? 1 : 0;
        if (xid == lost_xid) {
          break_connection();
          return;
        }
      }
      has_lost_bytes = has_lost_bytes || fault == Fault::black_hole;
      inbound += has_lost_bytes ? "" : frame;
    }
    if (!is_open()) {
      break_connection();
    }
  }

  bool deliver() {
    if (fault == Fault::black_hole || fault == Fault::holding) {
      return false;
    }
    if (has_lost_bytes && socket) {
      break_connection();  // A TCP stream cannot continue after bytes were lost.
    }
    const bool moved = !inbound.empty() || is_broken;
    if (!inbound.empty()) {
      session.on_bytes(connection, std::exchange(inbound, {}), server.now);
    }
    if (std::exchange(is_broken, false)) {
      session.on_closed(connection, "the connection broke", server.now);
    }
    return moved;
  }

  // The server records closed connections by slot. Slots are reused, so the generation (`life`) is compared too.
  [[nodiscard]] bool is_open() const {
    if (!socket) {
      return false;
    }
    const auto fate = server.fates.find(socket->slot);
    return fate == server.fates.end() || fate->second.connection.life != socket->life;
  }

  void close_at_server() {
    if (is_open()) {
      server.front.closed(*socket);
    }
    socket.reset();
    to_server = {};
    to_client = {};
  }

  void break_connection() {
    is_broken = is_broken || socket.has_value();
    close_at_server();
  }

  Server& server;
  std::string address;
  Session session;
  Fault fault = Fault::none;
  std::vector<Trap> traps;
  zk::Duration delay{0};
  DelayLine to_server;
  DelayLine to_client;

  ConnectionId connection{};
  std::optional<replica::ConnectionRef> socket;
  bool has_sent_handshake = false;
  bool has_got_handshake = false;
  bool has_lost_bytes = false;
  bool is_broken = false;  // The connection broke, and the client has not been told yet.
  std::optional<std::int32_t> lost_xid;
  std::string inbound;

  std::map<wire::Opcode, std::size_t> requests;
  std::size_t events = 0;
  std::vector<Endpoint> attempts;
};

TestClient::TestClient(std::unique_ptr<Link> link) : link_(std::move(link)) {}
TestClient::~TestClient() = default;

Session& TestClient::session() {
  return link_->session;
}

void TestClient::cut() {
  link_->fault = Link::Fault::cut;
  disconnect();
}

void TestClient::black_hole() {
  link_->fault = Link::Fault::black_hole;
}

void TestClient::pause() {
  link_->fault = Link::Fault::paused;
}

void TestClient::hold_replies() {
  link_->fault = Link::Fault::holding;
}

void TestClient::restore() {
  link_->fault = Link::Fault::none;
}

void TestClient::set_delay(zk::Duration one_way) {
  link_->delay = one_way;
}

void TestClient::disconnect() {
  link_->inbound.clear();
  link_->break_connection();
}

void TestClient::drop_reply(wire::Opcode opcode, std::size_t skip) {
  link_->traps.push_back({.opcode = opcode, .skip = skip, .is_executed = true});
}

void TestClient::drop_request(wire::Opcode opcode, std::size_t skip) {
  link_->traps.push_back({.opcode = opcode, .skip = skip, .is_executed = false});
}

// Takes the session over and closes it, which has the same effects as an expiry.
void TestClient::expire() {
  ensure(session().id() != 0, "only a session that exists can expire");
  disconnect();
  replica::testing::Client thief(link_->server, "10.255.0.1");
  thief.send(replica::testing::connect_frame(10'000, session().id(), session().password()));
  link_->server.run();
  const auto granted = thief.take_connected();
  if (granted && granted->session != 0) {
    thief.post(wire::Opcode::close_session);
    link_->server.run();
  }
}

std::size_t TestClient::requests() const {
  std::size_t total = 0;
  for (const auto& [opcode, count] : link_->requests) {
    total += opcode == wire::Opcode::ping ? 0 : count;
  }
  return total;
}

std::size_t TestClient::requests(wire::Opcode opcode) const {
  const auto found = link_->requests.find(opcode);
  return found == link_->requests.end() ? 0 : found->second;
}

std::size_t TestClient::events() const {
  return link_->events;
}

void TestClient::reset_counts() {
  link_->requests.clear();
  link_->events = 0;
}

const std::vector<Endpoint>& TestClient::attempts() const {
  return link_->attempts;
}

struct Testbed::World {
  static replica::FrontConfig front_config(bool has_history) {
    replica::FrontConfig config;
    config.has_history = has_history;
    return config;
  }

  World(std::uint64_t its_seed, bool has_history, std::uint32_t pinned_level)
      : seed(its_seed),
        server({.front = front_config(has_history),
                .switches = {.extended_types = true},
                .feature_level = pinned_level == 0 ? formats::release_feature_level : formats::first_feature_level,
                .pinned_level = pinned_level}),
        recorder({}, server.replica.zxid_of(server.replica.applied()), server.wall, std::nullopt) {
    if (has_history) {
      server.replica.record_changes(recorder);
    }
  }

  // Answers the pending history requests. Returns whether there were any.
  bool answer_history() {
    const std::vector<replica::HistoryRequest> requests = std::exchange(server.history_requests, {});
    for (const replica::HistoryRequest& request : requests) {
      zk::ChangePage page = recorder.find(wire::decode_changes_request(request.body).value());
      page.cluster_id = std::string(32, '1');
      server.front.answer_history(request.connection, {.body = wire::encode_change_page(page)});
    }
    return !requests.empty();
  }

  std::uint64_t seed;
  Server server;
  history::Recorder recorder;
  std::vector<std::unique_ptr<TestClient>> clients;
  TestClient* own = nullptr;
};

Testbed::Testbed(std::uint64_t seed, bool has_history, std::uint32_t pinned_level)
    : world_(std::make_unique<World>(seed, has_history, pinned_level)) {
  world_->own = &connect();
}

Testbed::~Testbed() = default;

zk::Options Testbed::default_options() {
  return {.servers = "a:2181,b:2181,c:2181", .follow_config = false, .renew_session = true};
}

TestClient& Testbed::add_client(const zk::Options& options) {
  ensure(check_options(options).has_value(), "a test's options are valid");
  const std::uint64_t seed = world_->seed * 10'000 + world_->clients.size();
  world_->clients.push_back(
      std::make_unique<TestClient>(std::make_unique<TestClient::Link>(world_->server, options, seed)));
  return *world_->clients.back();
}

TestClient& Testbed::connect(const zk::Options& options) {
  TestClient& client = add_client(options);
  ensure(run_until([&] { return client.session().is_connected(); }), "a new client gets a session");
  return client;
}

void Testbed::lose_history() {
  const replica::Replica& replica = world_->server.replica;
  world_->recorder =
      history::Recorder({}, replica.zxid_of(replica.applied()), replica.tree().last_time(), std::nullopt);
}

MonoTime Testbed::now() const {
  return world_->server.now;
}

void Testbed::settle() {
  // Wait for two quiet rounds, because the server may need another one for requests that were queued behind others.
  int quiet_rounds = 0;
  for (int round = 0; quiet_rounds < 2; ++round) {
    ensure(round < 1'000'000, "settle() ends, because no client retries without a pause");
    world_->server.run();
    bool moved = world_->answer_history();
    // A callback may add a client.
    for (std::size_t index = 0; index < world_->clients.size(); ++index) {  // NOLINT(modernize-loop-convert)
      moved = world_->clients[index]->link_->step() || moved;
    }
    quiet_rounds = moved ? 0 : quiet_rounds + 1;
  }
}

bool Testbed::run_until(const std::function<bool()>& condition, zk::Duration limit) {
  const MonoTime end = after(now(), limit);
  for (settle(); !condition(); settle()) {
    if (now() >= end) {
      return false;
    }
    MonoTime next = std::min(end, after_us(now(), testbed_step_us));
    for (const auto& client : world_->clients) {
      if (client->link_->fault != TestClient::Link::Fault::paused) {
        next = std::min(next, client->session().next_wakeup());
        next = client->link_->to_client.next_arrival(client->link_->to_server.next_arrival(next));
      }
    }
    world_->server.advance_ms(std::max<std::int64_t>((elapsed_us(now(), next) + 999) / 1000, 1));
  }
  return true;
}

void Testbed::advance(zk::Duration duration) {
  (void)run_until([] { return false; }, duration);
}

bool Testbed::exists(std::string_view path) {
  return get(path).has_value();
}

std::optional<zk::Data> Testbed::get(std::string_view path) {
  settle();
  auto data = await<zk::Data>([&](auto done) { world_->own->scope().get(path, std::move(done)); });
  return data ? std::optional(std::move(*data)) : std::nullopt;
}

std::vector<std::string> Testbed::children(std::string_view path) {
  settle();
  auto listed = await<zk::Children>([&](auto done) { world_->own->scope().children(path, std::move(done)); });
  std::vector<std::string> names = std::move(listed).value_or(zk::Children{}).names;
  std::ranges::sort(names);
  return names;
}

std::string Testbed::create(std::string_view path, std::string_view data, zk::CreateMode mode) {
  settle();
  Scope& scope = world_->own->scope();
  (void)await<void>([&](auto done) {
    scope.ensure_path(tree::parent_of(path), zk::CreateMode::persistent, std::move(done), {}, {zk::AclEntry{}});
  });
  const auto made = await<zk::Created>([&](auto done) { scope.create(path, data, {.mode = mode}, std::move(done)); });
  ensure(made.has_value(), "the testbed's create succeeds");
  return made->path;
}

void Testbed::set(std::string_view path, std::string_view data) {
  settle();
  ensure(await<zk::Stat>([&](auto done) {
           world_->own->scope().set(path, data, zk::any_version, std::move(done));
         }).has_value(),
         "the testbed's set succeeds");
}

void Testbed::remove(std::string_view path) {
  settle();
  ensure(
      await<void>([&](auto done) { world_->own->scope().remove(path, zk::any_version, std::move(done)); }).has_value(),
      "the testbed's remove succeeds");
}

}  // namespace quorate::client::testing

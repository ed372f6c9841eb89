// Three whole servers in this process, over loopback: founding, writes through any of them, a leader that stops, a
// server that comes back empty, and one that grows into three. Every wait has a deadline. What takes a process of its
// own to show (kill -9, SIGSTOP) is test/cluster.py's.

#include <array>
#include <atomic>
#include <cstdint>
#include <filesystem>
#include <fmt/format.h>
#include <fstream>
#include <functional>
#include <gtest/gtest.h>
#include <iterator>
#include <memory>
#include <string>
#include <string_view>
#include <sys/mman.h>
#include <thread>
#include <unistd.h>
#include <utility>
#include <vector>

#include "programs/server/process/logging.hpp"
#include "programs/server/startup/stored_state.hpp"
#include "programs/server/testing/faulty_disk.hpp"
#include "programs/server/testing/raw_client.hpp"
#include "replicated_log/storage/snapshot/snapshots.hpp"
#include "support/net/descriptor.hpp"
#include "zookeeper/wire/disk/content_format.hpp"
#include "zookeeper/wire/disk/snapshot_items.hpp"

namespace quorate::server {
namespace {

using namespace testing;

// A port that was free a moment ago. It lies below the ones that the system gives to outgoing connections and to
// listeners that name none: any of those could take it before its server starts, or while that server is stopped.
std::uint16_t free_port() {
  constexpr std::uint16_t first = 10'000;
  constexpr std::uint16_t end = 20'000;
  constexpr unsigned apart = 613;  // Parts of these tests run side by side, as processes that follow each other.
  static std::uint16_t next =
      first + static_cast<std::uint16_t>(static_cast<unsigned>(::getpid()) * apart % (end - first));
  for (;;) {
    next = next + 1 == end ? first : next + 1;
    if (net::Listener::bind(net::resolve("127.0.0.1", next).value().front())) {
      return next;
    }
  }
}

// Asks again and again, with a pause that a poller without descriptors makes.
bool comes_true(const std::function<bool()>& condition) {
  net::Poller poller;
  std::vector<net::Ready> ready;
  const MonoTime end = after_ms(net::monotonic_now(), 2 * patience_ms);
  while (!condition()) {
    const MonoTime now = net::monotonic_now();
    if (now >= end) {
      return false;
    }
    poller.wait(now, after_ms(now, 20), ready);
  }
  return true;
}

class Member {
 public:
  Member(std::uint64_t number, std::string directory) : directory_(std::move(directory)) {
    line_ = {.id = number, .addresses = {{"127.0.0.1", free_port(), 1}}};
    config_.node = NodeId{static_cast<std::uint32_t>(number)};
    config_.port = free_port();
    config_.data_directory = config_.log_directory = directory_;
    config_.segment_bytes = 1U << 20;
    config_.snapshot_entries = 100;
    config_.four_letter_words = {"*"};
    config_.client_loops = number - 1;  // Of each kind one: alone, with one loop for clients, with several.
    config_.cluster.heartbeat_ms = 20;
    config_.cluster.election_ms = 200;
  }
  ~Member() { stop(); }
  Member(const Member&) = delete;
  Member& operator=(const Member&) = delete;

  // Returns at once: a founder waits for the others.
  void start(const std::vector<formats::ServerLine>& lines) {
    config_.cluster.servers = lines;
    has_server_ = false;
    has_ended_ = false;
    thread_ = std::thread([this] {
      Started<std::unique_ptr<Server>> started = Server::start(config_, disk_);
      ASSERT_TRUE(started.has_value()) << started.error().message;
      server_ = std::move(*started);
      has_server_ = true;
      code_ = server_->run();
      has_ended_ = true;
    });
  }
  // By itself, and not because it was asked to.
  bool ends() {
    return comes_true([this] { return has_ended_.load(); });
  }
  ExitCode stop() {
    if (thread_.joinable()) {
      EXPECT_TRUE(comes_true([this] { return has_server_.load(); }));
      if (has_server_) {
        server_->stop();
      }
      thread_.join();
      server_.reset();
    }
    return code_;
  }
  void wipe() { std::filesystem::remove_all(directory_); }
  // Of every segment's header, so that no log is found.
  void damage_log() const {
    for (const auto& file : std::filesystem::directory_iterator(directory_ + "/log")) {
      std::fstream(file.path(), std::ios::in | std::ios::out | std::ios::binary) << "damaged";
    }
  }
  [[nodiscard]] const std::string& directory() const { return directory_; }

  // leader, follower, standalone; empty while it does not serve.
  [[nodiscard]] std::string mode() const {
    if (!has_server_) {
      return {};
    }
    Client client(config_.port);
    client.send("srvr");
    const std::string answer = client.rest();
    const std::size_t at = answer.find("Mode: ");
    return at == std::string::npos ? std::string() : answer.substr(at + 6, answer.find('\n', at) - at - 6);
  }
  [[nodiscard]] std::uint16_t port() const { return config_.port; }
  [[nodiscard]] const formats::ServerLine& line() const { return line_; }
  Config& config() { return config_; }
  Faults& faults() { return faults_; }

 private:
  std::string directory_;
  formats::ServerLine line_;
  Config config_;
  Faults faults_;
  FaultyDisk disk_{faults_};
  std::thread thread_;
  std::atomic<bool> has_server_{false};
  std::atomic<bool> has_ended_{false};
  std::unique_ptr<Server> server_;
  ExitCode code_ = ExitCode::unexpected;
};

class Trio {
 public:
  Trio() {
    std::array<char, 64> name{"/tmp/quorate-cluster-test-XXXXXX"};
    directory_ = ::mkdtemp(name.data());
    for (std::uint64_t number = 1; number <= 3; ++number) {
      members_.push_back(std::make_unique<Member>(number, directory_ + "/" + std::to_string(number)));
      lines_.push_back(members_.back()->line());
    }
  }
  ~Trio() {
    members_.clear();
    std::filesystem::remove_all(directory_);
  }
  Trio(const Trio&) = delete;
  Trio& operator=(const Trio&) = delete;

  void start() {
    for (const auto& member : members_) {
      member->start(lines_);
    }
  }
  // One leads and all others follow it.
  bool stands() {
    return comes_true([this] {
      int leaders = 0;
      int followers = 0;
      for (const auto& member : members_) {
        const std::string mode = member->mode();
        leaders += mode == "leader" ? 1 : 0;
        followers += mode == "follower" ? 1 : 0;
      }
      return leaders == 1 && followers == 2;
    });
  }
  Member& leader() {
    for (const auto& member : members_) {
      if (member->mode() == "leader") {
        return *member;
      }
    }
    ADD_FAILURE() << "nobody leads";
    return *members_.front();
  }
  Member& operator[](std::size_t position) { return *members_[position]; }
  [[nodiscard]] const std::vector<formats::ServerLine>& lines() const { return lines_; }

 private:
  std::string directory_;
  std::vector<std::unique_ptr<Member>> members_;
  std::vector<formats::ServerLine> lines_;
};

std::string sync_request(std::int32_t xid) {
  return frame(int32(xid) + int32(9) + text("/"));
}

// Whether a client of this server, once in step with the cluster, finds the znode.
bool finds(const Member& member, const std::string& path) {
  Client client(member.port());
  if (client.handshake() == 0) {
    return false;
  }
  client.send(sync_request(1) + get_request(2, path));
  return client.error() == 0 && client.error() == 0;
}

TEST(cluster, three_empty_servers_found_one_and_each_of_them_serves) {  // R-119, ZK-13, ZK-17
  Trio trio;
  trio.start();
  ASSERT_TRUE(trio.stands());
  for (std::size_t writer = 0; writer < 3; ++writer) {
    const std::string path = "/by" + std::to_string(writer);
    Client client(trio[writer].port());
    ASSERT_NE(client.handshake(), 0);
    client.send(create_request(1, path, "x"));
    ASSERT_EQ(client.error(), 0);
    for (std::size_t reader = 0; reader < 3; ++reader) {
      EXPECT_TRUE(finds(trio[reader], path)) << path << " at " << reader;
    }
  }
}

// clients of the others notice nothing but a moment.
TEST(cluster, a_leader_that_is_stopped_lets_another_one_lead_first) {
  Trio trio;
  trio.start();
  ASSERT_TRUE(trio.stands());
  Member& first = trio.leader();
  Member& other = &first == &trio[0] ? trio[1] : trio[0];
  Client client(other.port());
  ASSERT_NE(client.handshake(), 0);
  EXPECT_EQ(first.stop(), ExitCode::stopped);
  client.send(create_request(1, "/after", "x"));
  EXPECT_EQ(client.error(), 0);
  first.start(trio.lines());
  ASSERT_TRUE(trio.stands());
  EXPECT_TRUE(finds(first, "/after"));
}

// by a snapshot, for its log reaches back to none of the others' beginnings.
TEST(cluster, a_server_that_lost_its_disk_is_filled_by_the_others) {
  Trio trio;
  trio.start();
  ASSERT_TRUE(trio.stands());
  Client client(trio.leader().port());
  ASSERT_NE(client.handshake(), 0);
  for (std::int32_t number = 0; number < 1000; ++number) {
    client.send(create_request(number + 1, "/k" + std::to_string(number), "x"));
    ASSERT_EQ(client.error(), 0);
  }
  trio[2].stop();
  trio[2].wipe();
  trio[2].start(trio.lines());
  ASSERT_TRUE(trio.stands());
  EXPECT_TRUE(finds(trio[2], "/k999"));
}

// Entries that this leader does not know the other one to have; -1: it does not say.
std::int64_t lag_at(const Member& leader, const Member& other) {
  Client client(leader.port());
  client.send("mntr");
  const std::string figures = client.rest();
  const std::string name = "zk_member_lag_" + std::to_string(other.line().id) + "\t";
  const std::size_t at = figures.find(name);
  return at == std::string::npos ? -1 : std::stoll(figures.substr(at + name.size()));
}

TEST(cluster, a_leader_says_who_lags_and_by_how_much) {
  Trio trio;
  trio.start();
  ASSERT_TRUE(trio.stands());
  Member& leader = trio.leader();
  Member& down = &leader == &trio[0] ? trio[1] : trio[0];
  Member& up = &leader == &trio[2] ? trio[1] : trio[2];
  ASSERT_TRUE(comes_true([&] { return lag_at(leader, down) == 0; }));
  down.stop();
  Client client(leader.port());
  ASSERT_NE(client.handshake(), 0);
  for (std::int32_t number = 1; number <= 10; ++number) {
    client.send(set_request(number, "/", "x"));
    ASSERT_EQ(client.error(), 0);
  }
  EXPECT_GE(lag_at(leader, down), 10);
  EXPECT_TRUE(comes_true([&] { return lag_at(leader, up) == 0; }));
}

// what it kept leaves no room for what it needs.
TEST(cluster, surplus_snapshots_make_room_for_the_one_that_a_lagging_server_is_sent) {
  Trio trio;
  trio.start();
  ASSERT_TRUE(trio.stands());
  if (&trio.leader() == &trio[2]) {
    trio[2].stop();
    trio[2].start(trio.lines());
    ASSERT_TRUE(trio.stands());
  }
  Client client(trio.leader().port());
  ASSERT_NE(client.handshake(), 0);
  std::int32_t count = 0;
  const auto write = [&client, &count](std::int32_t writes) {
    for (const std::int32_t end = count + writes; count < end;) {
      ++count;
      client.send(create_request(count, "/k" + std::to_string(count), std::string(8 << 10, 'x')));
      ASSERT_EQ(client.error(), 0);
    }
  };
  write(500);
  ASSERT_TRUE(comes_true([&trio] { return snapshots_in(trio[2].directory()).size() == 3; }));
  trio[2].stop();
  write(700);  // Which the others' logs do not keep for it.
  trio[2].faults().snapshots_max = 2;
  trio[2].start(trio.lines());
  EXPECT_TRUE(comes_true([&trio, &count] { return finds(trio[2], "/k" + std::to_string(count)); }));
  EXPECT_GT(trio[2].faults().refusals, 0U);
}

// it keeps its identity, and leaves what was damaged for whoever wants to look at it.
TEST(cluster, a_server_whose_log_is_damaged_is_filled_by_the_others) {
  Trio trio;
  trio.start();
  ASSERT_TRUE(trio.stands());
  Client client(trio.leader().port());
  ASSERT_NE(client.handshake(), 0);
  client.send(create_request(1, "/before", "x"));
  ASSERT_EQ(client.error(), 0);
  trio[2].stop();
  trio[2].damage_log();
  trio[2].start(trio.lines());
  ASSERT_TRUE(trio.stands());
  EXPECT_TRUE(finds(trio[2], "/before"));
  EXPECT_FALSE(std::filesystem::is_empty(trio[2].directory() + "/salvage"));
  EXPECT_FALSE(std::filesystem::exists(trio[2].directory() + "/damaged"));
}

// A bit that flipped in memory, or a bug: the newest snapshot holds a session that no entry of the log began.
void falsify(const std::string& path, NodeId server) {
  storage::PosixDisk disk;
  auto directory = storage::DataDirectory::inspect(wire::content_format, disk, {.data = path, .log = {}});
  ASSERT_TRUE(directory.has_value()) << directory.error().message;
  StopWatch stop(nullptr);
  tree::Tree tree = tree::Tree::for_loading();
  MonoTime read{};
  const auto recovery = read_state(*directory, stop, tree, read);
  ASSERT_TRUE(recovery && recovery->header);
  const tree::ApplyContext context{
      .zxid = tree.last_zxid(), .time = tree.last_time(), .session = {}, .credentials = {}};
  ASSERT_TRUE(tree.create_session(context, server, 40'000, tree::Password{}));
  storage::SnapshotWriter writer(*directory, *recovery->header);
  tree.begin_snapshot(wire::encoding_to([&writer](ByteView item) { writer.add(item); }));
  while (!tree.step_snapshot(1000)) {
  }
  writer.end();
  Result<bool> more = true;
  while (more && *more) {
    more = writer.work();
  }
  ASSERT_TRUE(more.has_value()) << more.error().message;
}

// Enough for a snapshot of everybody, and for a digest that is compared. False if a write was refused.
bool write_much(const Member& member) {
  Client client(member.port());
  EXPECT_NE(client.handshake(), 0);
  for (std::int32_t number = 1; number < 1200; ++number) {
    client.send(set_request(number, "/", "x"));
    if (client.error() != 0) {
      return false;
    }
  }
  return true;
}

TEST(cluster, a_server_whose_state_differs_resyncs_and_ends_the_second_time) {
  Trio trio;
  trio.start();
  ASSERT_TRUE(trio.stands());
  for (const ExitCode code : {ExitCode::stopped, ExitCode::diverged}) {
    ASSERT_TRUE(write_much(trio[0]));
    trio[2].stop();
    falsify(trio[2].directory(), NodeId{100});
    trio[2].start(trio.lines());
    ASSERT_TRUE(trio.stands());
    EXPECT_TRUE(write_much(trio[0]));
    ASSERT_TRUE(trio[2].ends());
    ASSERT_EQ(trio[2].stop(), code);
    if (code == ExitCode::stopped) {
      trio[2].start(trio.lines());
      ASSERT_TRUE(trio.stands());
      EXPECT_TRUE(std::filesystem::exists(trio[2].directory() + "/damaged/identity"));
      EXPECT_FALSE(std::filesystem::exists(trio[2].directory() + "/diverged"));
    }
  }
}

// Where the log's errors go, for as long as this lives; no server may run before or after it.
class StandardError {
 public:
  StandardError() {
    EXPECT_EQ(::dup2(file_.number(), STDERR_FILENO), STDERR_FILENO);
    start_logging(LogLevel::error, LogFormat::text);
  }
  ~StandardError() {
    stop_logging();
    ::dup2(before_.number(), STDERR_FILENO);
  }
  StandardError(const StandardError&) = delete;
  StandardError& operator=(const StandardError&) = delete;

  [[nodiscard]] bool holds(std::string_view text) const {
    std::ifstream file(fmt::format("/proc/self/fd/{}", file_.number()));
    return std::string(std::istreambuf_iterator<char>(file), {}).contains(text);
  }

 private:
  net::Descriptor before_{::dup(STDERR_FILENO)};
  net::Descriptor file_{::memfd_create("errors", MFD_CLOEXEC)};
};

TEST(cluster, servers_that_all_differ_take_no_writes_and_say_so) {
  const StandardError log;
  Trio trio;
  trio.start();
  ASSERT_TRUE(trio.stands());
  ASSERT_TRUE(write_much(trio[0]));
  for (const std::size_t ill : {1U, 2U}) {
    trio[ill].stop();
    falsify(trio[ill].directory(), NodeId{100 + static_cast<std::uint32_t>(ill)});
  }
  trio[1].start(trio.lines());
  trio[2].start(trio.lines());
  EXPECT_TRUE(trio.stands());
  EXPECT_FALSE(write_much(trio[0]));
  EXPECT_TRUE(comes_true([&log] { return log.holds("no majority of servers 1, 2, 3 has the same state"); }));
  for (const std::size_t each : {0U, 1U, 2U}) {
    EXPECT_TRUE(comes_true([&trio, each] {
      Client client(trio[each].port());
      client.send("mntr");
      return client.rest().contains("zk_digest_mismatches_count\t1\n");
    })) << each;
  }
}

TEST(cluster, a_server_whose_identity_is_damaged_is_filled_by_the_others) {  // F-304
  Trio trio;
  trio.start();
  ASSERT_TRUE(trio.stands());
  trio[2].stop();
  std::ofstream(trio[2].directory() + "/identity", std::ios::binary) << "damaged";
  trio[2].start(trio.lines());
  ASSERT_TRUE(trio.stands());
  trio[2].stop();
  std::filesystem::remove(trio[2].directory() + "/identity");
  trio[2].start(trio.lines());
  EXPECT_TRUE(trio.stands());
}

// Who tidies up by hand removes what is known to be data, and leaves the rest.
TEST(cluster, whose_identity_log_and_snapshots_were_removed_comes_back_as_a_new_server) {  // R-118, F-311
  Trio trio;
  trio.start();
  ASSERT_TRUE(trio.stands());
  trio[2].stop();
  for (const char* name : {"/identity", "/log", "/snapshots"}) {
    std::filesystem::remove_all(trio[2].directory() + name);
  }
  ASSERT_TRUE(std::filesystem::exists(trio[2].directory() + "/founding"));
  trio[2].start(trio.lines());
  EXPECT_TRUE(trio.stands());
}

// Design chapter 5: as operators of ZooKeeper do it, by editing files and restarting one by one.
TEST(cluster, a_server_that_began_alone_takes_in_the_others_that_are_listed_later) {
  Trio trio;
  trio[0].start({});
  ASSERT_TRUE(comes_true([&trio] { return trio[0].mode() == "standalone"; }));
  {
    Client client(trio[0].port());
    ASSERT_NE(client.handshake(), 0);
    client.send(create_request(1, "/before", "x"));
    ASSERT_EQ(client.error(), 0);
  }
  trio[0].stop();
  trio.start();
  ASSERT_TRUE(trio.stands());
  EXPECT_TRUE(finds(trio[2], "/before"));
}

TEST(cluster, who_alone_has_a_vote_serves_without_its_observers_too) {
  Trio trio;
  std::vector<formats::ServerLine> lines{trio[0].line(), trio[1].line()};
  lines.back().observer = true;
  trio[0].start(lines);
  trio[1].start(lines);
  ASSERT_TRUE(comes_true([&trio] { return trio[1].mode() == "observer"; }));
  trio[1].stop();
  trio[0].stop();
  trio[0].start({});
  ASSERT_TRUE(comes_true([&trio] { return trio[0].mode() == "standalone"; }));
  Client client(trio[0].port());
  ASSERT_NE(client.handshake(), 0);
  client.send(create_request(1, "/alone", "x"));
  EXPECT_EQ(client.error(), 0);
}

}  // namespace
}  // namespace quorate::server

// The seal and the logs, on real files. test/migration/live_migration.py has real processes too.

#include "zookeeper/migrate/io/zookeeper_host.hpp"

#include <csignal>
#include <cstdlib>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <fstream>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <string>
#include <sys/wait.h>
#include <unistd.h>
#include <vector>

#include "support/net/listener.hpp"
#include "zookeeper/migrate/compression.hpp"
#include "zookeeper/migrate/source.hpp"
#include "zookeeper/migrate/testing/zookeeper_bytes.hpp"

namespace quorate::migrate {
namespace {

using ::testing::HasSubstr;
using LogMatch = VoterHost::LogMatch;

class SealersMachine : public ::testing::Test {
 protected:
  static std::string make_home() {
    std::string pattern = (std::filesystem::temp_directory_path() / "quorate-XXXXXX").string();
    return ::mkdtemp(pattern.data());
  }
  static std::string record(const std::string& transaction) {
    return jlong(adler(transaction)) + jtext(transaction) + "B";
  }
  static std::string records(std::int64_t first, std::int64_t last) {
    return first > last ? "" : record(numbered_create(first)) + records(first + 1, last);
  }

  void SetUp() override {
    std::filesystem::create_directory(home_ + "/version-2");
    write("acceptedEpoch", "7");
    write("currentEpoch", "6");
  }
  void TearDown() override { std::filesystem::remove_all(home_); }

  void write(const std::string& name, const std::string& bytes) {
    std::ofstream(home_ + "/version-2/" + name) << bytes;
  }
  void write_log(const std::string& name, const std::string& contents) {
    write(name, "ZKLG" + jint(2) + jlong(0) + contents + std::string(8192, '\0'));
  }
  std::string accepted_epoch() { return read_whole(home_ + "/version-2/acceptedEpoch", 1000).value_or("missing"); }

  const std::string home_ = make_home();
  ZooKeeperHost host_{{.server = 1,
                       .data_directory = home_,
                       .log_directory = home_,
                       .start_command = {},
                       .read_ensemble = {},
                       .say = [](const std::string& /*line*/) {}}};
};

TEST_F(SealersMachine, keeps_the_epoch_through_a_seal) {  // M-303
  ASSERT_TRUE(host_.seal({.cluster_id = "c1", .attempt = 3}));
  ASSERT_TRUE(host_.seal({.cluster_id = "c1", .attempt = 3}));
  EXPECT_THAT(accepted_epoch(), HasSubstr("must not start"));
  EXPECT_EQ(host_.read_seal()->seal.value_or(Seal{}).attempt, 3U);
  EXPECT_EQ(host_.read_remains(0)->accepted_epoch, 7U);
  ASSERT_TRUE(host_.unseal() && host_.unseal());
  EXPECT_EQ(accepted_epoch(), "7");
  EXPECT_TRUE(host_.read_seal()->has_trace);
  ASSERT_TRUE(host_.forget_seal());
  EXPECT_FALSE(host_.read_seal()->has_trace);
}

TEST_F(SealersMachine, leaves_an_epoch_that_has_overwritten_the_seal) {  // M-304
  ASSERT_TRUE(host_.seal({.cluster_id = "c1", .attempt = 3}));
  write("acceptedEpoch", "8");
  EXPECT_FALSE(host_.read_seal()->is_sealed);
  ASSERT_TRUE(host_.unseal());
  EXPECT_EQ(accepted_epoch(), "8");
}

TEST_F(SealersMachine, stays_sealed_under_a_restarted_sealer_until_the_abort) {  // M-307
  using enum wire::MigrationPhase;
  ASSERT_TRUE(host_.seal({.cluster_id = "c1", .attempt = 3}));
  const auto is_sealed_after = [this](const SealerOrder& order) {
    Sealer sealer(host_, 1, 99);
    sealer.receive(order);
    (void)sealer.step();
    return host_.read_seal()->is_sealed;
  };
  EXPECT_TRUE(is_sealed_after({.cluster_id = "c1", .phase = switching, .attempt = 3}));
  EXPECT_TRUE(is_sealed_after({.cluster_id = "c1", .phase = following, .attempt = 2}));  // From a deposed leader.
  EXPECT_TRUE(is_sealed_after({.cluster_id = "c2", .phase = following, .attempt = 3}));
  EXPECT_FALSE(is_sealed_after({.cluster_id = "c1", .phase = following, .attempt = 3}));
}

TEST_F(SealersMachine, recognizes_the_log_of_the_same_ensemble) {  // M-301
  write_log("log.1", records(1, 3));
  EXPECT_EQ(host_.follow_log({.zxid = 2, .time = 1002}), LogMatch::same);
  EXPECT_EQ(host_.follow_log({.zxid = 3, .time = 5}), LogMatch::differs);
  EXPECT_EQ(host_.follow_log({.zxid = 4, .time = 1004}), LogMatch::unknown);
  write_log("log.4", records(4, 4));
  EXPECT_EQ(host_.follow_log({.zxid = 9, .time = 1009}), LogMatch::same);
}

TEST_F(SealersMachine, reads_the_tail_across_files_up_to_a_torn_write) {  // M-304
  const std::string large = bare_transaction(4, 5, jtext("/n1") + jtext(std::string(600'000, 'x')) + jint(1));
  write_log("log.1", records(1, 3));
  ASSERT_EQ(host_.follow_log({.zxid = 2, .time = 1002}), LogMatch::same);
  write_log("log.4", record(large) + records(5, 5) + records(6, 6).substr(0, 40));
  EXPECT_EQ(host_.read_remains(2)->tail, jtext(numbered_create(3)) + jtext(large) + jtext(numbered_create(5)));
}

TEST_F(SealersMachine, reports_damage_that_may_hide_a_write) {  // M-304
  std::string contents = records(1, 3);
  contents[contents.size() / 2] ^= 1;
  write_log("log.1", contents);
  const Result<Remains> remains = host_.read_remains(0);
  ASSERT_FALSE(remains);
  EXPECT_THAT(remains.error().message, HasSubstr("is damaged"));
  EXPECT_FALSE(host_.measure_log(0));  // The damage is also found while the server runs (M-312).
}

TEST_F(SealersMachine, measures_how_far_the_log_is_ahead) {  // M-312
  write_log("log.1", records(1, 3));
  write_log("log.4", records(4, 5) + records(6, 6).substr(0, 40));
  const Result<LogPosition> position = host_.measure_log(2);
  ASSERT_TRUE(position);
  EXPECT_EQ(position->epoch, 6U);
  EXPECT_EQ(position->zxid, 5);
  EXPECT_EQ(position->transactions_ahead, 3U);
  EXPECT_EQ(position->bytes_ahead, 3 * numbered_create(3).size());
}

// Child processes simulate ZooKeeper and a port proxy. They only hold the log or the port open.
class SealersEvidence : public SealersMachine {
 protected:
  void TearDown() override {
    for (const pid_t child : children_) {
      ::kill(child, SIGKILL);
      ::waitpid(child, nullptr, 0);
    }
    SealersMachine::TearDown();
  }

  // The log is opened with `log_flags`, unless those are -1.
  pid_t start_child(bool has_port, int log_flags) {
    write_log("log.1", records(1, 3));
    const net::Descriptor log(log_flags < 0 ? -1 : ::open((home_ + "/version-2/log.1").c_str(), log_flags));
    std::optional<net::Listener> listener;
    if (has_port) {
      listener = *net::Listener::open(*net::parse_address("127.0.0.1", 0), 16);
      port_ = listener->address().port();
    }
    const pid_t child = ::fork();
    if (child == 0) {
      for (;;) {
        ::pause();
      }
    }
    return children_.emplace_back(child);
  }
  ZooKeeperHost host_with(const std::string& stop_command) {
    return ZooKeeperHost(
        {.server = 1,
         .data_directory = home_,
         .log_directory = home_,
         .start_command = {},
         .stop_command = stop_command,
         .read_ensemble = [this] { return parse_ensemble(fmt::format("server.1=127.0.0.1:2:{}", port_)); },
         .say = [](const std::string& /*line*/) {}});
  }
  static Result<bool> stop(ZooKeeperHost& host) {
    EXPECT_TRUE(host.stop());
    const MonoTime end = after_ms(host.now(), 60'000);
    while (host.is_stopping() && host.now() < end) {
      host.await_exit(10);
    }
    return host.has_ended();
  }
  static void end(pid_t child) {
    siginfo_t ignored{};
    ::kill(child, SIGKILL);
    ::waitid(P_PID, static_cast<id_t>(child), &ignored, WEXITED | WNOWAIT);
  }

  std::uint16_t port_ = 1;
  std::vector<pid_t> children_;
};

TEST_F(SealersEvidence, kills_the_process_that_has_the_log_and_the_port) {  // M-310
  start_child(true, O_WRONLY);
  ZooKeeperHost host = host_with("");
  ASSERT_EQ(host.find_process(), true);
  EXPECT_EQ(host.has_ended(), false);
  ASSERT_TRUE(host.stop());
  host.await_exit(60'000);
  EXPECT_EQ(host.has_ended(), true);
  EXPECT_TRUE(host.check_absence());
}

TEST_F(SealersEvidence, takes_neither_a_proxy_nor_a_reader_for_the_server) {  // M-310
  start_child(true, O_RDONLY);
  ZooKeeperHost host = host_with("");
  EXPECT_EQ(host.find_process(), false);
  EXPECT_FALSE(host.check_absence());
}

TEST_F(SealersEvidence, does_not_believe_a_stop_command) {  // M-310
  start_child(true, O_WRONLY);
  ZooKeeperHost idle = host_with("true");
  ASSERT_EQ(idle.find_process(), true);
  EXPECT_EQ(stop(idle), false);
  ZooKeeperHost failing = host_with("exit 3");
  ASSERT_EQ(failing.find_process(), true);
  EXPECT_THAT(stop(failing).error().message, HasSubstr("exit code 3"));
}

TEST_F(SealersEvidence, watches_the_log_of_a_server_that_it_cannot_identify) {  // M-310
  const pid_t proxy = start_child(true, -1);
  const pid_t server = start_child(false, O_WRONLY);
  if (!has_log_writer(home_).has_value()) {
    GTEST_SKIP() << "the temporary directory has no leases";
  }
  ZooKeeperHost unable = host_with("");
  ASSERT_EQ(unable.find_process(), true);
  EXPECT_THAT(unable.rehearse().error().message, HasSubstr("--stop-command"));
  ZooKeeperHost host = host_with("true");
  ASSERT_EQ(host.find_process(), true);
  end(proxy);
  EXPECT_EQ(stop(host), false);
  end(server);
  EXPECT_EQ(host.has_ended(), true);
}

}  // namespace
}  // namespace quorate::migrate

// Tests that a server whose tree was rolled back does not serve it.

#include <gtest/gtest.h>
#include <string>
#include <utility>

#include "zookeeper/replica/testing/cluster.hpp"

namespace quorate::replica::testing {
namespace {

// Five servers have applied the creation of /a and are stopped. If two are restarted, they can repair each other's
// logs, but cannot elect a leader.
class IncompleteTree : public ::testing::Test {
 protected:
  IncompleteTree() : cluster_(5, options()) {
    Client::with_session(cluster_.server(cluster_.settle())).create("/a");
    cluster_.run_ms(200);
    last_ = cluster_.replica(1).core().log().last();
    for (unsigned id = 1; id <= 5; ++id) {
      cluster_.kill(id);
      cluster_.machine(id).options.commit_hint = last_.index;
    }
  }

  static ServerOptions options() {
    ServerOptions made;
    made.front.serves_read_only = true;
    return made;
  }
  void restart_with_cut_log() {
    ServerOptions& stored = cluster_.machine(1).options;
    stored.log.resize(1);
    stored.commit_hint = Index{1};
    stored.loss = raft::Loss{.ceiling = last_, .configuration = {}};
    cluster_.restart(1);
  }
  // Returns the result of reading /a with a new read-only client of server 1.
  std::string read() {
    cluster_.server(1).front.set_leader_contact(MonoTime{});
    cluster_.run_ms(2500);
    Client client(cluster_.server(1));
    std::string frame = connect_frame(10'000);
    frame.back() = 1;
    client.send(frame);
    cluster_.run_ms(5);
    if (!client.take_payload()) {
      return "refused";
    }
    return client.call(wire::Opcode::exists, watch_body("/a", false)).error == 0 ? "present" : "missing";
  }

  Cluster cluster_;
  raft::LogId last_;
};

TEST_F(IncompleteTree, an_intact_server_shows_its_tree_without_a_leader) {
  cluster_.restart(1);
  EXPECT_EQ(read(), "present");
}

TEST_F(IncompleteTree, is_shown_only_after_the_repair_which_needs_no_leader) {
  restart_with_cut_log();
  EXPECT_EQ(read(), "refused");
  EXPECT_FALSE(cluster_.server(1).front.is_read_only());
  cluster_.restart(2);
  EXPECT_EQ(read(), "present");
}

TEST_F(IncompleteTree, is_not_shown_until_the_repaired_log_is_applied) {
  restart_with_cut_log();
  cluster_.machine(2).options.commit_hint = Index{1};
  cluster_.restart(2);
  cluster_.run_until([this] { return !cluster_.replica(1).core().repair().is_active(); });
  EXPECT_EQ(read(), "refused");
  cluster_.restart(3);
  cluster_.settle();
  EXPECT_EQ(read(), "present");
}

TEST_F(IncompleteTree, is_not_shown_on_the_trial_port_of_a_migration) {  // M-207
  restart_with_cut_log();
  cluster_.run_ms(5);
  cluster_.server(1).mail.serves_reads_only = true;
  EXPECT_EQ(read(), "refused");
}

TEST_F(IncompleteTree, is_not_shown_after_a_restart_in_the_middle_of_a_resync) {
  ServerOptions& stored = cluster_.machine(1).options;
  // Make the stored configuration refer to a different data directory, as if this server's disk had been replaced.
  ++stored.members.front().incarnation_high;
  stored.log.resize(1);
  stored.commit_hint = Index{1};
  cluster_.restart(1);
  EXPECT_EQ(read(), "refused");
}

}  // namespace
}  // namespace quorate::replica::testing

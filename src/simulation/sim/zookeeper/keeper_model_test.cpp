// Tests that the checker for ClickHouse Keeper's extensions accepts correct replies and rejects wrong ones (I-504).

#include "simulation/sim/zookeeper/keeper_model.hpp"

#include <gtest/gtest.h>
#include <string>
#include <vector>

#include "simulation/sim/testing/written_log.hpp"
#include "simulation/sim/zookeeper/user_requests.hpp"

namespace quorate::sim {
namespace {

class KeeperModel : public ::testing::Test {
 protected:
  KeeperModel() {
    for (const std::string path : {"/k", "/k/a", "/k/a/x", "/k/e"}) {
      const auto mode = path == "/k/e" ? tree::CreateMode::ephemeral : tree::CreateMode::persistent;
      log.write(session, ++xid, wire::Opcode::create, create_body(path, "", mode));
    }
  }

  [[nodiscard]] bool accepts(const KeeperRead& read, const std::vector<std::string>& names) const {
    std::string body;
    wire::Writer writer(body);
    writer.write_int(static_cast<std::int32_t>(names.size()));
    for (const std::string& name : names) {
      writer.write_string(name);
    }
    write_keeper_stat(writer, log.chronicle.find(read.path, log.chronicle.last())->stat);
    wire::Reader reader(body);
    return is_right_answer(log.chronicle, read, log.chronicle.last(), tree::Status::ok, reader);
  }

  Judges judges;
  testing::WrittenLog log{judges};
  SessionId session = log.create_session();
  std::int32_t xid = 0;
};

TEST_F(KeeperModel, a_filtered_list_has_exactly_the_children_of_its_kind) {  // I-302
  const KeeperRead read{.opcode = wire::Opcode::filtered_list, .path = "/k", .filter = KeeperRead::Filter::ephemeral};
  EXPECT_TRUE(accepts(read, {"e"}));
  EXPECT_FALSE(accepts(read, {"a"}));
  EXPECT_FALSE(accepts(read, {"a", "e"}));
  EXPECT_FALSE(accepts(read, {}));
}

TEST_F(KeeperModel, a_recursive_list_is_breadth_first_and_stops_at_its_limit) {  // I-302
  const KeeperRead read{.opcode = wire::Opcode::list_recursive, .path = "/k", .limit = 2};
  EXPECT_TRUE(accepts(read, {"/k/e", "/k/a"}));
  EXPECT_FALSE(accepts(read, {"/k/a", "/k/a/x"}));
  EXPECT_FALSE(accepts(read, {"/k/a", "/k/a"}));
  EXPECT_FALSE(accepts(read, {"/k/a"}));
  EXPECT_FALSE(accepts(read, {"/k/a", "/k/e", "/k/a/x"}));
}

}  // namespace
}  // namespace quorate::sim

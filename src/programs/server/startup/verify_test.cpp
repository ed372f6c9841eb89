// Tests that `quorate verify` and `quorate backup` accept only snapshots that a start or a restore can load.

#include "replicated_log/storage/damage/verify.hpp"

#include <filesystem>
#include <gtest/gtest.h>
#include <string>
#include <variant>

#include "programs/server/startup/backup_file.hpp"
#include "programs/server/testing/opened_replica.hpp"
#include "replicated_log/storage/posix_disk.hpp"
#include "replicated_log/storage/snapshot/install.hpp"
#include "zookeeper/wire/disk/content_format.hpp"
#include "zookeeper/wire/disk/snapshot_items.hpp"

namespace quorate::server {
namespace {

// Writes a snapshot whose checksums are all valid. With `is_wrong`, a znode is altered so that the tree's digest does
// not match.
std::string write_empty_tree(storage::DataDirectory& directory, Index index, bool is_wrong) {
  tree::Tree tree(1);
  formats::SnapshotHeader header{.point = {.term = Term{1}, .index = index}, .feature_level = 1};
  header.configuration.members = {{.id = NodeId{1}}};
  storage::SnapshotWriter writer(directory, header);
  const auto encode = wire::encoding_to([&writer](ByteView item) { writer.add(item); });
  tree.begin_snapshot([&](tree::SnapshotItem item) {
    if (auto* const znode = std::get_if<tree::ZnodeImage>(&item); znode != nullptr && is_wrong) {
      ++znode->version;
    }
    encode(item);
  });
  while (!tree.step_snapshot(1000)) {
  }
  writer.end();
  while (writer.work().value()) {
  }
  return storage::snapshot_path(directory, index);
}

TEST(verify, finds_a_snapshot_that_has_right_checksums_and_does_not_load) {
  for (const Index wrong : {Index{1}, Index{2}}) {
    const std::string scratch = testing::OpenedReplica::temporary_config().data_directory;
    const storage::Paths paths{.data = scratch, .log = scratch};
    storage::PosixDisk disk;
    std::string path;
    {
      auto directory =
          storage::DataDirectory::open(wire::content_format, disk, paths, {.node = NodeId{1}, .incarnation_high = 1});
      ASSERT_TRUE(directory && directory->begin_start(0));
      EXPECT_TRUE(read_backup(write_empty_tree(*directory, Index{3 - raw(wrong)}, false)));
      path = write_empty_tree(*directory, wrong, true);
    }
    EXPECT_FALSE(read_backup(path));
    EXPECT_FALSE(check_backup(path, [](std::size_t) {}));
    tree::Tree tree = tree::Tree::for_loading();
    const auto report = storage::verify(wire::content_format, disk, paths, {}, false, wire::sink_of(tree));
    ASSERT_TRUE(report) << report.error().message;
    EXPECT_NE(report->verdict, storage::Verdict::sound);
    EXPECT_TRUE(report->text.contains("its digest differs")) << report->text;
    std::filesystem::remove_all(scratch);
  }
}

}  // namespace
}  // namespace quorate::server

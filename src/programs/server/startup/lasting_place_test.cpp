#include "programs/server/startup/lasting_place.hpp"

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "programs/server/config/config.hpp"

namespace quorate::server {
namespace {

// A machine whose tables of mounts are files in a temporary directory. Only its root is mounted at first.
class LastingPlace : public ::testing::Test {
 protected:
  LastingPlace() {
    EXPECT_NE(::mkdtemp(home.data()), nullptr);
    home = std::filesystem::canonical(home).string();
    tables = {.listed = home + "/fstab", .mounted = home + "/mounts", .details = home + "/mountinfo"};
    add(tables.listed, "# The disks\nUUID=1 / ext4 defaults 0 1\n/swap none swap sw 0 0");
    mount("/", "/");
  }
  ~LastingPlace() override { std::filesystem::remove_all(home); }

  static void add(const std::string& file, const std::string& line) {
    std::filesystem::create_directories(std::filesystem::path(file).parent_path());
    std::ofstream(file, std::ios::app) << line << "\n";
  }
  void mount(const std::string& subtree, const std::string& point) const {
    add(tables.mounted, "/dev/a " + point + " ext4 rw 0 0");
    add(tables.details, "2 1 8:1 " + subtree + " " + point + " rw - ext4 /dev/a rw");
  }
  [[nodiscard]] std::string refusal(const std::string& below_home) const {
    const std::optional<Error> error = refuse_unsafe_place("dataDir", home + below_home, tables);
    return error ? error->message : "";
  }

  std::string home = (std::filesystem::temp_directory_path() / "quorate-test-place-XXXXXX").string();
  MountTables tables;
};

TEST_F(LastingPlace, an_empty_start_needs_the_listed_volume) {
  add(tables.listed, "/dev/b " + home + "/my\\040disk/ ext4 nofail 0 0");
  add(home + "/my disk/data/myid", "1");
  std::filesystem::create_directory(home + "/my disk/data/version-2");
  std::filesystem::create_directory_symlink(home + "/my disk", home + "/link");
  for (const char* place : {"/my disk", "/my disk/data/", "/my disk/new/er", "/link/data"}) {
    EXPECT_THAT(refusal(place), ::testing::HasSubstr("is not mounted")) << place;
  }
  EXPECT_EQ(refusal("/my disk2/data"), "");
  add(home + "/my disk/used/identity", "");
  EXPECT_EQ(refusal("/my disk/used"), "");
  mount("/", home + "/my\\040disk");
  EXPECT_EQ(refusal("/my disk/data"), "");
}

TEST_F(LastingPlace, a_mount_point_that_is_bound_onto_itself_has_no_volume) {
  add(tables.listed, "/dev/b " + home + "/disk ext4 nofail 0 0");
  add(tables.listed, "/bound " + home + "/bound none bind 0 0");
  add(tables.listed, "tmpfs " + home + "/memory tmpfs defaults 0 0");
  mount(home + "/disk", home + "/disk");
  mount("/bound", home + "/bound");
  EXPECT_THAT(refusal("/disk/data"), ::testing::HasSubstr("is not mounted"));
  EXPECT_EQ(refusal("/bound/data") + refusal("/memory/data"), "");
}

TEST_F(LastingPlace, a_private_temporary_directory_is_refused_and_a_plain_one_is_not) {
  EXPECT_EQ(refusal("/data"), "");
  mount("/tmp/systemd-private-1f-quorate.service-x/tmp", home);
  EXPECT_THAT(refusal("/data"), ::testing::HasSubstr("PrivateTmp"));
  mount("/srv/data", home + "/data");
  EXPECT_EQ(refusal("/data"), "");
}

TEST_F(LastingPlace, a_slip_in_the_name_starts_no_empty_directory) {
  for (const std::string name : {"/d  # on the SSD", "/d// SSD", "/d;", "/d\"", "/d\xC2\xA0", "/d\xE2\x80\x9D"}) {
    EXPECT_THAT(refusal(name), ::testing::StartsWith("dataDir has ")) << name;
    add(home + name + "/initialize", "");
    EXPECT_EQ(refusal(name), "") << name;
  }
  add(home + "/C# projects/notes", "");
  for (const char* name : {"/C# projects/data", "/disk#2", "/bob's data", "/a; b", "//d", "/voil\xC3\xA0"}) {
    EXPECT_EQ(refusal(name), "") << name;
  }
}

TEST_F(LastingPlace, text_after_the_name_of_a_directory_with_data_starts_no_empty_one) {
  add(home + "/data/identity", "");
  add(home + "/logs/log/00000000000000000001.log", "");
  for (const std::string name : {"/data#old", "/data (ssd)", "/data -- ssd", "/data,", "/data/,", "/logs#old"}) {
    EXPECT_THAT(refusal(name), ::testing::HasSubstr("a server's data is in " + home)) << name;
    add(home + name + "/initialize", "");
    EXPECT_EQ(refusal(name), "") << name;
  }
  add(home + "/a/myid", "1");
  add(home + "/var/log/syslog", "");
  for (const char* name : {"/a#b", "/data2", "/data-new", "/data.new", "/data2#b", "/data/txn", "/var/@data"}) {
    EXPECT_EQ(refusal(name), "") << name;
  }
}

TEST_F(LastingPlace, a_slip_in_another_setting_is_named_with_its_line) {
  const ConfigReading reading =
      read_config({.file_name = "zoo.cfg",
                   .file_text = "dataDir=/d\nclientPort=2181\nkeeperAvailabilityZone=a # west\ntickTime=9\xC2\xA0\n",
                   .flags = {},
                   .read_file = read_config_file});
  std::string said;
  for (const Finding& finding : reading.findings) {
    said += finding.origin + " " + finding.text + "\n";
  }
  EXPECT_THAT(said, ::testing::HasSubstr("zoo.cfg:3 keeperAvailabilityZone has a comment"));
  EXPECT_THAT(said, ::testing::ContainsRegex("zoo.cfg:4 tickTime.*no-break space"));
}

}  // namespace
}  // namespace quorate::server

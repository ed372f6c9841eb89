// A server whose disk fails or fills up.

#include <cstdint>
#include <filesystem>
#include <gtest/gtest.h>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "programs/server/server.hpp"
#include "programs/server/testing/faulty_disk.hpp"
#include "programs/server/testing/raw_client.hpp"

namespace quorate::server {
namespace {

using namespace testing;

// after a failed sync nothing is acknowledged any more, and the process ends with a code of its own.
TEST(server_faults, a_failed_sync_stops_the_server_without_an_acknowledgement) {
  Faults faults;
  FaultyDisk disk(faults);
  Running running(Config{}, &disk);
  Client client(running.port());
  ASSERT_NE(client.handshake(), 0);
  client.send(create_request(1, "/a", "x"));
  ASSERT_EQ(client.error(), 0);
  faults.syncs_fail = true;
  client.send(create_request(2, "/b", "x"));
  EXPECT_EQ(running.wait(), ExitCode::disk_failed);
  EXPECT_EQ(client.frame(), std::nullopt);
  faults.syncs_fail = false;
  running.start();
  Client later(running.port());
  ASSERT_NE(later.handshake(), 0);
  later.send(get_request(1, "/a"));
  EXPECT_EQ(later.error(), 0);
}

// F-308: the loop waits for a disk once, and from then on no more until it has been quick for long.
TEST(server_faults, reads_do_not_wait_for_a_disk_that_is_slow) {
  Faults faults;
  FaultyDisk disk(faults);
  Running running(Config{}, &disk);
  Client writer(running.port());
  Client reader(running.port());
  ASSERT_NE(writer.handshake(), 0);
  ASSERT_NE(reader.handshake(), 0);
  const auto stall = [&faults](bool stalls) {
    faults.stalls = stalls;
    faults.stalls.notify_all();
  };
  stall(true);
  writer.send(create_request(1, "/a", "x"));
  EXPECT_FALSE(writer.hears_within(50));
  stall(false);
  ASSERT_EQ(writer.error(), 0);
  stall(true);
  writer.send(create_request(2, "/b", "x"));
  EXPECT_FALSE(writer.hears_within(50));
  reader.send(get_request(1, "/a"));
  EXPECT_EQ(reader.error(), 0);
  stall(false);
  EXPECT_EQ(writer.error(), 0);
  writer.send(create_request(3, "/c", "x"));
  ASSERT_EQ(writer.error(), 0) << "quick again, and not trusted yet";
  stall(true);
  writer.send(create_request(4, "/d", "x"));
  EXPECT_FALSE(writer.hears_within(50));
  reader.send(get_request(2, "/a"));
  EXPECT_EQ(reader.error(), 0);
  stall(false);
  EXPECT_EQ(writer.error(), 0);
}

// F-308, design chapter 7: what changes overtake has to be written before them, but nobody waits for ever.
TEST(server_faults, a_snapshot_that_the_disk_does_not_take_is_given_up) {
  constexpr std::int32_t nodes = 60;        // Half of them are more than what may wait for the disk.
  constexpr std::int32_t changes = 20'000;  // Far more than what may be applied until the snapshot is given up.
  Faults faults;
  FaultyDisk disk(faults);
  Config config;
  config.snapshot_entries = nodes;
  config.outstanding_max = changes;
  config.four_letter_words = {"*"};
  Running running(config, &disk);
  Client writer(running.port());
  ASSERT_NE(writer.handshake(), 0);
  faults.snapshots_stall = true;
  const std::string value(500'000, 'x');
  for (std::int32_t number = 0; number < nodes; ++number) {
    writer.send(create_request(number, "/n" + std::to_string(number), value));
    ASSERT_EQ(writer.error(), 0);
  }
  for (std::int32_t number = 0; number < nodes; ++number) {
    writer.send(set_request(number, "/n" + std::to_string(number), value));
    ASSERT_EQ(writer.error(), 0);
  }
  std::string requests;
  for (std::int32_t number = 0; number < changes; ++number) {
    requests += set_request(number, "/n0", "x");
  }
  writer.send(requests);
  for (std::int32_t number = 0; number < changes; ++number) {
    ASSERT_EQ(writer.error(), 0);
  }
  Client observer(running.port());
  observer.send("mntr");
  EXPECT_TRUE(observer.rest().contains("zk_snapshots_failed\t1\n"));
  Client later(running.port());
  ASSERT_NE(later.handshake(), 0);
  later.send(set_request(1, "/n0", value));
  EXPECT_EQ(later.error(), 0);
  faults.snapshots_stall = false;
  faults.snapshots_stall.notify_all();
}

// Changes wait for a snapshot that is far behind; a stop does not, and answers them.
TEST(server_faults, a_stop_carries_out_what_waits_for_a_snapshot) {
  constexpr std::int32_t nodes = 150;  // Of a megabyte each: half of them are more than what may wait for the disk.
  constexpr std::int32_t soon = 50;    // So many changes do not have to wait.
  Faults faults;
  FaultyDisk disk(faults);
  Config config;
  config.snapshot_entries = nodes;
  Running running(config, &disk);
  Client writer(running.port());
  ASSERT_NE(writer.handshake(), 0);
  faults.snapshots_stall = true;
  const std::string value(1'000'000, 'x');
  for (std::int32_t number = 0; number < nodes; ++number) {
    writer.send(create_request(number, "/n" + std::to_string(number), value));
    ASSERT_EQ(writer.error(), 0);
  }
  std::string requests;
  for (std::int32_t number = 0; number < nodes; ++number) {
    requests += set_request(number, "/n" + std::to_string(number), "x");
  }
  writer.send(requests);
  for (std::int32_t number = 0; number < soon; ++number) {
    ASSERT_EQ(writer.error(), 0);
  }
  std::thread stopping([&running] { running.stop(); });
  for (std::int32_t number = soon; number < nodes; ++number) {
    EXPECT_EQ(writer.error(), 0) << number;
  }
  faults.snapshots_stall = false;
  faults.snapshots_stall.notify_all();
  stopping.join();
}

// Waits until the spare and the reserve lie ready beside the segment that is written.
void wait_for_ready_files(const Running& running) {
  const MonoTime end = after_ms(net::monotonic_now(), patience_ms);
  bool spare = false;
  bool reserve = false;
  while (!(spare && reserve) && net::monotonic_now() < end) {
    for (const auto& file : std::filesystem::directory_iterator(running.config().data_directory + "/log")) {
      const std::string name = file.path().filename();
      spare = spare || (name.starts_with("spare-") && !name.ends_with(".tmp"));
      reserve = reserve || name == "reserve";
    }
  }
  EXPECT_TRUE(spare && reserve);
}

// Writes until one is refused or the server ends by itself: its paths, and the error, which then is -1000.
std::int32_t write_until_refused(const Running& running, Client& client, std::string_view prefix, std::size_t bytes,
                                 std::vector<std::string>& acknowledged) {
  std::int32_t error = 0;
  for (std::int32_t count = 0; count < 3000 && error == 0; ++count) {
    const std::string path = std::string(prefix) + std::to_string(count);
    client.send(create_request(count + 1, path, std::string(bytes, 'x')));
    while (!client.hears_within(20)) {
      if (running.has_ended()) {
        return -1000;
      }
    }
    error = client.error();
    if (error == 0) {
      acknowledged.push_back(path);
    }
  }
  return error;
}

void expect_all(const Running& running, const std::vector<std::string>& acknowledged) {
  Client reader(running.port());
  ASSERT_NE(reader.handshake(), 0);
  std::int32_t xid = 0;
  for (const std::string& path : acknowledged) {
    reader.send(get_request(++xid, path));
    ASSERT_EQ(reader.error(), 0) << path;
  }
}

// whatever it is that is synced, the first failure ends the process, and what was acknowledged is there.
TEST(server_faults, a_failed_sync_of_anything_stops_the_server) {
  struct Case {
    const char* name;
    const char* file;
    const char* directory;
    std::uint64_t snapshot_entries = 100'000;
    bool force_sync = true;
  };
  // A segment keeps the name under which it was opened, a spare's.
  for (const Case& sample :
       {Case{"a segment", "/log/spare-", nullptr}, Case{"a spare that is made", ".tmp", nullptr},
        Case{"the identity", "/identity", nullptr}, Case{"the log's directory", nullptr, "/log"},
        Case{"a snapshot", ".snapshot", nullptr, 50}, Case{"the snapshots' directory", nullptr, "/snapshots", 50},
        Case{"the log before a snapshot counts", ".log", nullptr, 50, false}}) {
    SCOPED_TRACE(sample.name);
    Faults faults;
    FaultyDisk disk(faults);
    Config config;
    config.snapshot_entries = sample.snapshot_entries;
    config.force_sync = sample.force_sync;
    Running running(config, &disk);
    std::vector<std::string> acknowledged;
    {
      Client client(running.port());
      ASSERT_NE(client.handshake(), 0);
      client.send(create_request(1, "/first", "x"));
      ASSERT_EQ(client.error(), 0);
      acknowledged.emplace_back("/first");
      wait_for_ready_files(running);
      faults.file_not_synced = sample.file;
      faults.directory_not_synced = sample.directory;
      EXPECT_EQ(write_until_refused(running, client, "/n", 16 << 10, acknowledged), -1000);
    }
    EXPECT_EQ(HasFailure() ? running.stop() : running.wait(), ExitCode::disk_failed);
    faults.file_not_synced = nullptr;
    faults.directory_not_synced = nullptr;
    running.start();
    expect_all(running, acknowledged);
  }
}

// a burst that is larger than the spare, which lies ready all the while: nothing is left to be prepared when
// there is space again, so nothing but the burst itself can end the refusals.
TEST(server_faults, a_burst_that_found_no_space_is_written_and_ends_the_refusals) {
  Faults faults;
  FaultyDisk disk(faults);
  Running running(Config{}, &disk);
  Client writer(running.port());
  Client other(running.port());
  ASSERT_NE(writer.handshake(), 0);
  ASSERT_NE(other.handshake(), 0);
  wait_for_ready_files(running);
  faults.full = true;
  std::string burst;
  constexpr std::int32_t writes = 120;
  for (std::int32_t count = 0; count < writes; ++count) {
    burst += create_request(count + 1, "/b" + std::to_string(count), std::string(60 << 10, 'x'));
  }
  writer.send(burst);
  std::int32_t xid = 0;
  std::int32_t error = 0;
  const MonoTime end = after_ms(net::monotonic_now(), patience_ms);
  do {
    ++xid;
    other.send(create_request(xid, "/refused" + std::to_string(xid), "x"));
    error = other.hears_within(3000) ? other.error() : -1;
  } while (error == 0 && net::monotonic_now() < end);
  EXPECT_EQ(error, -1);
  faults.full = false;
  std::vector<std::string> acknowledged;
  for (std::int32_t count = 0; count < writes; ++count) {
    error = writer.error();
    ASSERT_TRUE(error == 0 || error == -1 || error == -7) << error;
    if (error == 0) {
      acknowledged.push_back("/b" + std::to_string(count));
    }
  }
  Client late(running.port());
  do {
    late.send(frame_of_connect());
    if (late.frame().has_value()) {
      break;
    }
    late = Client(running.port());
  } while (net::monotonic_now() < end);
  late.send(create_request(1, "/again", "x"));
  EXPECT_EQ(late.error(), 0);
  running.stop();
  running.start();
  expect_all(running, acknowledged);
}

// a copy-on-write file system refuses even to overwrite the open segment, or the identity file when a segment
// begins. The server either gets space back, or is stopped with the torn write in its log.
TEST(server_faults, an_overwrite_without_space_waits_while_reads_go_on) {
  for (const auto& [file, gets_space] :
       {std::pair{"/log/", true}, {"/log/", false}, {"/identity", true}, {"/identity", false}}) {
    SCOPED_TRACE(std::string(file) + (gets_space ? ", space returns" : ", stopped"));
    Faults faults;
    FaultyDisk disk(faults);
    Running running(Config{}, &disk);
    Client writer(running.port());
    Client other(running.port());
    ASSERT_NE(writer.handshake(), 0);
    ASSERT_NE(other.handshake(), 0);
    writer.send(create_request(1, "/before", "x"));
    ASSERT_EQ(writer.error(), 0);
    std::vector<std::string> acknowledged{"/before"};
    wait_for_ready_files(running);
    faults.not_overwritten = file;
    const MonoTime end = after_ms(net::monotonic_now(), patience_ms);
    std::int32_t xid = 1;
    std::optional<std::string> waiting;
    // Until the failed write has been repeated, and has failed again.
    while (faults.torn_writes < 3 && !running.has_ended() && net::monotonic_now() < end) {
      if (!waiting) {
        waiting = "/n" + std::to_string(++xid);
        writer.send(create_request(xid, *waiting, std::string(64 << 10, 'x')));
      }
      if (writer.hears_within(20)) {
        if (writer.error() == 0) {
          acknowledged.push_back(*waiting);
        }
        waiting.reset();
      }
    }
    ASSERT_FALSE(running.has_ended());
    other.send(create_request(++xid, "/refused", "x"));
    EXPECT_EQ(other.error(), -1);
    other.send(get_request(++xid, "/before"));
    EXPECT_EQ(other.error(), 0);
    if (gets_space) {
      faults.not_overwritten = nullptr;
      std::int32_t error = 0;
      do {
        other.send(create_request(++xid, "/again", "x"));
        error = other.error();
      } while (error == -1 && net::monotonic_now() < end);
      EXPECT_EQ(error, 0);
      acknowledged.emplace_back("/again");
      if (waiting && writer.error() == 0) {
        acknowledged.push_back(*waiting);
      }
    }
    EXPECT_EQ(running.stop(), ExitCode::stopped);
    faults.not_overwritten = nullptr;
    running.start();
    expect_all(running, acknowledged);
  }
}

// snapshots let segments go while the log finds no space and writes are refused, so that none is due.
TEST(server_faults, snapshots_relieve_a_full_log) {
  Faults faults;
  FaultyDisk disk(faults);
  Running running(Config{}, &disk);
  Client writer(running.port());
  Client second(running.port());
  ASSERT_NE(writer.handshake(), 0);
  ASSERT_NE(second.handshake(), 0);
  std::vector<std::string> acknowledged;
  wait_for_ready_files(running);
  faults.log_full = true;
  ASSERT_EQ(write_until_refused(running, writer, "/n", 30 << 10, acknowledged), -1);
  const MonoTime end = after_ms(net::monotonic_now(), patience_ms);
  std::int32_t error = 0;
  std::int32_t xid = 0;
  do {
    ++xid;
    second.send(create_request(xid, "/again" + std::to_string(xid), "x"));
    error = second.error();
  } while (error == -1 && net::monotonic_now() < end);
  EXPECT_EQ(error, 0);
  running.stop();
  faults.log_full = false;
  running.start();
  expect_all(running, acknowledged);
}

// the log has a disk of its own, so that nothing but the failed snapshot tells that there is no room for it.
TEST(server_faults, surplus_snapshots_make_room_for_the_next_one) {
  Faults faults;
  faults.snapshots_max = 3;
  FaultyDisk disk(faults);
  Config config;
  config.snapshot_entries = 50;
  Running running(config, &disk);
  Client writer(running.port());
  ASSERT_NE(writer.handshake(), 0);
  const MonoTime end = after_ms(net::monotonic_now(), 2 * patience_ms);
  std::vector<std::string> full;  // As many as there is room for.
  std::vector<std::string> found;
  for (std::int32_t xid = 1; net::monotonic_now() < end; ++xid) {
    writer.send(create_request(xid, "/n" + std::to_string(xid), "x"));
    ASSERT_EQ(writer.error(), 0);
    found = snapshots_in(running.config().data_directory);
    if (full.size() < faults.snapshots_max) {
      full = found;
    } else if (found.back() > full.back()) {
      break;
    }
  }
  ASSERT_EQ(full.size(), faults.snapshots_max);
  EXPECT_GT(found.back(), full.back());
}

// reads go on, writes get -1, nothing acknowledged is lost, and service comes back by itself. A write that had
// its number when the disk filled up is answered when there is space.
TEST(server_faults, a_full_disk_refuses_writes_until_there_is_space) {
  Faults faults;
  FaultyDisk disk(faults);
  Running running(Config{}, &disk);
  Client writer(running.port());
  Client other(running.port());
  ASSERT_NE(writer.handshake(), 0);
  ASSERT_NE(other.handshake(), 0);
  wait_for_ready_files(running);
  faults.full = true;
  std::vector<std::string> acknowledged;
  std::int32_t error = 0;
  bool waits = false;
  // Segments of 1 MiB, a handful of them prepared: 64 KiB a write fill them soon.
  for (std::int32_t count = 0; count < 1000 && error == 0 && !waits; ++count) {
    const std::string path = "/n" + std::to_string(count);
    writer.send(create_request(count + 1, path, std::string(64 << 10, 'x')));
    waits = !writer.hears_within(3000);
    error = waits ? 0 : writer.error();
    if (error == 0) {
      acknowledged.push_back(path);
    }
  }
  EXPECT_TRUE(waits || error == -1) << error;
  std::int32_t xid = 0;
  other.send(create_request(++xid, "/refused", "x"));
  EXPECT_EQ(other.error(), -1);
  other.send(get_request(++xid, "/n0"));
  EXPECT_EQ(other.error(), 0);
  faults.full = false;
  const MonoTime end = after_ms(net::monotonic_now(), patience_ms);
  do {
    other.send(create_request(++xid, "/again", "x"));
    error = other.error();
  } while (error == -1 && net::monotonic_now() < end);
  EXPECT_EQ(error, 0);
  if (waits) {
    EXPECT_EQ(writer.error(), 0);
  }
  running.stop();
  running.start();
  Client later(running.port());
  ASSERT_NE(later.handshake(), 0);
  for (const std::string& path : acknowledged) {
    later.send(get_request(++xid, path));
    ASSERT_EQ(later.error(), 0) << path;
  }
}

}  // namespace
}  // namespace quorate::server

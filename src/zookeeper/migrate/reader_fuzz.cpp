// Fuzzes the readers of ZooKeeper's files and of the notes that servers exchange about an import. Any input that is
// accepted must convert to a snapshot that a server can load.
//
// The input is a mode byte followed by length-prefixed parts: a snapshot, and then log contents.

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>

#include "support/base/ensure.hpp"
#include "zookeeper/migrate/compression.hpp"
#include "zookeeper/migrate/conversion.hpp"
#include "zookeeper/migrate/loader.hpp"
#include "zookeeper/migrate/record.hpp"
#include "zookeeper/tree/tree.hpp"
#include "zookeeper/wire/zookeeper/jute.hpp"

namespace {

using namespace quorate;

enum Mode : std::uint8_t { extension_bits = 3, adds_checksums = 4, accepts_loss = 8, accepts_partial = 16 };

std::string make_snapshot(ByteView part, bool with_checksum) {
  std::string bytes(part);
  if (with_checksum) {
    wire::Writer writer(bytes);
    writer.write_long(migrate::adler(part));
    writer.write_string("/");
  }
  return bytes;
}

// Builds a log file from `parts`. If `with_checksums` is set, each one is framed as a valid record.
std::string make_log(wire::Reader& parts, bool with_checksums) {
  std::string bytes(with_checksums ? ByteView("ZKLG\0\0\0\2\0\0\0\0\0\0\0\0", 16) : "");
  for (ByteView part = parts.read_buffer(); parts.ok(); part = parts.read_buffer()) {
    if (with_checksums) {
      wire::Writer writer(bytes);
      writer.write_long(migrate::adler(part));
      writer.write_buffer(part);
    }
    bytes += with_checksums ? "B" : part;
  }
  return bytes;
}

void load_converted(const migrate::Loaded& loaded) {
  tree::Tree tree = tree::Tree::for_loading();
  const migrate::Conversion conversion{
      .zxid = migrate::zxid_base_after(loaded, 0), .time = {}, .hash_secret = 1, .server = NodeId{1}};
  migrate::convert(*loaded.tree, conversion, [&tree](const tree::SnapshotItem& item) {
    ensure(tree.load(item).has_value(), "a server takes every converted item");
    return true;
  });
  ensure(tree.finish_loading().has_value(), "a server loads every converted tree");
  ensure(migrate::sample_history(loaded).size() <= migrate::marks_max, "a sample fits into a note");
  (void)migrate::recorded_voters(*loaded.tree);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const ByteView input(reinterpret_cast<const char*>(data), size);
  (void)migrate::decode_note(input);
  if (input.empty()) {
    return 0;
  }
  const std::uint8_t mode = data[0];
  wire::Reader parts(input.substr(1));
  const std::string snapshot = make_snapshot(parts.read_buffer(), (mode & adds_checksums) != 0);
  const std::string log = make_log(parts, (mode & adds_checksums) != 0);
  constexpr std::array names{"snapshot.0", "snapshot.0.gz", "snapshot.0.snappy", "snapshot.0"};
  const migrate::DataFiles files{
      .snapshots = {{.path = names.at(mode & extension_bits), .zxid = 0}},
      .logs = {{.path = "log.1", .zxid = 1}},
      .read = [&](const std::string& path) -> Result<std::string> { return path == "log.1" ? log : snapshot; }};
  const Result<migrate::Loaded> loaded = migrate::load(files, {.bytes_max = 16U << 20,
                                                               .accepts_loss = (mode & accepts_loss) != 0,
                                                               .ignores_digest = true,
                                                               .accepts_partial = (mode & accepts_partial) != 0});
  if (loaded) {
    load_converted(*loaded);
  }
  return 0;
}

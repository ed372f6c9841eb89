// Compares log cleaning with whole snapshots, on three members in one process: segments --port FIRST_OF_THREE
#include <algorithm>
#include <charconv>
#include <cstdlib>
#include <iostream>
#include <quorate/rsm/member.hpp>
#include <random>
#include <stdexcept>
#include <thread>

#include "segment_store.hpp"

using Member = rsm::Member<SegmentStore>;

constexpr unsigned keys = 400;
constexpr unsigned popular_keys = 80;
constexpr unsigned rounds = 10;
constexpr unsigned writes_per_round = 40;
constexpr std::size_t value_bytes = 16'000;
constexpr std::size_t segment_entries = 8;

template <class T>
T must(rsm::Result<T> result) {
  if (!result) {
    throw std::runtime_error(result.error().message);
  }
  return std::move(result).value();
}

Member open_member(unsigned id, const std::filesystem::path& root, unsigned port) {
  rsm::Options options{.application = "segments", .id = id, .directory = root / std::to_string(id)};
  for (unsigned member = 1; member <= 3; ++member) {
    options.members[member] = "127.0.0.1:" + std::to_string(port + member - 1);
  }
  return must(Member::open(options, [](const std::filesystem::path& directory) {
    return std::make_unique<SegmentStore>(directory, segment_entries);
  }));
}

std::size_t bytes_of(const SegmentStore::Entries& entries) {
  std::size_t bytes = 0;
  for (const auto& [key, value] : entries) {
    bytes += key.size() + value.size();
  }
  return bytes;
}

// Fills the store, and then overwrites popular keys, with a snapshot after each round. Returns the final values.
SegmentStore::Entries write_and_compare(Member& first, Member& second) {
  SegmentStore::Entries values;
  std::mt19937 random(1);
  const auto write = [&](std::size_t number) {
    const std::string key = std::to_string(number);
    values[key] = std::to_string(random());
    values[key].resize(value_bytes, '.');
    must(first.write(key + "=" + values[key]));
  };
  for (unsigned key = 0; key < keys; ++key) {
    write(key);
  }
  std::size_t head_bytes = 0;
  std::size_t whole_bytes = 0;
  for (unsigned round = 0; round < rounds; ++round) {
    for (unsigned count = 0; count < writes_per_round; ++count) {
      write(random() % popular_keys);
    }
    must(first.snapshot());
    must(second.snapshot());
    head_bytes += bytes_of(must(first.read(&SegmentStore::head)));
    whole_bytes += bytes_of(values);
  }
  const SegmentStore::Work work = must(first.read(&SegmentStore::work));
  std::cout << keys << " keys, " << rounds * writes_per_round << " overwrites, " << rounds << " snapshots\n"
            << "cleaning moved " << work.entries_moved << " live entries and freed " << work.segments_freed
            << " segments\n"
            << "bytes written with segments:        " << work.segment_bytes + head_bytes << "\n"
            << "bytes written with whole snapshots: " << whole_bytes << "\n";
  return values;
}

void run(const std::filesystem::path& root, unsigned port) {
  Member first = open_member(1, root, port);
  Member second = open_member(2, root, port);
  // The first start needs all members. The third closes as soon as it has served a read, and misses every write.
  must(open_member(3, root, port).read(&SegmentStore::work));
  // A leader keeps its log for a follower that it has heard from lately, so the absence must last a while.
  std::this_thread::sleep_for(2 * rsm::Options().election_timeout);
  const SegmentStore::Entries values = write_and_compare(first, second);

  must(open_member(3, root, port).read([&](const SegmentStore& store) {
    if (!std::ranges::all_of(values, [&](const auto& entry) { return store.get(entry.first) == entry.second; })) {
      throw std::runtime_error("member 3 has a wrong value");
    }
    std::cout << "member 3 caught up from " << (store.work().segments_loaded > 0 ? "the leader's segments" : "the log")
              << ", and has all " << values.size() << " values\n";
  }));
}

int main(int argc, char** argv) {
  const std::string_view word = argc == 3 && std::string_view(argv[1]) == "--port" ? argv[2] : "";
  unsigned port = 0;
  const char* end = word.data() + word.size();
  if (std::from_chars(word.data(), end, port).ptr != end || port < 1 || port > 65'533) {
    std::cerr << "usage: segments --port PORT, where PORT and the next two ports are free\n";
    return 2;
  }
  std::string root = "segments-XXXXXX";
  if (mkdtemp(root.data()) == nullptr) {
    std::cerr << "cannot create a folder for the members in the current directory\n";
    return 1;
  }
  int exit_code = 0;
  try {
    run(std::filesystem::absolute(root), port);
  } catch (const std::exception& error) {
    std::cerr << error.what() << "\n";
    exit_code = 1;
  }
  std::filesystem::remove_all(root);
  return exit_code;
}

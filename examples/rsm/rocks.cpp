// A replicated RocksDB. Start one process for each address, and type "put KEY VALUE", "delete KEY", "get KEY" or
// "snapshot" into any of them:
//   rocks 1 data/1 127.0.0.1:7001 127.0.0.1:7002 127.0.0.1:7003
#include <iostream>
#include <quorate/rsm/member.hpp>
#include <string>
#include <vector>

#include "rocks_store.hpp"

int main(int argc, char** argv) {
  const std::vector<std::string> words(argv, argv + argc);
  if (words.size() < 4) {
    std::cerr << "usage: rocks ID DIRECTORY ADDRESS...\n";
    return 2;
  }
  rsm::Options options{.application = "rocks", .directory = words[2], .command_memory_bytes = 192 << 20};
  for (std::uint32_t id = 1; id + 2 < words.size(); ++id) {
    options.members[id] = words[id + 2];
    options.id = words[1] == std::to_string(id) ? id : options.id;
  }
  options.log = [](rsm::Level level, std::string_view line) {
    std::cerr << (level == rsm::Level::debug ? "" : std::string(line) + "\n");
  };
  auto member = rsm::Member<RocksStore>::open(options, [](const std::filesystem::path& directory) {
    return std::make_unique<RocksStore>(directory, 16 << 20);
  });
  if (!member) {
    std::cerr << member.error().message << '\n';
    return 1;
  }
  for (std::string line; std::getline(std::cin, line);) {
    rsm::Result<std::string> reply = "ok";
    if (line.starts_with("get ")) {
      try {
        reply = member->read([&line](const RocksStore& store) { return store.get(line.substr(4)).value_or("-"); });
      } catch (const std::exception& trouble) {  // RocksDB has found a damaged file.
        reply = rsm::error(rsm::Code::damaged, trouble.what());
      }
    } else if (line != "snapshot") {
      reply = member->write(line);
    } else if (const rsm::Result<void> saved = member->snapshot(); !saved) {
      reply = std::unexpected(saved.error());
    }
    std::cout << (reply ? *reply : "error: " + reply.error().message) << '\n' << std::flush;
  }
}

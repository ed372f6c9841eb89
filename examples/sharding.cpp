// One cluster is one log, so Quorate does not shard by itself. A client can spread independent subtrees over several
// clusters. Order, multis, watches and sessions then hold only within one cluster.
//
//   sharding SERVERS_A SERVERS_B

#include <vector>

#include "example.hpp"

// Every client must compute the same shard, so this cannot be std::hash.
std::size_t shard_of(const std::string& tenant, std::size_t shards) {
  std::uint32_t hash = 0;
  for (const char letter : tenant) {
    hash = hash * 31 + static_cast<unsigned char>(letter);
  }
  return hash % shards;
}

int main(int count, char** arguments) {
  if (count < 3) {
    std::cerr << "usage: sharding SERVERS_A SERVERS_B ...\n";
    return 2;
  }
  std::vector<zk::Client> clusters;
  for (int index = 1; index < count; ++index) {
    clusters.push_back(connect_to(arguments[index]));
  }
  for (int number = 0; number < 10; ++number) {
    const std::string tenant = "tenant-" + std::to_string(number);
    const std::size_t shard = shard_of(tenant, clusters.size());
    must(clusters[shard].multi({zk::Op::create("/" + tenant), zk::Op::create("/" + tenant + "/plan", "basic")}));
    say(tenant + " is in cluster " + std::to_string(shard));
  }
}

// Eight customers want the last ticket for a film at the same moment. Reading the stock and then writing it sells the
// ticket eight times. A write that is conditional on the version that was read sells it once.

#include <atomic>
#include <latch>
#include <thread>
#include <vector>

#include "example.hpp"

int tickets_sold(bool checks_version) {
  constexpr int customers = 8;
  zk::Client office = connect_to();
  const std::string stock = must(office.create("/tickets-", "1", {.mode = zk::CreateMode::ephemeral_sequential})).path;
  std::latch all_have_looked(customers);
  std::atomic<int> sold = 0;
  const auto buy = [&] {
    zk::Client client = connect_to();
    must(client.sync(stock));  // This client's server may not have the new znode yet.
    const zk::Data seen = must(client.get(stock));
    all_have_looked.arrive_and_wait();
    if (seen.bytes == "1" && client.set(stock, "0", checks_version ? seen.stat.version : zk::any_version)) {
      ++sold;
    }
  };
  std::vector<std::jthread> threads(customers);
  for (std::jthread& thread : threads) {
    thread = std::jthread(buy);
  }
  threads.clear();
  return sold;
}

int main() {
  say("without a version check: " + std::to_string(tickets_sold(false)) + " sold");
  say("with a version check: " + std::to_string(tickets_sold(true)) + " sold");
}

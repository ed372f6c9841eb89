// Prints ids that no other client of the cluster ever gets, and then adds their number to a shared counter.
//
//   unique_ids COUNT

#include <quorate/counter.hpp>

#include "example.hpp"

int main(int count, char** arguments) {
  const int wanted = count > 1 ? number_in(arguments[1]) : 1;
  const zk::Client client = connect_to();
  const zk::IdGenerator ids(client, "/examples/ids");
  for (int drawn = 0; drawn < wanted; ++drawn) {
    say(std::to_string(must(ids.next(zk::Duration(60'000)))));
  }
  must(zk::Counter(client, "/examples/ids-issued", zk::CounterFormat::decimal).add(wanted));
}

// The reliable-message pattern. A shop must record an order and tell the warehouse, which is another system. If it did
// one after the other, a crash in between would lose the message or announce an order that does not exist. So it puts
// the message into a queue, the outbox, in the same multi as the order. A relay delivers each message at least once,
// and the warehouse ignores repetitions.
//
//   outbox order ID
//   outbox relay DIRECTORY MILLISECONDS     (the warehouse, and the time that its acknowledgement takes)

#include <cerrno>
#include <cstdio>
#include <quorate/queue.hpp>
#include <quorate/subtree.hpp>
#include <thread>

#include "example.hpp"

// The id makes it safe to run this again after a crash or a lost reply.
int place_order(zk::Client& client, zk::Queue& outbox, const std::string& id) {
  const std::string orders = "/examples/shop/orders";
  if (auto made = zk::create_with_parents(client, orders); !made && made.error().code != zk::Code::node_exists) {
    must(std::move(made));
  }
  auto placed = client.multi({zk::Op::create(orders + "/" + id, "paid"), must(outbox.prepare_put(id))});
  if (!placed && placed.error().code == zk::Code::node_exists) {
    say("order " + id + " exists, and has its message");
    return 0;
  }
  must(std::move(placed));
  say("placed " + id);
  return 0;
}

// The warehouse has a file for each order. Creating it exclusively is both the work and the check for a repetition.
int relay(zk::Queue& outbox, const std::string& warehouse, zk::Duration acknowledgement) {
  while (true) {
    const zk::QueueItem message = must(outbox.take());
    if (std::FILE* file = std::fopen((warehouse + "/" + message.data).c_str(), "wx")) {
      std::fclose(file);
      say("shipped " + message.data);
    } else if (errno == EEXIST) {
      say("ignored a repetition of " + message.data);
    } else {
      std::perror(warehouse.c_str());
      return 1;  // The message stays in the outbox.
    }
    std::this_thread::sleep_for(acknowledgement);
    (void)outbox.complete();  // If this fails, or the relay dies before it, the message is delivered again.
  }
}

int main(int count, char** arguments) {
  const std::string role = count > 1 ? arguments[1] : "";
  if (!(role == "order" && count == 3) && !(role == "relay" && count == 4)) {
    std::cerr << "usage: outbox order ID | relay DIRECTORY MILLISECONDS\n";
    return 2;
  }
  zk::Client client = connect_to();
  zk::Queue outbox(client, "/examples/shop/outbox");
  return role == "order" ? place_order(client, outbox, arguments[2])
                         : relay(outbox, arguments[2], zk::Duration(number_in(arguments[3])));
}

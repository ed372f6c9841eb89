// A queue in front of a slow store. The producer adds a burst of items at once; workers take them at their own pace. An
// item whose worker dies goes to another worker.
//
//   worker_queue produce COUNT
//   worker_queue work MILLISECONDS     (the time that one item takes)

#include <quorate/queue.hpp>
#include <thread>

#include "example.hpp"

int main(int count, char** arguments) {
  if (count != 3) {
    std::cerr << "usage: worker_queue produce COUNT | work MILLISECONDS\n";
    return 2;
  }
  const int number = number_in(arguments[2]);
  zk::Client client = connect_to();
  zk::Queue queue(client, "/examples/queue");
  if (std::string(arguments[1]) == "produce") {
    for (int job = 0; job < number; ++job) {
      must(queue.put(std::to_string(job)));
    }
    return 0;
  }
  while (true) {
    const zk::QueueItem item = must(queue.take());
    say("working on " + item.data);
    std::this_thread::sleep_for(zk::Duration(number));
    say((queue.complete() ? "finished " : "lost ") + item.data);
  }
}

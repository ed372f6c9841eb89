// Master election. Start several; one leads, and the next takes over when it ends or is killed.
//
//   master_election NAME

#include <quorate/election.hpp>

#include "example.hpp"

int main(int count, char** arguments) {
  zk::Client client = connect_to();
  const zk::ElectionObserver observer(client, "/examples/master", [](const auto& leader) {
    if (leader && *leader) {
      say("the master is " + (*leader)->identifier);
    }
  });
  // Others may take over soon after a loss, so a master must stop at once.
  const auto on_lost = [](const zk::Loss& loss) {
    say("lost: " + loss.message);
    std::_Exit(1);
  };
  zk::Election election(client, "/examples/master", count > 1 ? arguments[1] : "anonymous", {.on_lost = on_lost});
  say("leading with fence " + std::to_string(must(election.acquire()).fence));
  wait_for_end_of_input();
  must(election.release());
}

// Two-phase commit of a transfer between two banks: once when both agree, once when one refuses, and once when one
// never answers.

#include <optional>
#include <quorate/transaction.hpp>

#include "example.hpp"

void transfer(const std::string& story, std::optional<zk::Decision> second_vote) {
  const zk::Client coordinator = connect_to();
  const zk::Client bank = connect_to();
  const std::string path = "/examples/transfer-" + std::to_string(coordinator.session_id());
  const zk::Transaction transaction(coordinator, path);
  must(transaction.begin({"first", "second"}));

  must(transaction.vote("first", zk::Decision::commit));
  const zk::Transaction at_bank(bank, path);
  if (second_vote) {
    must(at_bank.vote("second", *second_vote));
  }

  // Anybody may decide, so nobody stays blocked when the coordinator or a participant dies.
  zk::Result<zk::Decision> decision = at_bank.wait(zk::Duration(second_vote ? 10'000 : 200));
  if (!decision) {
    decision = at_bank.abort();
  }
  say(story + ": " + (must(decision) == zk::Decision::commit ? "commit" : "abort"));
  must(transaction.remove());
}

int main() {
  transfer("both agree", zk::Decision::commit);
  transfer("one refuses", zk::Decision::abort);
  transfer("one is silent", std::nullopt);
}

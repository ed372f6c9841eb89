// A replicated counter. Start one process for each address, and type "add" or "get" into any of them:
//   counter 1 data/1 127.0.0.1:7001 127.0.0.1:7002 127.0.0.1:7003
#include <iostream>
#include <quorate/rsm/member.hpp>
#include <string>
#include <vector>

namespace rsm = quorate::rsm;

struct Counter : rsm::StateMachine {
  std::int64_t value = 0;

  std::string apply(const rsm::Command& /*command*/) override { return std::to_string(++value); }
  void save(rsm::RecordWriter& out) const override { out.write_number(value); }
  rsm::Result<void> load(rsm::RecordReader& in) override {
    value = in.read_number();
    return {};
  }
};

int main(int argc, char** argv) {
  const std::vector<std::string> words(argv, argv + argc);
  if (words.size() < 4) {
    std::cerr << "usage: counter ID DIRECTORY ADDRESS...\n";
    return 2;
  }
  rsm::Options options{.application = "counter", .directory = words[2]};
  for (std::uint32_t id = 1; id + 2 < words.size(); ++id) {
    options.members[id] = words[id + 2];
    options.id = words[1] == std::to_string(id) ? id : options.id;
  }
  auto member = rsm::Member<Counter>::open(options);
  if (!member) {
    std::cerr << member.error().message << '\n';
    return 1;
  }
  for (std::string line; std::getline(std::cin, line);) {
    const rsm::Status status = member->status();
    rsm::Result<std::string> reply =
        "leader " + std::to_string(status.leader) + (status.is_voter ? ", voting" : ", not voting");
    if (line == "add") {
      reply = member->write("add");
    } else if (line == "get") {
      reply = member->read([](const Counter& counter) { return std::to_string(counter.value); });
    }
    if (!reply) {
      reply = (reply.error().code == rsm::Code::unknown ? "unknown: " : "refused: ") + reply.error().message;
    }
    std::cout << *reply << '\n' << std::flush;
  }
}

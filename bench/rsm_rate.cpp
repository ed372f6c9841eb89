// One member of bench/library: `rsm_rate ID DIRECTORY ADDRESS...` replicates a trivial state machine. For each line
// "DEPTH SECONDS" on standard input, it keeps so many writes of 100 bytes in flight, and prints the writes a second.

#include <atomic>
#include <chrono>
#include <cstdint>
#include <iostream>
#include <latch>
#include <quorate/rsm/member.hpp>
#include <string>
#include <thread>
#include <vector>

namespace {

namespace rsm = quorate::rsm;

struct ByteCount : rsm::StateMachine {
  std::int64_t bytes = 0;

  std::string apply(const rsm::Command& command) override {
    bytes += static_cast<std::int64_t>(command.bytes.size());
    return {};
  }
  void save(rsm::RecordWriter& out) const override { out.write_number(bytes); }
  rsm::Result<void> load(rsm::RecordReader& in) override {
    bytes = in.read_number();
    return {};
  }
};

// Each reply starts the next write.
class Load {
 public:
  Load(rsm::MemberBase& member, int depth) : member_(member), ended_(depth) {
    for (int slot = 0; slot < depth; ++slot) {
      write();
    }
  }

  // Returns the writes that were answered, or -1 if one failed.
  std::int64_t finish() {
    const std::int64_t answered = answered_;
    is_over_ = true;
    ended_.wait();
    return has_failed_ ? -1 : answered;
  }

 private:
  void write() {
    if (is_over_ || !member_.write_async(command_, [this](const rsm::Result<std::string>& reply) { take(reply); })) {
      has_failed_ = has_failed_ || !is_over_;
      ended_.count_down();
    }
  }
  void take(const rsm::Result<std::string>& reply) {
    if (!reply) {
      has_failed_ = true;
    }
    ++answered_;
    write();
  }

  rsm::MemberBase& member_;
  const std::string command_ = std::string(100, 'x');
  std::atomic<std::int64_t> answered_ = 0;
  std::atomic<bool> is_over_ = false;
  std::atomic<bool> has_failed_ = false;
  std::latch ended_;
};

}  // namespace

int main(int count, char** arguments) {
  const std::vector<std::string> words(arguments, arguments + count);
  rsm::Options options{.application = "rsm_rate", .directory = words.at(2)};
  options.id = static_cast<std::uint32_t>(std::stoul(words.at(1)));
  for (std::uint32_t id = 1; id + 2 < words.size(); ++id) {
    options.members[id] = words[id + 2];
  }
  auto member = rsm::Member<ByteCount>::open(options);
  if (const auto first = member ? member->write("first") : std::unexpected(member.error()); !first) {
    std::cerr << first.error().message << '\n';
    return 1;
  }
  int depth = 0;
  for (double seconds = 0; std::cin >> depth >> seconds;) {
    const auto began = std::chrono::steady_clock::now();
    Load load(*member, depth);
    std::this_thread::sleep_for(std::chrono::duration<double>(seconds));
    const std::chrono::duration<double> took = std::chrono::steady_clock::now() - began;
    const std::int64_t answered = load.finish();
    if (answered < 0) {
      std::cerr << "a write has failed\n";
      return 1;
    }
    std::cout << static_cast<double>(answered) / took.count() << '\n' << std::flush;
  }
  return 0;
}

// A lock alone does not protect a resource: a holder that was paused may write after it has lost the lock. The resource
// has to refuse a fence that is lower than one it has seen. This program takes the lock and then writes each line of
// its input to FILE, without checking that it still holds the lock.
//
//   fenced_lock FILE [--no-fence]

#include <fcntl.h>
#include <fstream>
#include <quorate/lock.hpp>
#include <sys/file.h>
#include <unistd.h>

#include "example.hpp"

// The resource: a file that holds the newest fence and a value.
bool store(const char* path, std::int64_t fence, const std::string& value, bool checks_fence) {
  const int file = ::open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0644);
  ::flock(file, LOCK_EX);  // Makes the comparison and the write one step.
  std::int64_t newest = 0;
  std::ifstream(path) >> newest;
  const bool is_accepted = !checks_fence || fence >= newest;
  if (is_accepted) {
    std::ofstream(path) << fence << ' ' << value << '\n';
  }
  ::close(file);
  return is_accepted;
}

int main(int count, char** arguments) {
  if (count < 2) {
    std::cerr << "usage: fenced_lock FILE [--no-fence]\n";
    return 2;
  }
  zk::Client client = connect_to();
  zk::Mutex mutex(client, "/examples/lock");
  const zk::Grant grant = must(mutex.acquire());
  say("holding");
  for (std::string line; std::getline(std::cin, line);) {
    say((store(arguments[1], grant.fence, line, count == 2) ? "stored " : "refused ") + line);
  }
  must(mutex.release());
}

// `scarce DIRECTORY ADDRESS STEP` opens a member again and again, with ever more descriptors, threads and allocations,
// the last in steps of STEP. Each failure must be an error that names its cause, and the data must survive them all.
#include <atomic>
#include <cerrno>
#include <climits>
#include <cstdlib>
#include <dlfcn.h>
#include <iostream>
#include <new>
#include <pthread.h>
#include <quorate/rsm/member.hpp>
#include <string>
#include <sys/resource.h>

#include "store.hpp"

namespace {

constexpr long plenty = LONG_MAX;
std::atomic<long> threads_left = plenty;
std::atomic<long> allocations_left = plenty;

void require(bool holds, const std::string& what) {
  if (!holds) {
    std::cerr << what << '\n';
    std::_Exit(1);
  }
}

void limit_descriptors(long count) {
  rlimit limit{};
  ::getrlimit(RLIMIT_NOFILE, &limit);
  limit.rlim_cur = count == plenty ? limit.rlim_max : static_cast<rlim_t>(count);
  ::setrlimit(RLIMIT_NOFILE, &limit);
}

void open_with_ever_more(const rsm::Options& options, void (*limit)(long), long step, const std::string& cause) {
  // The steps grow, because an interrupted start can leave a file that the next one has to read.
  for (long count = 0;; count += step + (count / 32)) {
    limit(count);
    const auto member = rsm::Member<Store>::open(options);
    limit(plenty);
    if (member) {
      return require(count > 0, "the limit had no effect: " + cause);
    }
    require(member.error().message.contains(cause) && member.error().code == rsm::Code::unusable,
            "with " + std::to_string(count) + " left: " + member.error().message);
  }
}

}  // namespace

void* operator new(std::size_t bytes) {
  void* const memory = --allocations_left < 0 ? nullptr : std::malloc(bytes);
  return memory != nullptr ? memory : throw std::bad_alloc();
}
void operator delete(void* memory) noexcept {
  std::free(memory);
}
void operator delete(void* memory, std::size_t /*bytes*/) noexcept {
  std::free(memory);
}

// The kernel's limit on threads does not bind root.
extern "C" int pthread_create(pthread_t* thread, const pthread_attr_t* attributes, void* (*body)(void*),
                              void* argument) noexcept {
  static const auto create = reinterpret_cast<decltype(&pthread_create)>(::dlsym(RTLD_NEXT, "pthread_create"));
  return --threads_left < 0 ? EAGAIN : create(thread, attributes, body, argument);
}

int main(int /*argc*/, char** argv) {
  const rsm::Options options{.application = "scarce",
                             .id = 1,
                             .directory = argv[1],
                             .members = {{1, argv[2]}},
                             .log = [](rsm::Level /*level*/, std::string_view /*line*/) {}};
  constexpr std::chrono::minutes timeout{1};
  {
    auto member = rsm::Member<Store>::open(options).value();
    require(member.write("set a 1", timeout) && member.snapshot() && member.write("set b 2", timeout),
            "a call has failed");
  }
  open_with_ever_more(options, limit_descriptors, 1, "Too many open files");
  open_with_ever_more(options, [](long count) { threads_left = count; }, 1, "cannot start a thread");
  open_with_ever_more(options, [](long count) { allocations_left = count; }, std::stol(argv[3]), "out of memory");
  const auto both = [](const Store& store) { return store.get("a") + store.get("b"); };
  require(rsm::Member<Store>::open(options).value().read(both, timeout) == "12", "the data is lost");
}

// Pipelined requests a second of one session, through Quorate's client or libzookeeper_mt (see bench/client).
//
//   client_rate quorate|libzookeeper HOST:PORT get|set DEPTH SECONDS
//
// Both clients are driven in the same way: DEPTH requests are started, and each completion starts the next one.

#include <atomic>
#include <chrono>
#include <cstdlib>
#include <functional>
#include <iostream>
#include <quorate/client.hpp>
#include <string>
#include <thread>
#include <zookeeper/zookeeper.h>

namespace {

namespace zk = quorate::zk;

constexpr const char* path = "/client-rate";
constexpr int value_bytes = 100;

std::atomic<long> completed{0};
std::function<bool()> start_request;

void require(bool holds, const char* what) {
  if (!holds) {
    std::cerr << "client_rate: " << what << '\n';
    std::_Exit(1);
  }
}

void on_completion(bool succeeded) {
  require(succeeded, "a request failed");
  completed.fetch_add(1, std::memory_order_relaxed);
  require(start_request(), "a request was refused");
}

void use_quorate(zk::Client& client, bool writes, const std::string& value) {
  start_request = [&client, writes, &value] {
    const auto on_set = [](const zk::Result<zk::Stat>& stat) { on_completion(stat.has_value()); };
    const auto on_get = [](const zk::Result<zk::Data>& data) {
      on_completion(data && data->bytes.size() == value_bytes);
    };
    return (writes ? client.set_async(path, value, zk::any_version, on_set) : client.get_async(path, on_get))
        .has_value();
  };
}

void use_libzookeeper(const char* server, bool writes, const std::string& value) {
  zoo_set_debug_level(ZOO_LOG_LEVEL_ERROR);
  zhandle_t* handle = zookeeper_init(server, nullptr, 30'000, nullptr, nullptr, 0);
  require(handle != nullptr && zoo_exists(handle, path, 0, nullptr) == ZOK, "libzookeeper cannot connect");
  zoo_set_servers_resolution_delay(handle, -1);  // By default it resolves its hosts on every turn of its loop.
  start_request = [handle, writes, &value] {
    const auto on_set = [](int code, const Stat*, const void*) { on_completion(code == ZOK); };
    const auto on_get = [](int code, const char*, int bytes, const Stat*, const void*) {
      on_completion(code == ZOK && bytes == value_bytes);
    };
    return (writes ? zoo_aset(handle, path, value.data(), value_bytes, -1, on_set, nullptr)
                   : zoo_aget(handle, path, 0, on_get, nullptr)) == ZOK;
  };
}

}  // namespace

int main(int count, char** arguments) {
  require(count == 6, "usage: client_rate quorate|libzookeeper HOST:PORT get|set DEPTH SECONDS");
  const bool writes = std::string(arguments[3]) == "set";
  const std::chrono::duration<double> length(std::stod(arguments[5]));
  const std::string value(value_bytes, 'x');
  auto client = zk::Client::connect({.servers = arguments[2]});
  require(client.has_value(), "cannot connect");
  (void)client->create(path, value);
  if (std::string(arguments[1]) == "quorate") {
    use_quorate(*client, writes, value);
  } else {
    client->close();
    use_libzookeeper(arguments[2], writes, value);
  }
  for (int depth = std::stoi(arguments[4]); depth > 0; --depth) {
    require(start_request(), "a request was refused");
  }
  std::this_thread::sleep_for(length / 4);  // Warming up.
  const long before = completed;
  const auto start = std::chrono::steady_clock::now();
  std::this_thread::sleep_for(length);
  const std::chrono::duration<double> taken = std::chrono::steady_clock::now() - start;
  std::cout << static_cast<long>(static_cast<double>(completed - before) / taken.count()) << '\n' << std::flush;
  std::_Exit(0);  // Requests are still under way.
}

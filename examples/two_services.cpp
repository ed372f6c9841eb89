// Two services that find each other. Each registers its UDP port, greets every instance of the other service that it
// sees, and prints the greetings that it receives.
//
//   two_services shop billing
//   two_services billing shop

#include <arpa/inet.h>
#include <array>
#include <quorate/registry.hpp>
#include <sys/socket.h>

#include "example.hpp"

sockaddr_in socket_address(const std::string& host, std::uint16_t port) {
  return {.sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {::inet_addr(host.c_str())}, .sin_zero = {}};
}

int main(int count, char** arguments) {
  const int socket = ::socket(AF_INET, SOCK_DGRAM, 0);
  sockaddr_in own = socket_address("127.0.0.1", 0);
  socklen_t bytes = sizeof(own);
  if (count != 3 || ::bind(socket, reinterpret_cast<sockaddr*>(&own), bytes) != 0 ||
      ::getsockname(socket, reinterpret_cast<sockaddr*>(&own), &bytes) != 0) {
    std::cerr << "usage: two_services NAME OTHER\n";
    return 2;
  }
  const std::string name = arguments[1];
  const std::string other = arguments[2];
  const zk::Client client = connect_to();
  const zk::GroupMember registration = must(
      zk::register_service(client, "/examples/services/" + name, {.host = "127.0.0.1", .port = ntohs(own.sin_port)}));
  const zk::Resolver resolver(client, "/examples/services/" + other, [&](const auto& found) {
    const zk::ServiceInstances service = must(found);
    say(std::to_string(service.instances.size()) + " instances of " + other);
    for (const zk::ServiceInstance& instance : service.instances) {
      const sockaddr_in to = socket_address(instance.host, instance.port);
      ::sendto(socket, name.data(), name.size(), 0, reinterpret_cast<const sockaddr*>(&to), sizeof(to));
    }
  });
  std::array<char, 100> greeting{};
  for (ssize_t length = 0; (length = ::recv(socket, greeting.data(), greeting.size(), 0)) >= 0;) {
    say("greeted by " + std::string(greeting.data(), static_cast<std::size_t>(length)));
  }
}

#include "programs/cli/up/fixture.hpp"

#include <cerrno>
#include <cstdlib>

namespace quorate::cli::up {

Result<std::vector<net::Listener>> reserve_free_ports(Layout& layout) {
  std::vector<net::Listener> reserved;
  for (Place& place : layout.servers) {
    for (std::uint16_t* port : {&place.client_port, &place.peer_port, &place.election_port, &place.admin_port}) {
      Result<net::Listener> bound = net::Listener::bind(net::resolve("127.0.0.1", 0).value().front());
      if (!bound) {
        return std::unexpected(bound.error());
      }
      *port = reserved.emplace_back(std::move(*bound)).address().port();
    }
  }
  return reserved;
}

Result<std::string> make_temporary_directory() {
  const char* const named = std::getenv("TMPDIR");
  const std::string parent = named != nullptr && *named != '\0' ? named : "/tmp";
  std::string path = parent + "/quorate-up-XXXXXX";
  if (::mkdtemp(path.data()) == nullptr) {
    return std::unexpected(net::system_error(("cannot create a directory in " + parent).c_str(), errno));
  }
  return path;
}

}  // namespace quorate::cli::up

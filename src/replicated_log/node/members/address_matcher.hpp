#pragma once

// Compares the peer addresses of server lines by the IP addresses that they resolve to, and not as text. The
// caller supplies the name lookup. Lines with the same host text, or with different ports, need no lookup.

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "replicated_log/formats/server_line.hpp"

namespace quorate::node {

// Resolves a host name, or an address in any notation, to IP addresses in canonical form. It must not block. It returns
// an empty list if the host cannot be resolved, and nullopt while the lookup is pending. Lookups have a timeout.
using HostLookup = std::function<std::optional<std::vector<std::string>>(const std::string& host)>;

// Create a new matcher for each decision. If it reports a difference, check is_waiting() before acting on that.
class AddressMatcher {
 public:
  // If `lookup` is empty, hosts are compared as text. `lookup` must outlive this object.
  explicit AddressMatcher(const HostLookup& lookup) : lookup_(lookup) {}

  // Whether dialing `one` may reach the server at `other`.
  [[nodiscard]] bool overlaps(const formats::ServerLine& one, const formats::ServerLine& other);
  // Whether the lines overlap and resolve to the same addresses in every IP version that both have. So localhost is the
  // same as 127.0.0.1, but a name for several machines is not the same as one of them.
  [[nodiscard]] bool is_same(const formats::ServerLine& one, const formats::ServerLine& other);
  // The IP addresses of the line's host; empty if none is known.
  [[nodiscard]] std::vector<std::string> addresses_of(const formats::ServerLine& line);
  // Whether a lookup has finished without finding the line's host.
  [[nodiscard]] bool is_unresolvable(const formats::ServerLine& line) const;

  // Whether any result so far depended on a pending lookup, and may therefore change.
  [[nodiscard]] bool is_waiting() const { return is_waiting_; }

 private:
  const HostLookup& lookup_;
  bool is_waiting_ = false;
};

}  // namespace quorate::node

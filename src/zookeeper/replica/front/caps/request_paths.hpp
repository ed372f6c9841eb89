#pragma once

#include <span>
#include <string_view>
#include <vector>

#include "support/base/bytes.hpp"
#include "zookeeper/wire/zookeeper/opcodes.hpp"
#include "zookeeper/wire/zookeeper/requests.hpp"

namespace quorate::replica {

// Extracts the znode paths from a request, so that the request can be charged to the caps on their subtrees (S-216).
class RequestPaths {
 public:
  struct Named {
    std::string_view path;
    bool is_recursive = false;  // The operation reads or deletes everything below the path.
  };

  explicit RequestPaths(wire::Dialect dialect) : dialect_(dialect) {}

  // The result points into `frame`, and is valid until the next call. It is empty for a malformed request.
  [[nodiscard]] std::span<const Named> of(const wire::OpcodeInfo& info, ByteView frame);

 private:
  void add(wire::Opcode opcode, std::string_view path);

  wire::Dialect dialect_;
  wire::DecodeScratch scratch_;
  wire::Request request_;
  std::vector<Named> paths_;
};

}  // namespace quorate::replica

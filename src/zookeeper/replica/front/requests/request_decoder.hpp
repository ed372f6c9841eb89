#pragma once

#include <optional>
#include <vector>

#include "zookeeper/replica/front/common/amplification.hpp"
#include "zookeeper/replica/front/common/front_config.hpp"
#include "zookeeper/replica/front/connections/connection.hpp"
#include "zookeeper/tree/tree.hpp"
#include "zookeeper/wire/zookeeper/requests.hpp"

namespace quorate::replica {

// Decodes request bodies, and decides which writes are refused before they reach the log. Every replica has to apply
// what is in the log, so a request that is malformed, or would cost far more than its size, must be stopped here
// (S-204). The result of decode() points into its `body`, and is valid until the next call.
class RequestDecoder {
 public:
  RequestDecoder(const FrontConfig& config, const tree::Tree& tree) : config_(config), tree_(tree) {}

  // Returns ok, or the error with which the request is answered.
  [[nodiscard]] tree::Status decode(const Connection& connection, wire::Opcode opcode, ByteView body);
  // Whether the last decode() failed because of one of Quorate's own limits, and not because the request was malformed.
  [[nodiscard]] bool exceeds_limit() const { return exceeds_limit_; }
  // Returns the operation at fault in a multi that exceeds a limit, if there is a single one.
  [[nodiscard]] std::optional<ExcessiveOperation> excessive_operation(const Connection& connection) const;
  [[nodiscard]] const wire::Request& request() const { return request_; }
  [[nodiscard]] const wire::DecodeScratch& scratch() const { return scratch_; }
  // Implements enableEagerACLCheck (protocol 14.9). Checks the decoded write against this server's current tree, and
  // returns ok, no_auth or invalid_acl. A write that passes is checked again when it is applied.
  [[nodiscard]] tree::Status check_acls(const Connection& connection);

 private:
  [[nodiscard]] tree::Status check_limits(const Connection& connection, ByteView body) const;
  [[nodiscard]] std::size_t ephemeral_room(const Connection& connection) const;

  const FrontConfig& config_;
  const tree::Tree& tree_;
  wire::DecodeScratch scratch_;
  wire::Request request_;
  std::vector<tree::AclEntry> acl_scratch_;
  bool exceeds_limit_ = false;
};

}  // namespace quorate::replica

#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "support/auth/kerberos.hpp"
#include "support/auth/service_ticket.hpp"
#include "support/base/generic/immovable.hpp"
#include "support/base/result.hpp"

struct gss_ctx_id_struct;

namespace quorate::auth {

// One side of SASL's mechanism GSSAPI (RFC 4752) between servers, with mutual authentication and no security layer.
// Unlike SaslExchange, it names the other side by its exact principal, and never waits for the KDC or for DNS. The
// first step and the destructor read files. Only one thread at a time may use it.
class GssapiExchange : private Immovable {
 public:
  // Tickets of Active Directory list the principal's groups, and can be tens of kilobytes long.
  static constexpr std::size_t token_bytes_max = 65'535;

  // The connecting side. Its first step takes an empty token.
  explicit GssapiExchange(ServiceTicket ticket) : ticket_(std::move(ticket)) {}
  // The accepting side.
  explicit GssapiExchange(KerberosLogin keys) : keys_(std::move(keys)) {}
  ~GssapiExchange();

  // Takes the peer's token and returns the next token to send. An error ends the exchange, and may quote the peer.
  [[nodiscard]] Result<std::string> step(std::string_view token);
  // Whether the peer has been authenticated. The token of the last step may still have to be sent.
  [[nodiscard]] bool is_complete() const { return stage_ == Stage::complete; }
  // On the accepting side, after completion, returns the peer's principal with its realm.
  [[nodiscard]] const std::string& client_name() const { return client_name_; }

 private:
  enum class Stage : std::uint8_t { context, offer, choice, complete };

  Result<std::string> initiate(const ServiceTicket& ticket, std::string token);
  Result<std::string> accept(std::string token);
  Result<std::string> write_layers();
  Result<void> read_layers(std::string token);

  std::optional<ServiceTicket> ticket_;
  KerberosLogin keys_;
  KerberosCredentials credentials_;
  gss_ctx_id_struct* context_ = nullptr;
  Stage stage_ = Stage::context;
  std::string client_name_;
};

}  // namespace quorate::auth

#include "support/auth/gssapi_exchange.hpp"

#include <gssapi/gssapi_krb5.h>

#include "support/auth/gss_calls.hpp"

namespace quorate::auth {
namespace {

// The set of security layers, in which bit 0 means none, and a buffer size of three bytes.
constexpr std::string_view no_security_layer("\x01\0\0\0", 4);

gss_buffer_desc gss_buffer_of(std::string& bytes) {
  return {.length = bytes.size(), .value = bytes.data()};
}

}  // namespace

GssapiExchange::~GssapiExchange() {
  OM_uint32 ignored = 0;
  gss_delete_sec_context(&ignored, &context_, GSS_C_NO_BUFFER);
}

Result<std::string> GssapiExchange::step(std::string_view token) {
  if (stage_ == Stage::context) {
    return ticket_ ? initiate(*ticket_, std::string(token)) : accept(std::string(token));
  }
  if (stage_ == Stage::offer && !ticket_) {
    stage_ = Stage::choice;
    return write_layers();
  }
  if (Result<void> read = read_layers(std::string(token)); !read) {
    return std::unexpected(std::move(read.error()));
  }
  stage_ = Stage::complete;
  return ticket_ ? write_layers() : std::string();
}

Result<std::string> GssapiExchange::initiate(const ServiceTicket& ticket, std::string token) {
  const bool is_first = !credentials_;
  if (is_first) {
    // The empty keytab keeps the library from asking the KDC with the machine's default one.
    Result<KerberosCredentials> credentials = acquire_credentials(
        "", GSS_C_INITIATE,
        {{.key = "ccache", .value = ticket.cache->c_str()}, {.key = "client_keytab", .value = "MEMORY:empty"}});
    if (!credentials) {
      return std::unexpected(std::move(credentials.error()));
    }
    credentials_ = *std::move(credentials);
  }
  OM_uint32 minor = 0;
  OM_uint32 ignored = 0;
  std::string service = ticket.service;
  gss_buffer_desc text = gss_buffer_of(service);
  gss_buffer_desc input = gss_buffer_of(token);
  gss_buffer_desc output{};
  gss_name_t name = GSS_C_NO_NAME;
  OM_uint32 major = gss_import_name(&minor, &text, GSS_KRB5_NT_PRINCIPAL_NAME, &name);
  if (major == GSS_S_COMPLETE) {
    major = gss_init_sec_context(&minor, static_cast<gss_cred_id_t>(credentials_.get()), &context_, name, gss_mech_krb5,
                                 GSS_C_MUTUAL_FLAG | GSS_C_SEQUENCE_FLAG | GSS_C_INTEG_FLAG, 0,
                                 GSS_C_NO_CHANNEL_BINDINGS, &input, nullptr, &output, nullptr, nullptr);
  }
  gss_release_name(&ignored, &name);
  std::string next = take_gss_buffer(output);
  if (is_first ? major != GSS_S_CONTINUE_NEEDED : major != GSS_S_COMPLETE) {
    return gss_failure((is_first ? "cannot use the Kerberos ticket for " : "it has not proved that it is ") + service,
                       major, minor);
  }
  stage_ = is_first ? Stage::context : Stage::offer;
  return next;
}

Result<std::string> GssapiExchange::accept(std::string token) {
  const Result<KerberosCredentials> credentials = acceptor_credentials(keys_);
  if (!credentials) {
    return std::unexpected(credentials.error());
  }
  OM_uint32 minor = 0;
  OM_uint32 ignored = 0;
  gss_buffer_desc input = gss_buffer_of(token);
  gss_buffer_desc output{};
  gss_buffer_desc text{};
  gss_name_t name = GSS_C_NO_NAME;
  OM_uint32 major =
      gss_accept_sec_context(&minor, &context_, static_cast<gss_cred_id_t>(credentials->get()), &input,
                             GSS_C_NO_CHANNEL_BINDINGS, &name, nullptr, &output, nullptr, nullptr, nullptr);
  if (major == GSS_S_COMPLETE) {
    major = gss_display_name(&minor, name, &text, nullptr);
  }
  gss_release_name(&ignored, &name);
  client_name_ = take_gss_buffer(text);
  std::string next = take_gss_buffer(output);
  if (major != GSS_S_COMPLETE) {
    // Of a replay cache that cannot be written, the library reports only the system call's error.
    const Result<void> cache = check_replay_cache();
    return gss_failure(cache ? "its Kerberos ticket was refused" : cache.error().message, major, minor);
  }
  stage_ = Stage::offer;
  return next;
}

Result<std::string> GssapiExchange::write_layers() {
  OM_uint32 minor = 0;
  std::string layers(no_security_layer);
  gss_buffer_desc input = gss_buffer_of(layers);
  gss_buffer_desc output{};
  if (const OM_uint32 major = gss_wrap(&minor, context_, 0, GSS_C_QOP_DEFAULT, &input, nullptr, &output); major != 0) {
    return gss_failure("cannot sign a Kerberos message", major, minor);
  }
  return take_gss_buffer(output);
}

Result<void> GssapiExchange::read_layers(std::string token) {
  OM_uint32 minor = 0;
  gss_buffer_desc input = gss_buffer_of(token);
  gss_buffer_desc output{};
  const OM_uint32 major = gss_unwrap(&minor, context_, &input, &output, nullptr, nullptr);
  const std::string layers = take_gss_buffer(output);
  if (major != GSS_S_COMPLETE) {
    return gss_failure("its Kerberos message cannot be verified", major, minor);
  }
  if (layers.size() < no_security_layer.size() || (static_cast<unsigned char>(layers.front()) & 1U) == 0) {
    return failure(ErrorCode::invalid, "it asks for a SASL security layer, which is not supported");
  }
  return {};
}

}  // namespace quorate::auth

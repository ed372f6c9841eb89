#include "auth/kerberos.hpp"

#include <gssapi/gssapi.h>
#include <gssapi/gssapi_ext.h>
#include <gssapi/gssapi_krb5.h>
#include <krb5.h>
#include <vector>

#include "auth/jaas.hpp"

namespace quorate::auth {
namespace {

std::string take_gss_buffer(gss_buffer_desc& buffer) {
  std::string text = buffer.value == nullptr ? "" : std::string(static_cast<const char*>(buffer.value), buffer.length);
  OM_uint32 ignored = 0;
  gss_release_buffer(&ignored, &buffer);
  return text;
}

std::unexpected<Error> gss_failure(const std::string& what, OM_uint32 major, OM_uint32 minor) {
  OM_uint32 ignored = 0;
  OM_uint32 more = 0;
  gss_buffer_desc buffer{};
  gss_display_status(&ignored, minor != 0 ? minor : major, minor != 0 ? GSS_C_MECH_CODE : GSS_C_GSS_CODE, GSS_C_NO_OID,
                     &more, &buffer);
  const std::string reason = take_gss_buffer(buffer);
  return failure(says_kdc_is_unreachable(reason) ? ErrorCode::io : ErrorCode::invalid, what + ": " + reason);
}

Result<KerberosCredentials> acquire_credentials(std::string principal, gss_cred_usage_t usage,
                                                std::vector<gss_key_value_element_desc> places) {
  const std::string what = "no Kerberos credentials" + (principal.empty() ? "" : " for " + principal);
  OM_uint32 minor = 0;
  OM_uint32 ignored = 0;
  gss_name_t name = GSS_C_NO_NAME;
  if (!principal.empty()) {
    gss_buffer_desc text{.length = principal.size(), .value = principal.data()};
    if (const OM_uint32 major = gss_import_name(&minor, &text, GSS_KRB5_NT_PRINCIPAL_NAME, &name); major != 0) {
      return gss_failure(what, major, minor);
    }
  }
  const gss_key_value_set_desc store{.count = static_cast<OM_uint32>(places.size()), .elements = places.data()};
  gss_OID_set_desc mechanisms{.count = 1, .elements = gss_mech_krb5};
  gss_cred_id_t credentials = GSS_C_NO_CREDENTIAL;
  const OM_uint32 major = gss_acquire_cred_from(&minor, name, GSS_C_INDEFINITE, &mechanisms, usage,
                                                places.empty() ? nullptr : &store, &credentials, nullptr, nullptr);
  gss_release_name(&ignored, &name);
  if (major != GSS_S_COMPLETE) {
    return gss_failure(what, major, minor);
  }
  return KerberosCredentials(credentials, [](gss_cred_id_t owned) {
    OM_uint32 status = 0;
    gss_release_cred(&status, &owned);
  });
}

}  // namespace

KerberosLogin kerberos_login_of(const JaasModule& login) {
  const std::string_view principal = login.option("principal");
  const bool uses_keytab = login.is_true("useKeyTab") || !login.options.contains("useKeyTab");
  return {.principal = std::string(principal == "*" ? "" : principal),
          .keytab = uses_keytab ? path_of_url(login.option("keyTab")) : "",
          .ticket_cache = path_of_url(login.option("ticketCache"))};
}

Result<KerberosCredentials> acceptor_credentials(const KerberosLogin& login) {
  std::vector<gss_key_value_element_desc> places;
  if (!login.keytab.empty()) {
    places.push_back({.key = "keytab", .value = login.keytab.c_str()});
  }
  return acquire_credentials(login.principal, GSS_C_ACCEPT, std::move(places));
}

Result<KerberosCredentials> initiator_credentials(const KerberosLogin& login) {
  // Tickets from a keytab stay in the process, where later connections find them, and leave the user's cache alone.
  const std::string cache =
      login.keytab.empty() ? login.ticket_cache : "MEMORY:quorate " + login.principal + " " + login.keytab;
  std::vector<gss_key_value_element_desc> places;
  if (!login.keytab.empty()) {
    places.push_back({.key = "client_keytab", .value = login.keytab.c_str()});
  }
  if (!cache.empty()) {
    places.push_back({.key = "ccache", .value = cache.c_str()});
  }
  return acquire_credentials(login.principal, GSS_C_INITIATE, std::move(places));
}

std::string default_realm() {
  krb5_context context = nullptr;
  if (krb5_init_context(&context) != 0) {
    return {};
  }
  char* realm = nullptr;
  std::string name = krb5_get_default_realm(context, &realm) == 0 ? realm : "";
  krb5_free_default_realm(context, realm);
  krb5_free_context(context);
  return name;
}

// Cyrus SASL passes on the text of a Kerberos error and not its code.
bool says_kdc_is_unreachable(const std::string& message) {
  return message.contains("Cannot contact any KDC") || message.contains("Cannot resolve network address for KDC");
}

}  // namespace quorate::auth

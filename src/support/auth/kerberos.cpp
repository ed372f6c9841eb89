#include "support/auth/kerberos.hpp"

#include <cerrno>
#include <cstdlib>
#include <fcntl.h>
#include <gssapi/gssapi.h>
#include <gssapi/gssapi_ext.h>
#include <gssapi/gssapi_krb5.h>
#include <krb5.h>
#include <profile.h>
#include <sys/stat.h>
#include <system_error>
#include <unistd.h>
#include <vector>

#include "support/auth/gss_calls.hpp"
#include "support/auth/jaas.hpp"

namespace quorate::auth {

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

namespace {

// Returns the replay cache's name as "TYPE:RESIDUAL", using the same lookup order as the Kerberos library.
std::string replay_cache_name() {
  if (const char* name = std::getenv("KRB5RCACHENAME")) {
    return name;
  }
  if (const char* type = std::getenv("KRB5RCACHETYPE")) {
    return std::string(type) + ":";
  }
  std::string name = "dfl:";
  krb5_context context = nullptr;
  if (krb5_init_context(&context) != 0) {
    return name;
  }
  if (profile_t profile = nullptr; krb5_get_profile(context, &profile) == 0) {
    char* value = nullptr;
    if (profile_get_string(profile, "libdefaults", "default_rcache_name", nullptr, nullptr, &value) == 0 &&
        value != nullptr) {
      name = value;
      profile_release_string(value);
    }
    profile_release(profile);
  }
  krb5_free_context(context);
  return name;
}

std::string default_replay_cache_path() {
  const char* directory = std::getenv("KRB5RCACHEDIR");
  directory = directory != nullptr ? directory : std::getenv("TMPDIR");
  return std::string(directory != nullptr ? directory : "/var/tmp") + "/krb5_" + std::to_string(::geteuid()) +
         ".rcache2";
}

// Returns an empty string if the file can be written or created. The Kerberos library requires the default file to be
// owned by this user (`must_be_own`).
std::string why_cache_is_unwritable(const std::string& path, bool must_be_own) {
  struct stat status{};
  const bool exists = ::lstat(path.c_str(), &status) == 0;
  if (!exists && errno != ENOENT) {
    return std::generic_category().message(errno);
  }
  if (exists && must_be_own && (!S_ISREG(status.st_mode) || status.st_uid != ::geteuid())) {
    return "it is not a regular file of this user";
  }
  const std::string directory = path.substr(0, path.rfind('/') + 1) + ".";
  const bool is_writable = ::faccessat(AT_FDCWD, (exists ? path : directory).c_str(), W_OK, AT_EACCESS) == 0;
  return is_writable ? std::string() : std::generic_category().message(errno);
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
  // Tickets from a keytab go into an in-memory cache, so that later connections reuse them and the user's cache is
  // untouched.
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

Result<void> check_replay_cache() {
  constexpr std::string_view file_type = "file2:";
  const std::string name = replay_cache_name();
  const bool is_default = name.starts_with("dfl:");
  if (!is_default && (!name.starts_with(file_type) || name.contains("%{"))) {
    return {};  // There is no file, or only the library can tell its path.
  }
  const std::string path = is_default ? default_replay_cache_path() : name.substr(file_type.size());
  const std::string reason = why_cache_is_unwritable(path, is_default);
  if (reason.empty()) {
    return {};
  }
  return failure(ErrorCode::io,
                 "the Kerberos replay cache " + path + " cannot be written (" + reason + "); set " +
                     (is_default ? "the environment variable KRB5RCACHEDIR to a writable directory"
                                 : "the environment variable KRB5RCACHENAME to file2: and a writable path"));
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

// This matches the text, because Cyrus SASL does not pass on Kerberos error codes.
bool says_kdc_is_unreachable(const std::string& message) {
  return message.contains("Cannot contact any KDC") || message.contains("Cannot resolve network address for KDC");
}

}  // namespace quorate::auth

#pragma once

// The calls of GSS-API that the Kerberos files of this module share. They are defined in kerberos.cpp.

#include <gssapi/gssapi.h>
#include <gssapi/gssapi_ext.h>
#include <string>
#include <vector>

#include "support/auth/kerberos.hpp"
#include "support/base/result.hpp"

namespace quorate::auth {

// Returns the content of a buffer that the library has filled, and frees the buffer.
std::string take_gss_buffer(gss_buffer_desc& buffer);

// Appends the library's reason to `what`. The code is io if no KDC answered, and otherwise invalid.
std::unexpected<Error> gss_failure(const std::string& what, OM_uint32 major, OM_uint32 minor);

// `places` names the keytab or the ticket cache. If it is empty, the library's defaults apply.
Result<KerberosCredentials> acquire_credentials(std::string principal, gss_cred_usage_t usage,
                                                std::vector<gss_key_value_element_desc> places);

}  // namespace quorate::auth

#pragma once

#include <string>

struct X509_name_st;

namespace quorate::net::tls {

// A distinguished name as Java's X500Principal.getName() writes it, which is what ZooKeeper stores in x509 ACLs.
// OpenSSL's own RFC 2253 output differs: it has names for more attributes, and escapes other characters.
std::string java_name_of(const X509_name_st* name);

}  // namespace quorate::net::tls

#include "support/net/tls/path_validation.hpp"

#include <algorithm>
#include <array>
#include <openssl/x509_vfy.h>

namespace quorate::net::tls {

namespace {

Refusal refusal_of(int code, const X509* certificate, const std::string& problem = "") {
  return refusal_for(code, quoted_subject_of(certificate) + (problem.empty() ? "" : " ") + problem);
}

bool has_flag(X509* certificate, std::uint32_t flag) {
  return (::X509_get_extension_flags(certificate) & flag) != 0;
}

bool is_self_issued(const X509* certificate) {
  return ::X509_NAME_cmp(::X509_get_subject_name(certificate), ::X509_get_issuer_name(certificate)) == 0;
}

bool may_sign_certificates(X509* certificate) {
  return has_flag(certificate, EXFLAG_CA) && (::X509_get_key_usage(certificate) & KU_KEY_CERT_SIGN) != 0;
}

bool has_policy_qualifiers(const X509* certificate) {
  const auto policies =
      extension_of<CERTIFICATEPOLICIES, ::CERTIFICATEPOLICIES_free>(certificate, NID_certificate_policies);
  for (int at = 0; at < sk_POLICYINFO_num(policies.get()); ++at) {
    if (sk_POLICYQUALINFO_num(sk_POLICYINFO_value(policies.get(), at)->qualifiers) > 0) {
      return true;
    }
  }
  return false;
}

bool has_unhandled_critical_extension(const X509* certificate) {
  constexpr std::array handled{NID_basic_constraints,    NID_key_usage,          NID_ext_key_usage,
                               NID_subject_alt_name,     NID_name_constraints,   NID_policy_mappings,
                               NID_certificate_policies, NID_policy_constraints, NID_inhibit_any_policy};
  for (int at = 0; at < ::X509_get_ext_count(certificate); ++at) {
    X509_EXTENSION* extension = ::X509_get_ext(certificate, at);
    const int id = ::OBJ_obj2nid(::X509_EXTENSION_get_object(extension));
    if (::X509_EXTENSION_get_critical(extension) == 1 &&
        (std::ranges::find(handled, id) == handled.end() ||
         (id == NID_certificate_policies && has_policy_qualifiers(certificate)))) {
      return true;
    }
  }
  return false;
}

bool lacks_a_name(const X509* certificate) {
  const int names = ::X509_get_ext_by_NID(certificate, NID_subject_alt_name, -1);
  return ::X509_NAME_entry_count(::X509_get_subject_name(certificate)) == 0 &&
         (names < 0 || ::X509_EXTENSION_get_critical(::X509_get_ext(certificate, names)) != 1);
}

bool looks_like_dns_name(std::string_view name) {
  const auto is_allowed = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' || c == '.';
  };
  return !name.empty() && std::ranges::all_of(name, is_allowed) && !name.starts_with('.') && !name.starts_with('-') &&
         !name.ends_with('.') && !name.contains("..") && !name.contains(".-");
}

// Applies the name constraints to a common name that looks like a host, unless the certificate has an alternative name
// of the same type.
int check_common_name(const X509* certificate, NAME_CONSTRAINTS* constraints) {
  const std::string name = common_name_of(certificate);
  const bool is_address = Owned<ASN1_OCTET_STRING, ::ASN1_OCTET_STRING_free>(::a2i_IPADDRESS(name.c_str())) != nullptr;
  if (!is_address && !looks_like_dns_name(name)) {
    return X509_V_OK;
  }
  const int type = is_address ? GEN_IPADD : GEN_DNS;
  const auto names = extension_of<GENERAL_NAMES, ::GENERAL_NAMES_free>(certificate, NID_subject_alt_name);
  for (int at = 0; at < sk_GENERAL_NAME_num(names.get()); ++at) {
    if (sk_GENERAL_NAME_value(names.get(), at)->type == type) {
      return X509_V_OK;
    }
  }
  // OpenSSL can only check a whole certificate, so check a copy that has the common name as its alternative name.
  const CertificatePtr copy(::X509_dup(certificate));
  const Owned<GENERAL_NAMES, ::GENERAL_NAMES_free> stand_in(::GENERAL_NAMES_new());
  GENERAL_NAME* host = ::a2i_GENERAL_NAME(nullptr, nullptr, nullptr, type, name.c_str(), 0);
  if (!copy || host == nullptr || sk_GENERAL_NAME_push(stand_in.get(), host) <= 0 ||
      ::X509_add1_ext_i2d(copy.get(), NID_subject_alt_name, stand_in.get(), 0, X509V3_ADD_REPLACE) != 1 ||
      has_flag(copy.get(), EXFLAG_INVALID)) {
    return X509_V_ERR_UNSPECIFIED;
  }
  return ::NAME_CONSTRAINTS_check(copy.get(), constraints);
}

// Checks the constraints that the intermediate authority path[at] puts on the certificates below it.
std::optional<Refusal> check_authority(const std::vector<X509*>& path, std::size_t at) {
  X509* authority = path[at];
  const auto constraints = extension_of<NAME_CONSTRAINTS, ::NAME_CONSTRAINTS_free>(authority, NID_name_constraints);
  long authorities_below = 0;
  for (std::size_t below = 0; below < at; ++below) {
    if (below > 0 && is_self_issued(path[below])) {
      continue;
    }
    authorities_below += below > 0 ? 1 : 0;
    int code = constraints ? ::NAME_CONSTRAINTS_check(path[below], constraints.get()) : X509_V_OK;
    code = constraints && code == X509_V_OK ? check_common_name(path[below], constraints.get()) : code;
    if (code != X509_V_OK) {
      return refusal_of(code, path[below], "is outside the name constraints of " + quoted_subject_of(authority));
    }
  }
  if (const long limit = ::X509_get_pathlen(authority); limit >= 0 && authorities_below > limit) {
    return refusal_of(X509_V_ERR_PATH_LENGTH_EXCEEDED, authority);
  }
  return std::nullopt;
}

// Any policy is acceptable, so policies matter only if an authority requires an explicit one.
bool satisfies_policies(std::vector<X509*> path, X509* anchor) {
  if (std::ranges::none_of(path,
                           [](X509* each) { return ::X509_get_ext_by_NID(each, NID_policy_constraints, -1) >= 0; })) {
    return true;
  }
  path.push_back(anchor);
  STACK_OF(ASN1_OBJECT)* acceptable = sk_ASN1_OBJECT_new_null();
  (void)sk_ASN1_OBJECT_push(acceptable, ::OBJ_nid2obj(NID_any_policy));
  X509_POLICY_TREE* tree = nullptr;
  int is_explicit = 0;
  const int outcome = ::X509_policy_check(&tree, &is_explicit, stack_of(path).get(), acceptable, 0);
  ::X509_policy_tree_free(tree);
  sk_ASN1_OBJECT_free(acceptable);
  return outcome == X509_PCY_TREE_VALID;
}

std::optional<Refusal> check_revocation(X509* certificate, X509* issuer, bool is_anchor, const PathRules& rules) {
  if (!is_anchor && (::X509_get_key_usage(issuer) & KU_CRL_SIGN) == 0) {
    return refusal_of(X509_V_ERR_KEYUSAGE_NO_CRL_SIGN, issuer, "needs the key usage cRLSign");
  }
  const int status = revocation_status(rules.revocation_lists, certificate, issuer);
  if (status == X509_V_OK) {
    return std::nullopt;
  }
  return status == X509_V_ERR_CERT_REVOKED ? refusal_of(status, certificate)
                                           : refusal_for(status, "add a current revocation list of " +
                                                                     quoted_subject_of(issuer) + " to the trust store");
}

std::optional<Refusal> check_issued(X509* certificate, const PathRules& rules) {
  if (has_flag(certificate, EXFLAG_INVALID) || lacks_a_name(certificate)) {
    return refusal_of(X509_V_ERR_INVALID_EXTENSION, certificate);
  }
  if (const int dates = check_dates(certificate); dates != X509_V_OK) {
    return refusal_of(dates, certificate);
  }
  if (const auto weakness = weakness_of_signature(certificate, rules.allows_weak_algorithms)) {
    return refusal_of(X509_V_ERR_CA_MD_TOO_WEAK, certificate,
                      describe_weakness(*weakness, rules.weak_algorithms_setting));
  }
  if (const auto weakness = weakness_of_key(certificate, rules.allows_weak_algorithms)) {
    return refusal_of(X509_V_ERR_EE_KEY_TOO_SMALL, certificate,
                      describe_weakness(*weakness, rules.weak_algorithms_setting));
  }
  if (has_unhandled_critical_extension(certificate)) {
    return refusal_of(X509_V_ERR_UNHANDLED_CRITICAL_EXTENSION, certificate);
  }
  return std::nullopt;
}

}  // namespace

Refusal refusal_for(int code, const std::string& detail) {
  return {.code = code, .reason = ::X509_verify_cert_error_string(code) + (detail.empty() ? "" : " (" + detail + ")")};
}

std::optional<Refusal> check_trusted(X509* certificate, const PathRules& rules) {
  const auto refuse = [certificate](int code, const std::string& problem) {
    return Refusal{.code = code, .reason = "the trusted certificate " + quoted_subject_of(certificate) + " " + problem};
  };
  if (const int dates = check_dates(certificate); dates != X509_V_OK) {
    return refuse(dates, dates == X509_V_ERR_CERT_HAS_EXPIRED ? "has expired; put a renewed one into the trust store"
                                                              : "is not yet valid");
  }
  if (const auto weakness = weakness_of_key(certificate, rules.allows_weak_algorithms)) {
    return refuse(X509_V_ERR_CA_KEY_TOO_SMALL, describe_weakness(*weakness, rules.weak_algorithms_setting));
  }
  return std::nullopt;
}

std::optional<Refusal> validate_path(const std::vector<X509*>& path, X509* anchor, Purpose purpose,
                                     const PathRules& rules) {
  const auto issuer_of = [&](std::size_t at) { return at + 1 < path.size() ? path[at + 1] : anchor; };
  for (std::size_t at = path.size(); at-- > 0;) {
    // Check that the issuer may sign before using its key. Otherwise any client could supply a key that is slow to
    // verify.
    const bool may_sign = at + 1 == path.size() || may_sign_certificates(issuer_of(at));
    if (!may_sign) {
      return refusal_of(X509_V_ERR_INVALID_CA, issuer_of(at), "may not sign certificates");
    }
    if (::X509_verify(path[at], ::X509_get0_pubkey(issuer_of(at))) != 1) {
      return refusal_for(X509_V_ERR_CERT_SIGNATURE_FAILURE,
                         "it is not signed by the key of " + quoted_subject_of(issuer_of(at)));
    }
  }
  // The anchor supplies only a name and a key. Its own signature, constraints and purposes are not checked.
  if (!has_flag(anchor, EXFLAG_V1) && !may_sign_certificates(anchor)) {
    return refusal_of(X509_V_ERR_INVALID_CA, anchor, "is trusted, but may not sign certificates");
  }
  std::optional<Refusal> refusal = check_trusted(anchor, rules);
  for (std::size_t at = path.size(); !refusal && at-- > 0;) {
    refusal = check_issued(path[at], rules);
    if (!refusal && rules.checks_revocation) {
      refusal = check_revocation(path[at], issuer_of(at), at + 1 == path.size(), rules);
    }
  }
  for (std::size_t at = 1; !refusal && at < path.size(); ++at) {
    refusal = check_authority(path, at);
  }
  if (!refusal && !satisfies_policies(path, anchor)) {
    refusal = refusal_of(X509_V_ERR_NO_EXPLICIT_POLICY, path.front());
  }
  if (!refusal && !permits(path.front(), purpose)) {
    refusal = refusal_of(X509_V_ERR_INVALID_PURPOSE, path.front(),
                         purpose == Purpose::client ? "has key usages that exclude TLS clients"
                                                    : "has key usages that exclude TLS servers");
  }
  return refusal;
}

}  // namespace quorate::net::tls

#include "support/auth/pkcs12.hpp"

#include <openssl/err.h>
#include <openssl/kdf.h>
#include <openssl/provider.h>
#include <utility>

namespace quorate::auth {

namespace {

using SafeBags = STACK_OF(PKCS12_SAFEBAG);

Pkcs12Entries::Label label_of(PKCS12_SAFEBAG* bag) {
  Pkcs12Entries::Label label;
  const ASN1_TYPE* id = ::PKCS12_SAFEBAG_get0_attr(bag, NID_localKeyID);
  if (id != nullptr && id->type == V_ASN1_OCTET_STRING && id->value.octet_string->length > 0) {
    label.key_id.assign(reinterpret_cast<const char*>(id->value.octet_string->data),
                        static_cast<std::size_t>(id->value.octet_string->length));
  }
  char* alias = ::PKCS12_get_friendlyname(bag);
  label.alias = alias != nullptr ? alias : "";
  OPENSSL_free(alias);
  return label;
}

bool is_marked_as_trusted(const PKCS12_SAFEBAG* bag) {
  ASN1_OBJECT* mark = ::OBJ_txt2obj("2.16.840.1.113894.746875.1.1", 1);  // Oracle's trustedKeyUsage.
  const bool is_marked = ::X509at_get_attr_by_OBJ(::PKCS12_SAFEBAG_get0_attrs(bag), mark, -1) >= 0;
  ::ASN1_OBJECT_free(mark);
  return is_marked;
}

bool has_pkcs12_key_derivation() {
  EVP_KDF* const derivation = ::EVP_KDF_fetch(nullptr, "PKCS12KDF", nullptr);
  const bool is_there = derivation != nullptr;
  ::EVP_KDF_free(derivation);
  return is_there;
}

// Collects the entries of one file.
class Pkcs12Reader {
 public:
  Pkcs12Reader(const std::string& password, std::size_t keys_max) : password_(password), keys_max_(keys_max) {}

  bool read(PKCS12* store) {
    const auto verifies = [store](const char* password) { return ::PKCS12_verify_mac(store, password, -1) == 1; };
    if (::PKCS12_mac_present(store) == 1 && !with_password(verifies)) {
      return false;
    }
    STACK_OF(PKCS7)* safes = ::PKCS12_unpack_authsafes(store);
    bool is_good = safes != nullptr;
    for (int at = 0; is_good && at < sk_PKCS7_num(safes); ++at) {
      is_good = read_safe(sk_PKCS7_value(safes, at));
    }
    sk_PKCS7_pop_free(safes, ::PKCS7_free);
    return is_good;
  }

  Pkcs12Entries take() { return std::move(entries_); }

 private:
  // An empty password is tried in both encodings that tools use: no bytes, and only a NUL terminator.
  template <class Attempt>
  bool with_password(Attempt attempt) const {
    const auto attempt_both = [&] { return attempt(password_.c_str()) || (password_.empty() && attempt(nullptr)); };
    return attempt_both() || (load_legacy_algorithms() && attempt_both());
  }

  bool read_safe(PKCS7* safe) {
    SafeBags* bags = nullptr;
    if (PKCS7_type_is_data(safe)) {
      bags = ::PKCS12_unpack_p7data(safe);
    } else if (PKCS7_type_is_encrypted(safe)) {
      (void)with_password([&](const char* password) {
        bags = ::PKCS12_unpack_p7encdata(safe, password, password != nullptr ? -1 : 0);
        return bags != nullptr;
      });
    }
    bool is_good = bags != nullptr;
    for (int at = 0; is_good && at < sk_PKCS12_SAFEBAG_num(bags); ++at) {
      is_good = read_bag(sk_PKCS12_SAFEBAG_value(bags, at));
    }
    sk_PKCS12_SAFEBAG_pop_free(bags, ::PKCS12_SAFEBAG_free);
    return is_good;
  }

  // Secret keys and bags of other kinds are skipped.
  bool read_bag(PKCS12_SAFEBAG* bag) {
    const int kind = ::PKCS12_SAFEBAG_get_nid(bag);
    if (kind == NID_keyBag || kind == NID_pkcs8ShroudedKeyBag) {
      OpenSslPtr<EVP_PKEY> key = entries_.keys.size() < keys_max_ ? key_of(bag) : nullptr;
      entries_.keys.push_back({.label = label_of(bag), .key = std::move(key)});
    } else if (kind == NID_certBag && ::PKCS12_SAFEBAG_get_bag_nid(bag) == NID_x509Certificate) {
      entries_.certificates.push_back({.label = label_of(bag),
                                       .certificate = OpenSslPtr<X509>(::PKCS12_SAFEBAG_get1_cert(bag)),
                                       .is_trusted = is_marked_as_trusted(bag)});
      return entries_.certificates.back().certificate != nullptr;
    }
    return true;
  }

  OpenSslPtr<EVP_PKEY> key_of(const PKCS12_SAFEBAG* bag) const {
    if (const PKCS8_PRIV_KEY_INFO* plain = ::PKCS12_SAFEBAG_get0_p8inf(bag); plain != nullptr) {
      return OpenSslPtr<EVP_PKEY>(::EVP_PKCS82PKEY(plain));
    }
    OpenSslPtr<EVP_PKEY> key;
    (void)with_password([&](const char* password) {
      PKCS8_PRIV_KEY_INFO* info = ::PKCS12_decrypt_skey(bag, password, password != nullptr ? -1 : 0);
      key.reset(info != nullptr ? ::EVP_PKCS82PKEY(info) : nullptr);
      ::PKCS8_PRIV_KEY_INFO_free(info);
      return key != nullptr;
    });
    return key;
  }

  const std::string& password_;
  std::size_t keys_max_;
  Pkcs12Entries entries_;
};

}  // namespace

bool load_legacy_algorithms() {
  static const OSSL_PROVIDER* const provider = ::OSSL_PROVIDER_try_load(nullptr, "legacy", 1);
  return provider != nullptr;
}

X509* Pkcs12Entries::certificate_of(const Key& key) const {
  X509* best = nullptr;
  int best_points = 0;
  for (const Certificate& each : certificates) {
    const int points = (!key.label.key_id.empty() && each.label.key_id == key.label.key_id ? 2 : 0) +
                       (!key.label.alias.empty() && each.label.alias == key.label.alias ? 1 : 0);
    if (points > best_points) {
      best = each.certificate.get();
      best_points = points;
    }
  }
  // In a file without labels, the first certificate belongs to the only key.
  const bool is_unlabelled = best == nullptr && keys.size() == 1 && key.label.key_id.empty() && !certificates.empty();
  return is_unlabelled ? certificates.front().certificate.get() : best;
}

Result<Pkcs12Entries> parse_pkcs12(std::string_view bytes, const std::string& password, std::size_t keys_max) {
  const auto* next = reinterpret_cast<const unsigned char*>(bytes.data());
  const OpenSslPtr<PKCS12> store(::d2i_PKCS12(nullptr, &next, static_cast<long>(bytes.size())));
  Pkcs12Reader reader(password, keys_max);
  const bool is_read = store && reader.read(store.get());
  const bool is_checkable = is_read || has_pkcs12_key_derivation();
  ::ERR_clear_error();
  if (store && !is_checkable) {
    return failure(ErrorCode::unsupported,
                   "is protected by PKCS12's key derivation, which OpenSSL lacks in FIPS mode: convert it to PEM on "
                   "another machine, with openssl pkcs12 -in FILE -noenc");
  }
  if (!is_read) {
    return store ? failure(ErrorCode::refused, "cannot be opened")
                 : failure(ErrorCode::invalid, "is not a PKCS12 file");
  }
  return reader.take();
}

}  // namespace quorate::auth

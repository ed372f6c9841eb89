#include "support/auth/service_ticket.hpp"

#include <cstdint>
#include <krb5.h>
#include <utility>

#include "support/base/generic/immovable.hpp"

namespace quorate::auth {
namespace {

// Makes the two requests for a ticket, and owns all that the library allocates for them, including the ticket's cache.
class TicketRequest : private Immovable {
 public:
  ~TicketRequest() {
    if (context_ == nullptr) {
      return;
    }
    for (krb5_ccache cache : {granting_cache_, ticket_cache_}) {
      if (cache != nullptr) {
        krb5_cc_destroy(context_, cache);
      }
    }
    if (keytab_ != nullptr) {
      krb5_kt_close(context_, keytab_);
    }
    krb5_free_creds(context_, ticket_);
    krb5_free_cred_contents(context_, &granting_);
    krb5_free_cred_contents(context_, &wanted_);
    krb5_free_context(context_);
  }

  bool log_in(const KerberosLogin& login) {
    return ok(krb5_init_context(&context_)) &&
           ok(krb5_parse_name(context_, login.principal.c_str(), &wanted_.client)) &&
           ok(krb5_kt_resolve(context_, login.keytab.c_str(), &keytab_)) &&
           ok(krb5_get_init_creds_keytab(context_, &granting_, wanted_.client, keytab_, 0, nullptr, nullptr)) &&
           store(granting_, granting_cache_);
  }

  bool ask_for(const std::string& service) {
    std::swap(wanted_.client, granting_.client);  // The KDC may have answered with another spelling of the name.
    if (!ok(krb5_parse_name(context_, service.c_str(), &wanted_.server)) ||
        !ok(krb5_get_credentials(context_, 0, granting_cache_, &wanted_, &ticket_)) ||
        !store(*ticket_, ticket_cache_)) {
      return false;
    }
    cache_name_ = std::string("MEMORY:") + krb5_cc_get_name(context_, ticket_cache_);
    return true;
  }

  [[nodiscard]] const std::string& cache_name() const { return cache_name_; }

  [[nodiscard]] std::chrono::seconds lifetime() const {
    krb5_timestamp now = 0;
    krb5_timeofday(context_, &now);
    // The library's timestamps are to be read as unsigned, which makes them last beyond 2038.
    return std::chrono::seconds(static_cast<std::int32_t>(static_cast<std::uint32_t>(ticket_->times.endtime) -
                                                          static_cast<std::uint32_t>(now)));
  }

  [[nodiscard]] std::unexpected<Error> error(const std::string& what) const {
    const char* const text = krb5_get_error_message(context_, status_);
    const std::string message = what + ": " + text;
    krb5_free_error_message(context_, text);
    if (status_ == KRB5KDC_ERR_S_PRINCIPAL_UNKNOWN) {
      return failure(ErrorCode::not_found, message + "; check quorum.auth.kerberos.servicePrincipal");
    }
    return failure(says_kdc_is_unreachable(message) ? ErrorCode::io : ErrorCode::invalid, message);
  }

 private:
  bool ok(krb5_error_code status) {
    status_ = status;
    return status == 0;
  }

  bool store(krb5_creds& ticket, krb5_ccache& cache) {
    return ok(krb5_cc_new_unique(context_, "MEMORY", nullptr, &cache)) &&
           ok(krb5_cc_initialize(context_, cache, ticket.client)) && ok(krb5_cc_store_cred(context_, cache, &ticket));
  }

  krb5_error_code status_ = 0;
  krb5_context context_ = nullptr;
  krb5_keytab keytab_ = nullptr;
  krb5_creds wanted_{};
  krb5_creds granting_{};
  krb5_creds* ticket_ = nullptr;
  krb5_ccache granting_cache_ = nullptr;
  krb5_ccache ticket_cache_ = nullptr;
  std::string cache_name_;
};

}  // namespace

Result<ServiceTicket> fetch_service_ticket(const KerberosLogin& login, const std::string& service) {
  const auto request = std::make_shared<TicketRequest>();
  if (!request->log_in(login)) {
    return request->error("cannot log in to Kerberos as " + login.principal + " with the keytab " + login.keytab);
  }
  if (!request->ask_for(service)) {
    return request->error("cannot get a Kerberos ticket for " + service);
  }
  return ServiceTicket{.service = service, .lifetime = request->lifetime(), .cache = {request, &request->cache_name()}};
}

}  // namespace quorate::auth

#include "programs/server/tls/reloading_context.hpp"

#include <chrono>
#include <fmt/format.h>
#include <functional>
#include <pthread.h>
#include <utility>

#include "programs/server/process/logging.hpp"
#include "programs/server/process/pause.hpp"
#include "programs/server/process/signals.hpp"
#include "support/base/generic/collect.hpp"
#include "support/net/clock.hpp"
#include "support/net/time_text.hpp"
#include "support/net/tls/trust_manager.hpp"

namespace quorate::server {

namespace {

struct OpenContexts {
  std::mutex mutex;
  std::vector<const ReloadingContext*> all;
};
OpenContexts& open_contexts() {
  static OpenContexts contexts;
  return contexts;
}

// Contents are compared instead of modification times, because Kubernetes updates a secret by swapping a symbolic link
// in the path.
std::vector<auth::StoreContent> store_contents_of(const TlsConfig& config) {
  return {auth::read_store(config.key_store).value_or(auth::StoreContent{}),
          auth::read_store(config.trust_store).value_or(auth::StoreContent{})};
}

}  // namespace

ReloadingContext::ReloadingContext(std::string name, TlsConfig config)
    : name_(std::move(name)), config_(std::move(config)) {}

Result<std::unique_ptr<ReloadingContext>> ReloadingContext::open(std::string name, TlsConfig config) {
  std::unique_ptr<ReloadingContext> self(new ReloadingContext(std::move(name), std::move(config)));
  // Read the contents and the SIGHUP count before loading, so that a change during the load is not missed.
  std::vector<auth::StoreContent> seen = store_contents_of(self->config_);
  const std::uint64_t hangups = hangup_count();
  Result<net::tls::ContextPtr> context = load_tls_context(self->config_);
  if (!context) {
    return std::unexpected(context.error());
  }
  self->context_ = std::move(*context);
  self->thread_ = std::jthread(std::bind_front(&ReloadingContext::watch, self.get()), std::move(seen), hangups);
  const std::scoped_lock lock(open_contexts().mutex);
  open_contexts().all.push_back(self.get());
  return self;
}

ReloadingContext::~ReloadingContext() {
  const std::scoped_lock lock(open_contexts().mutex);
  std::erase(open_contexts().all, this);
}

net::tls::ContextPtr ReloadingContext::current() const {
  const std::scoped_lock lock(mutex_);
  return context_;
}

CertificateStatus ReloadingContext::status() const {
  const std::scoped_lock lock(mutex_);
  const std::optional<std::int64_t> lists_end = context_->trust().lists_end();
  // A certificate is a login on the admin port only if the client port would accept it, so the lists count there.
  const bool admits_by_certificate = name_ == "outbound quorum" || (config_.client_auth != net::tls::ClientAuth::none &&
                                                                    (name_ == "client" || name_ == "quorum"));
  return {.name = name_,
          .key_store_expiry = context_->key_expiry(),
          .trust_store_expiry = context_->trust_expiry(),
          .revocation_list_expiry = config_.checks_revocation ? lists_end : std::nullopt,
          .ignores_revocation_lists = lists_end && admits_by_certificate && !config_.checks_revocation,
          .reloads = reloads_,
          .failed_reloads = failed_reloads_};
}

void ReloadingContext::watch(const std::stop_token& stop, std::vector<auth::StoreContent> seen, std::uint64_t hangups) {
  (void)::pthread_setname_np(::pthread_self(), "tls-reload");
  while (pause_unless_stopped(stop, std::chrono::seconds(1))) {
    const std::uint64_t hangups_before = std::exchange(hangups, hangup_count());
    bool is_due = hangups != hangups_before;
    if (config_.reloads_on_change) {
      std::vector<auth::StoreContent> present = store_contents_of(config_);
      is_due = is_due || present != seen;
      seen = std::move(present);
    }
    if (is_due) {
      reload();
    }
    clients_.verify(current());
  }
}

void ReloadingContext::reload() {
  const Result<net::tls::ContextPtr> context = load_tls_context(config_);
  if (context) {
    for (const std::string& line : tls_store_warnings(config_, **context)) {
      log_warning(line);
    }
  }
  const std::scoped_lock lock(mutex_);
  if (!context) {
    ++failed_reloads_;
    log_warning(fmt::format("cannot reload the {} certificates, so the previous ones stay in use: {}", name_,
                            context.error().message));
    return;
  }
  context_ = *context;
  ++reloads_;
  log_info(fmt::format("reloaded the {} certificates; {} is valid until {}", name_, config_.key_store.path,
                       net::utc_text(WallTime{context_->key_expiry().value_or(0) * 1000}, "%F %R UTC")));
}

std::vector<CertificateStatus> certificate_statuses() {
  const std::scoped_lock lock(open_contexts().mutex);
  return vector_of(open_contexts().all, [](const ReloadingContext* context) { return context->status(); });
}

void ReloadingContext::report_lockouts(admin::LockoutReport& into) const {
  clients_.report(*current(), raw(net::wall_now()) / 1000, into);
}

admin::LockoutReport certificate_lockouts() {
  const std::scoped_lock lock(open_contexts().mutex);
  admin::LockoutReport report;
  for (const ReloadingContext* context : open_contexts().all) {
    context->report_lockouts(report);
  }
  return report;
}

}  // namespace quorate::server

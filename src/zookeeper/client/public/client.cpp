#include <algorithm>
#include <array>
#include <cerrno>
#include <iterator>
#include <quorate/client.hpp>
#include <sys/eventfd.h>
#include <system_error>

#include "support/net/descriptor.hpp"
#include "zookeeper/client/io/tls_connector.hpp"
#include "zookeeper/client/public/client_calls.hpp"
#include "zookeeper/client/session_core.hpp"

namespace quorate::zk {
namespace {

using client::Session;

// The I/O loop needs three file descriptors and cannot report a failure to get them, so check beforehand.
Result<void> check_descriptors() {
  std::array<net::Descriptor, 4> spare;
  for (net::Descriptor& descriptor : spare) {
    descriptor = net::Descriptor(::eventfd(0, EFD_CLOEXEC));
    if (!descriptor.is_open()) {
      return error(Code::system_error, net::system_error("the client cannot start", errno).message);
    }
  }
  return {};
}

// Waits until `verdict(session)` returns a result. It is called immediately, and then at every state change.
template <class Verdict>
Result<void> wait_for_state(client::Runtime& runtime, Duration timeout, Verdict verdict) {
  std::unique_ptr<client::Scope> scope;
  std::string last_failure;
  const auto start = [&](Session& session, const client::Finish<void>& finish) {
    const auto look = [&session, finish, verdict](const StateChange&) {
      if (std::optional<Result<void>> result = verdict(session)) {
        finish(std::move(*result));
      }
    };
    scope = std::make_unique<client::Scope>(session);
    scope->on_state(look);
    look({});
  };
  Result<void> result = runtime.wait<void>(timeout, start);
  (void)runtime.run([&](Session& session) {
    scope.reset();
    last_failure = session.core().counters().last_failure;
  });
  if (!result && result.error().code == Code::deadline_exceeded) {
    return error(Code::deadline_exceeded, "timed out connecting to " + runtime.options().servers +
                                              (last_failure.empty() ? "" : "; last failure: " + last_failure));
  }
  return result;
}

// Returns `read(session)`, evaluated on the I/O thread. In a forked child, returns `otherwise`.
template <class T, class Read>
T ask_session(client::Runtime& runtime, T otherwise, Read read) {
  (void)runtime.run([&](Session& session) { otherwise = read(session); });
  return otherwise;
}

}  // namespace

Result<Client> Client::start(const Options& options) {
  if (Result<void> valid = client::check_options(options); !valid) {
    return std::unexpected(std::move(valid.error()));
  }
  if (Result<void> enough = check_descriptors(); !enough) {
    return std::unexpected(std::move(enough.error()));
  }
  auto tls = client::TlsConnector::open(options.tls);
  if (!tls) {
    return error(Code::bad_arguments, tls.error().message);
  }
  try {
    return Client(std::make_shared<client::Runtime>(options, std::move(*tls)));
  } catch (const std::system_error& failed) {
    return error(Code::system_error, std::string("the client cannot start its threads: ") + failed.what());
  }
}

Result<Client> Client::connect(const Options& options) {
  Result<Client> started = start(options);
  if (started) {
    if (Result<void> connected = started->wait_connected({.timeout = options.connect_timeout}); !connected) {
      return std::unexpected(std::move(connected.error()));
    }
  }
  return started;
}

Client::Client(std::shared_ptr<client::Runtime> runtime)
    : runtime_(std::move(runtime)), calls_(std::make_unique<client::ClientCalls>(*runtime_)) {}

Client::Client(Client&& other) noexcept = default;

Client& Client::operator=(Client&& other) noexcept {
  if (this != &other) {
    close();
    calls_ = std::move(other.calls_);
    runtime_ = std::move(other.runtime_);
  }
  return *this;
}

Client::~Client() {
  close();
}

void Client::close() {
  if (!runtime_ || runtime_->is_forked()) {
    return;
  }
  runtime_->loop().load.is_closed = true;
  runtime_->post([](Session& session) { session.close(); });
  constexpr Duration beyond_the_sessions_own_limit{60'000};
  (void)wait_for_state(*runtime_, beyond_the_sessions_own_limit, [](Session& session) {
    return session.has_ended() ? std::optional(Result<void>()) : std::nullopt;
  });
  (void)calls_->flush(forever);
}

Result<void> Client::wait_connected(CallOptions call) {
  return wait_for_state(*runtime_, call.timeout, [](Session& session) -> std::optional<Result<void>> {
    if (const std::optional<Error>& ending = session.core().ending()) {
      return Result<void>(std::unexpected(*ending));
    }
    const bool is_usable = session.is_connected() || session.state() == State::read_only;
    return is_usable ? std::optional(Result<void>()) : std::nullopt;
  });
}

Result<void> Client::flush(CallOptions call) {
  return calls_->flush(call.timeout == Duration::zero() ? runtime_->options().call_timeout : call.timeout);
}

void Client::unwatch(const Watcher& watcher) {
  calls_->unwatch(watcher);
}

ListenerId Client::add_listener(std::move_only_function<void(const StateChange&)> listener) {
  return calls_->add_listener(std::move(listener));
}

void Client::remove_listener(ListenerId id) {
  calls_->remove_listener(id);
}

void Client::rebalance() {
  runtime_->post([](Session& session) { session.rebalance(); });
}

State Client::state() const {
  return ask_session(*runtime_, State::closed, [](Session& session) { return session.state(); });
}

std::int64_t Client::session_id() const {
  return ask_session(*runtime_, std::int64_t{0}, [](Session& session) { return session.id(); });
}

std::string Client::session_password() const {
  return ask_session(*runtime_, std::string(), [](Session& session) { return session.password(); });
}

Duration Client::session_timeout() const {
  return ask_session(*runtime_, Duration::zero(), [](Session& session) { return session.timeout(); });
}

Statistics Client::statistics() const {
  Statistics statistics =
      ask_session(*runtime_, Statistics{.state = State::closed}, [](Session& session) { return session.statistics(); });
  statistics.calls_rejected += runtime_->loop().load.calls_rejected;
  statistics.events_dropped = runtime_->loop().load.events_dropped;
  return statistics;
}

Result<Created> Client::create(std::string_view path, std::string_view data, const CreateOptions& how,
                               CallOptions call) {
  return calls_->blocking(calls_->operations().create(path, data, how), call);
}

Result<void> Client::create_async(std::string_view path, std::string_view data, const CreateOptions& how,
                                  Callback<Created> done, CallOptions call) {
  return calls_->async(calls_->operations().create(path, data, how), std::move(done), call);
}

Result<void> Client::remove(std::string_view path, std::int32_t version, CallOptions call) {
  return calls_->blocking(calls_->operations().remove(path, version), call);
}

Result<void> Client::remove_async(std::string_view path, std::int32_t version, Callback<void> done, CallOptions call) {
  return calls_->async(calls_->operations().remove(path, version), std::move(done), call);
}

Result<Stat> Client::set(std::string_view path, std::string_view data, std::int32_t version, CallOptions call) {
  return calls_->blocking(calls_->operations().set(path, data, version), call);
}

Result<void> Client::set_async(std::string_view path, std::string_view data, std::int32_t version, Callback<Stat> done,
                               CallOptions call) {
  return calls_->async(calls_->operations().set(path, data, version), std::move(done), call);
}

Result<Data> Client::get(std::string_view path, const Watcher& watcher, CallOptions call) {
  return calls_->blocking(calls_->watched(calls_->operations().get(path), watcher), call);
}

Result<void> Client::get_async(std::string_view path, Callback<Data> done, const Watcher& watcher, CallOptions call) {
  return calls_->async(calls_->watched(calls_->operations().get(path), watcher), std::move(done), call);
}

Result<std::optional<Stat>> Client::exists(std::string_view path, const Watcher& watcher, CallOptions call) {
  return calls_->blocking(calls_->watched(calls_->operations().exists(path), watcher), call);
}

Result<void> Client::exists_async(std::string_view path, Callback<std::optional<Stat>> done, const Watcher& watcher,
                                  CallOptions call) {
  return calls_->async(calls_->watched(calls_->operations().exists(path), watcher), std::move(done), call);
}

Result<Children> Client::children(std::string_view path, const Watcher& watcher, CallOptions call) {
  return calls_->blocking(calls_->watched(calls_->operations().children(path), watcher), call);
}

Result<void> Client::children_async(std::string_view path, Callback<Children> done, const Watcher& watcher,
                                    CallOptions call) {
  return calls_->async(calls_->watched(calls_->operations().children(path), watcher), std::move(done), call);
}

Result<Children> Client::next_children(ChildListing& listing, const Watcher& watcher, CallOptions call) {
  client::ChildCursor& cursor = *listing.cursor_;
  return cursor.accept(calls_->blocking(calls_->watched(calls_->operations().children_page(cursor), watcher), call));
}

Result<void> Client::next_children_async(ChildListing& listing, Callback<Children> done, const Watcher& watcher,
                                         CallOptions call) {
  auto on_page = [cursor = listing.cursor_, then = std::move(done)](Result<client::ReceivedPage> page) mutable {
    Result<Children> children = cursor->accept(std::move(page));
    if (then) {
      then(std::move(children));
    }
  };
  return calls_->async<client::ReceivedPage>(
      calls_->watched(calls_->operations().children_page(*listing.cursor_), watcher), std::move(on_page), call);
}

Result<Children> Client::all_children(std::string_view path, const Watcher& watcher, CallOptions call) {
  ChildListing listing(path);
  Result<Children> all = next_children(listing, watcher, call);
  while (all && !listing.is_complete()) {
    Result<Children> page = next_children(listing, {}, call);
    if (!page) {
      return page;
    }
    std::ranges::move(page->names, std::back_inserter(all->names));
  }
  return all;
}

Result<NodeAcl> Client::get_acl(std::string_view path, CallOptions call) {
  return calls_->blocking(calls_->operations().get_acl(path), call);
}

Result<void> Client::get_acl_async(std::string_view path, Callback<NodeAcl> done, CallOptions call) {
  return calls_->async(calls_->operations().get_acl(path), std::move(done), call);
}

Result<Stat> Client::set_acl(std::string_view path, const Acl& acl, std::int32_t version, CallOptions call) {
  return calls_->blocking(calls_->operations().set_acl(path, acl, version), call);
}

Result<void> Client::set_acl_async(std::string_view path, const Acl& acl, std::int32_t version, Callback<Stat> done,
                                   CallOptions call) {
  return calls_->async(calls_->operations().set_acl(path, acl, version), std::move(done), call);
}

Result<std::vector<OpResult>> Client::multi(const std::vector<Op>& operations, CallOptions call) {
  return calls_->blocking(calls_->operations().multi(operations), call);
}

Result<void> Client::multi_async(const std::vector<Op>& operations, Callback<std::vector<OpResult>> done,
                                 CallOptions call) {
  return calls_->async(calls_->operations().multi(operations), std::move(done), call);
}

Result<std::vector<Result<ReadResult>>> Client::multi_read(const std::vector<ReadOp>& operations, CallOptions call) {
  return calls_->blocking(calls_->operations().multi_read(operations), call);
}

Result<void> Client::multi_read_async(const std::vector<ReadOp>& operations,
                                      Callback<std::vector<Result<ReadResult>>> done, CallOptions call) {
  return calls_->async(calls_->operations().multi_read(operations), std::move(done), call);
}

Result<void> Client::sync(std::string_view path, CallOptions call) {
  return calls_->blocking(calls_->operations().sync(path), call);
}

Result<void> Client::sync_async(std::string_view path, Callback<void> done, CallOptions call) {
  return calls_->async(calls_->operations().sync(path), std::move(done), call);
}

Result<std::int32_t> Client::count_descendants(std::string_view path, CallOptions call) {
  return calls_->blocking(calls_->operations().count_descendants(path), call);
}

Result<void> Client::count_descendants_async(std::string_view path, Callback<std::int32_t> done, CallOptions call) {
  return calls_->async(calls_->operations().count_descendants(path), std::move(done), call);
}

Result<std::vector<std::string>> Client::ephemerals(std::string_view prefix, CallOptions call) {
  return calls_->blocking(calls_->operations().ephemerals(prefix), call);
}

Result<void> Client::ephemerals_async(std::string_view prefix, Callback<std::vector<std::string>> done,
                                      CallOptions call) {
  return calls_->async(calls_->operations().ephemerals(prefix), std::move(done), call);
}

Result<std::vector<Identity>> Client::who_am_i(CallOptions call) {
  return calls_->blocking(client::Operations::who_am_i(), call);
}

Result<void> Client::who_am_i_async(Callback<std::vector<Identity>> done, CallOptions call) {
  return calls_->async(client::Operations::who_am_i(), std::move(done), call);
}

Result<void> Client::add_auth(const Credential& credential, CallOptions call) {
  return calls_->blocking(client::Operations::add_auth(credential), call);
}

Result<void> Client::add_auth_async(const Credential& credential, Callback<void> done, CallOptions call) {
  return calls_->async(client::Operations::add_auth(credential), std::move(done), call);
}

Result<Data> Client::get_config(const Watcher& watcher, CallOptions call) {
  return calls_->blocking(calls_->watched(client::Operations::get_config(), watcher), call);
}

Result<void> Client::get_config_async(Callback<Data> done, const Watcher& watcher, CallOptions call) {
  return calls_->async(calls_->watched(client::Operations::get_config(), watcher), std::move(done), call);
}

Result<Data> Client::reconfig(const Reconfig& change, CallOptions call) {
  return calls_->blocking(client::Operations::reconfig(change), call);
}

Result<void> Client::reconfig_async(const Reconfig& change, Callback<Data> done, CallOptions call) {
  return calls_->async(client::Operations::reconfig(change), std::move(done), call);
}

Result<void> Client::add_watch(std::string_view path, WatchMode mode, const Watcher& watcher, CallOptions call) {
  return calls_->blocking(calls_->watched(calls_->operations().add_watch(path, mode), watcher), call);
}

Result<void> Client::add_watch_async(std::string_view path, WatchMode mode, const Watcher& watcher, Callback<void> done,
                                     CallOptions call) {
  return calls_->async(calls_->watched(calls_->operations().add_watch(path, mode), watcher), std::move(done), call);
}

Result<bool> Client::check_watches(std::string_view path, WatchType type, CallOptions call) {
  return calls_->blocking(calls_->operations().check_watches(path, type), call);
}

Result<void> Client::check_watches_async(std::string_view path, WatchType type, Callback<bool> done, CallOptions call) {
  return calls_->async(calls_->operations().check_watches(path, type), std::move(done), call);
}

Result<void> Client::remove_watches(std::string_view path, WatchType type, CallOptions call) {
  return calls_->blocking(calls_->operations().remove_watches(path, type), call);
}

Result<void> Client::remove_watches_async(std::string_view path, WatchType type, Callback<void> done,
                                          CallOptions call) {
  return calls_->async(calls_->operations().remove_watches(path, type), std::move(done), call);
}

Result<ChangePage> Client::changes(std::string_view path, const ChangeQuery& query, CallOptions call) {
  return calls_->blocking(calls_->operations().changes(path, query), call);
}

Result<void> Client::changes_async(std::string_view path, const ChangeQuery& query, Callback<ChangePage> done,
                                   CallOptions call) {
  return calls_->async(calls_->operations().changes(path, query), std::move(done), call);
}

Result<void> Client::raise_counter(std::string_view path, std::int64_t counter, CallOptions call) {
  return calls_->blocking(calls_->operations().raise_counter(path, counter), call);
}

Result<void> Client::raise_counter_async(std::string_view path, std::int64_t counter, Callback<void> done,
                                         CallOptions call) {
  return calls_->async(calls_->operations().raise_counter(path, counter), std::move(done), call);
}

}  // namespace quorate::zk

#include "programs/cli/znodes/operation_runner.hpp"

#include <array>
#include <atomic>
#include <csignal>
#include <fmt/format.h>
#include <unistd.h>
#include <utility>

#include "programs/cli/connect/progress.hpp"
#include "programs/cli/connect/terminal.hpp"
#include "replicated_log/host/posix/true_random.hpp"
#include "zookeeper/replica/front/auth/digest.hpp"

namespace quorate::cli::znodes {
namespace {

std::atomic<int> deferred_signal{0};

}  // namespace

// Defers SIGINT, SIGTERM and SIGHUP until this object is destroyed. A repeated signal takes effect at once.
class OperationRunner::DeferredSignals {
 public:
  DeferredSignals() {
    struct sigaction note{};
    note.sa_handler = [](int number) { deferred_signal = number; };
    note.sa_flags = static_cast<int>(SA_RESETHAND | SA_RESTART);
    for (auto& [number, former] : signals_) {
      if (::sigaction(number, nullptr, &former) == 0 && former.sa_handler != SIG_IGN) {
        (void)::sigaction(number, &note, nullptr);
      }
    }
  }
  ~DeferredSignals() {
    for (const auto& [number, former] : signals_) {
      (void)::sigaction(number, &former, nullptr);
    }
    if (deferred_signal != 0) {
      (void)::kill(::getpid(), deferred_signal);  // Not raise(), because this thread may have the signal blocked.
    }
  }
  DeferredSignals(const DeferredSignals&) = delete;
  DeferredSignals& operator=(const DeferredSignals&) = delete;

 private:
  std::array<std::pair<int, struct sigaction>, 3> signals_{{{SIGINT, {}}, {SIGTERM, {}}, {SIGHUP, {}}}};
};

OperationRunner::OperationRunner(zk::Client& client, std::string_view command)
    : client_(client), command_(command), runner_(client, *this) {}

OperationRunner::~OperationRunner() = default;

void OperationRunner::warn(const std::string& message) {
  report(command_, "warning: " + message);
}

void OperationRunner::begin_step(std::string_view step, std::string_view unit, std::size_t total) {
  progress_step(step, unit, total);
}

void OperationRunner::advance() {
  progress_add();
}

void OperationRunner::on_move(const subtree::MoveState& state) {
  if (on_move_) {
    on_move_(state);
  }
  if (state.stage == subtree::MoveState::Stage::copied) {
    signals_.reset();
  }
}

bool OperationRunner::is_interrupted() const {
  return deferred_signal != 0;
}

// The login runs on the callback thread, because it blocks and the I/O thread must not block.
void OperationRunner::before_grants(bool may_log_in, zk::Callback<zk::Acl> done) {
  if (!signals_) {
    signals_ = std::make_unique<DeferredSignals>();
  }
  if (!may_log_in) {
    done(zk::Acl());
    return;
  }
  runner_.runtime().deliverer()([this, done = std::move(done)]() mutable {
    zk::Result<zk::Acl> entries = add_random_login();
    runner_.runtime().post(
        [done = std::move(done), entries = std::move(entries)](client::Session&) mutable { done(std::move(entries)); });
  });
}

// Logs in with a random password, and returns ACL entries that match this login. Only this process knows the password,
// so no other client gains access if such an entry is left on a znode.
zk::Result<zk::Acl> OperationRunner::add_random_login() {
  const std::string secret = fmt::format("quorate-load:{:016x}{:016x}", host::true_random(), host::true_random());
  zk::Options options = runner_.runtime().options();
  options.credentials.push_back({.scheme = "digest", .secret = secret});
  // Try the login in a throwaway session first, because a server without the digest scheme closes any session that uses
  // it.
  if (const zk::Result<zk::Client> other = zk::Client::connect(options); !other) {
    return other.error().code == zk::Code::auth_failed ? zk::Result<zk::Acl>() : std::unexpected(other.error());
  }
  if (const zk::Result<void> added = client_.add_auth(options.credentials.back()); !added) {
    return std::unexpected(added.error());
  }
  // One entry per algorithm, because servers do not report their DigestAuthenticationProvider.digestAlg.
  zk::Acl entries;
  for (const char* algorithm : {"SHA1", "SHA-256", "SHA3-256", "SHA-512", "SHA-384", "SHA3-512", "SHA3-384", "MD5"}) {
    if (replica::is_digest_algorithm(algorithm)) {
      entries.push_back({.scheme = "digest", .id = replica::digest_id(secret, algorithm)});
    }
  }
  return entries;
}

std::string_view OperationRunner::advice_for(const zk::Error& error) {
  switch (context().cause()) {
    case subtree::Cause::too_large:
      return error.code == zk::Code::limit_reached ? "; do it in parts" : "; raise that setting on all servers";
    case subtree::Cause::keeps_changing:
      return command_ == "mv" ? "; stop its writers"
                              : "; stop its writers, or accept znodes from different moments with --allow-inconsistent";
    case subtree::Cause::has_children:
      return "; -r copies them too";
    case subtree::Cause::hidden_acl:
      return "; use --auth or --no-acl";
    case subtree::Cause::refused_acl:
      return "; enable the ACL's scheme on the servers, log in if it is auth, or use --no-acl";
    case subtree::Cause::needs_login:
      return "; log in, or use --no-acl";
    case subtree::Cause::differs:
      return "; use --overwrite to replace it";
    case subtree::Cause::less_guarded:
      return "; give the new path the same grants first, or pass --drop-protection";
    case subtree::Cause::missing_parent:
      return "; -p creates missing parents";
    case subtree::Cause::destination_exists:
      return "; name the znode's new path, and not its new parent";
    default:
      return "";
  }
}

}  // namespace quorate::cli::znodes

#include "zookeeper/client/recipes/common/retrier.hpp"

#include <utility>

#include "zookeeper/client/inherited_acl.hpp"

namespace quorate::client::recipes {

template <class T>
void Retrier::repeat(Call<T> call, zk::Callback<T> done, std::uint32_t tries) const {
  auto shared = std::make_shared<Call<T>>(std::move(call));
  auto on_result = [self = *this, shared, done = std::move(done), tries](zk::Result<T> result) mutable {
    const bool may_pass =
        !result && (result.error().is_transient() ||
                    (self.session_id_ == 0 && can_start_again(self.scope_->session(), result.error())));
    if (!may_pass || is_in_doubt(result.error())) {
      done(std::move(result));
      return;
    }
    self.scope_->retry(tries, [self, shared, done = std::move(done), tries]() mutable {
      self.repeat<T>(std::move(*shared), std::move(done), tries + 1);
    });
  };
  (*shared)(*scope_, std::move(on_result), {.session_id = session_id_});
}

void Retrier::session_id(zk::Callback<std::int64_t> done) const {
  const Session& session = scope_->session();
  if (session.id() != 0 && !session.has_ended()) {
    done(session.id());
    return;
  }
  // Make an arbitrary call. It waits for a session, or fails with the reason why there will be none.
  exists("/", [self = *this, done = std::move(done)](const zk::Result<std::optional<zk::Stat>>& found) mutable {
    if (!found && found.error().code != zk::Code::no_auth) {
      done(std::unexpected(found.error()));
    } else {
      self.session_id(std::move(done));
    }
  });
}

void Retrier::sync(zk::Callback<Synced> done) const {
  repeat<Synced>([](Scope& scope, auto then, zk::CallOptions call) { scope.sync("/", std::move(then), call); },
                 std::move(done));
}

void Retrier::server_facts(zk::Callback<ServerFacts> done) const {
  repeat<ServerFacts>([](Scope& scope, auto then, zk::CallOptions) { scope.server_facts(std::move(then)); },
                      std::move(done));
}

void Retrier::get(const std::string& path, zk::Callback<zk::Data> done) const {
  repeat<zk::Data>([path](Scope& scope, auto then, zk::CallOptions call) { scope.get(path, std::move(then), call); },
                   std::move(done));
}

void Retrier::exists(const std::string& path, zk::Callback<std::optional<zk::Stat>> done) const {
  repeat<std::optional<zk::Stat>>(
      [path](Scope& scope, auto then, zk::CallOptions call) { scope.exists(path, std::move(then), call); },
      std::move(done));
}

void Retrier::children(const std::string& path, zk::Callback<zk::Children> done) const {
  repeat<zk::Children>(
      [path](Scope& scope, auto then, zk::CallOptions call) { scope.children(path, std::move(then), call); },
      [done = std::move(done)](zk::Result<zk::Children> listed) mutable {
        if (!listed && listed.error().code == zk::Code::no_node) {
          listed = zk::Children{};
        }
        done(std::move(listed));
      });
}

void Retrier::multi(std::vector<zk::Op> operations, zk::Callback<std::vector<zk::OpResult>> done) const {
  repeat<std::vector<zk::OpResult>>(
      [operations = std::move(operations)](Scope& scope, auto then, zk::CallOptions call) {
        scope.multi(operations, std::move(then), call);
      },
      std::move(done));
}

void Retrier::acl_for(const std::string& path, zk::Callback<zk::Acl> done) const {
  repeat<zk::Acl>([path](Scope& scope, auto then,
                         zk::CallOptions call) { resolve_acl(scope, path, recipe_acl(), std::move(then), call); },
                  std::move(done));
}

void Retrier::ensure_path(const std::string& path, zk::CreateMode mode, zk::Callback<void> done,
                          const zk::Acl& acl) const {
  // Retry no_node, because an empty container on the path may be deleted between two steps (T-24). The retries are
  // limited, because a missing chroot gives no_node forever.
  constexpr std::uint32_t vanishings_max = 4;
  auto call = [path, mode, acl, vanishings = std::make_shared<std::uint32_t>(0)](Scope& scope, zk::Callback<void> then,
                                                                                 zk::CallOptions options) {
    auto on_result = [vanishings, then = std::move(then)](zk::Result<void> made) mutable {
      if (!made) {
        made.error().outcome = zk::Outcome::not_executed;  // ensure_path() is idempotent, so it can always be retried.
        if (made.error().code == zk::Code::no_node && ++*vanishings <= vanishings_max) {
          made.error().code = zk::Code::throttled;  // Any transient code makes repeat() try again.
        }
      }
      then(std::move(made));
    };
    scope.ensure_path(path, mode, std::move(on_result), options, acl);
  };
  repeat<void>(std::move(call), std::move(done));
}

void Retrier::watch_data(const std::string& path, OnEvent on_event, zk::Callback<zk::Data> done) const {
  repeat<zk::Data>(
      [path, on_event = std::move(on_event)](Scope& scope, auto then, zk::CallOptions call) {
        scope.watch_data(path, on_event, std::move(then), call);
      },
      std::move(done));
}

void Retrier::watch_exists(const std::string& path, OnEvent on_event,
                           zk::Callback<std::optional<zk::Stat>> done) const {
  repeat<std::optional<zk::Stat>>(
      [path, on_event = std::move(on_event)](Scope& scope, auto then, zk::CallOptions call) {
        scope.watch_exists(path, on_event, std::move(then), call);
      },
      std::move(done));
}

void Retrier::watch_children(const std::string& path, OnEvent on_event, zk::Callback<zk::Children> done) const {
  auto call = [path, on_event](Scope& scope, zk::Callback<zk::Children> then, zk::CallOptions options) {
    scope.watch_children(path, on_event, std::move(then), options);
  };
  auto on_list = [self = *this, path, on_event = std::move(on_event),
                  done = std::move(done)](zk::Result<zk::Children> listed) mutable {
    if (listed || listed.error().code != zk::Code::no_node) {
      done(std::move(listed));
      return;
    }
    self.watch_exists(
        path, on_event,
        [self, path, on_event, done = std::move(done)](const zk::Result<std::optional<zk::Stat>>& found) mutable {
          if (!found) {
            done(std::unexpected(found.error()));
          } else if (*found) {
            self.watch_children(path, std::move(on_event), std::move(done));
          } else {
            done(zk::Children{});
          }
        });
  };
  repeat<zk::Children>(std::move(call), std::move(on_list));
}

}  // namespace quorate::client::recipes

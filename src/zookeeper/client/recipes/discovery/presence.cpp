#include "zookeeper/client/recipes/discovery/presence.hpp"

#include <utility>

#include "support/base/text.hpp"
#include "zookeeper/client/inherited_acl.hpp"
#include "zookeeper/client/recipes/common/removal.hpp"

namespace quorate::client::recipes {

Presence::Presence(Session& session, const std::string& group, const std::string& id, std::string data,
                   Listener listener)
    : path_(child_path(group, id)),
      data_(std::move(data)),
      listener_(std::move(listener)),
      life_(session),
      attempt_(session) {
  if (id.empty() || id.contains('/')) {
    life_.after(zk::Duration(0), [this] {
      on_error({.code = zk::Code::bad_arguments, .message = path_ + ": a member's id must be one name, without '/'"});
    });
    return;
  }
  life_.on_state([this](const zk::StateChange& change) { on_state(change); });
  create();
}

void Presence::set_data(std::string data) {
  data_ = std::move(data);
  is_data_stored_ = false;
  if (may_exist_ && !readiness_.failure()) {
    verify();
  }
}

void Presence::leave(zk::Callback<void> done) {
  stop({.code = zk::Code::invalid_state, .message = path_ + ": the member has left"});
  Session& session = life_.session();
  if (!std::exchange(may_exist_, false) || session.id() == 0) {
    remove_nothing(session, std::move(done));
    return;
  }
  // Another session may own the path by now (T-05).
  const auto find_own = [path = path_, owner = session.id()](const Retrier& calls, zk::Callback<Removal::Paths> found) {
    calls.exists(path, [=, found = std::move(found)](const zk::Result<std::optional<zk::Stat>>& stat) mutable {
      if (stat) {
        found(*stat && (*stat)->ephemeral_owner == owner ? Removal::Paths{path} : Removal::Paths{});
      } else {
        found(std::unexpected(stat.error()));
      }
    });
  };
  remove_in_background(session, {.session_id = session.id(), .find = find_own}, std::move(done));
}

void Presence::create() {
  attempt_.reset();
  const Session& session = life_.session();
  if (session.id() == 0 && !session.has_ended()) {
    attempt_.back_off([this] { create(); });
    return;
  }
  may_exist_ = true;
  const auto on_created = [this](const zk::Result<zk::Created>& created) {
    is_data_stored_ = created.has_value();
    if (created || created.error().code == zk::Code::node_exists) {
      verify();
    } else if (created.error().code == zk::Code::no_node) {
      attempt_.ensure_path(path_above(path_), zk::CreateMode::persistent, [this](const zk::Result<void>& made) {
        if (made) {
          create();
        } else {
          on_error(made.error());
        }
      });
    } else {
      on_error(created.error());
    }
  };
  attempt_.create(path_, data_, {.mode = zk::CreateMode::ephemeral, .acl = recipe_acl()}, on_created,
                  {.session_id = session.id()});
}

void Presence::verify() {
  attempt_.reset();
  attempt_.watch_exists(
      path_, [this](const zk::Event&) { verify(); },
      [this](const zk::Result<std::optional<zk::Stat>>& stat) {
        if (stat) {
          on_verified(*stat);
        } else {
          on_error(stat.error());
        }
      });
}

void Presence::on_verified(const std::optional<zk::Stat>& stat) {
  const std::int64_t session = life_.session().id();
  if (!stat) {
    report_loss("the znode was deleted");
    create();
  } else if (stat->ephemeral_owner != session) {
    report_loss("the znode belongs to another session");  // The watch fires when that znode is deleted.
  } else if (!is_data_stored_) {
    const auto on_set = [this](const zk::Result<zk::Stat>& set) {
      is_data_stored_ = set.has_value();
      if (set || set.error().code == zk::Code::no_node) {
        verify();
      } else {
        on_error(set.error());
      }
    };
    attempt_.reset();
    attempt_.set(path_, data_, zk::any_version, on_set, {.session_id = session});
  } else {
    attempt_.succeeded();
    if (!readiness_.is_ready()) {
      readiness_.set_ready(true);
      listener_({});
    }
  }
}

void Presence::on_state(const zk::StateChange& change) {
  if (change.state == zk::State::connected) {
    life_.cancel(std::exchange(silence_, {}));
    if (may_exist_ && !readiness_.is_ready()) {
      verify();
    }
  } else if (change.state == zk::State::expired) {
    report_loss("the session expired");
  } else if (silence_ == Handle{}) {
    // A partitioned client is not told that its session has expired, so assume it after the session timeout (T-04).
    const MonoTime limit = after(life_.session().last_heard(), life_.session().timeout());
    silence_ = life_.at(limit, [this] { report_loss("no server was reached for a session timeout"); });
  }
}

void Presence::on_error(const zk::Error& error) {
  if (!attempt_.repeats(error, [this] { create(); })) {
    stop(error);
    listener_(std::unexpected(error));
  }
}

void Presence::report_loss(const std::string& why) {
  if (readiness_.is_ready()) {
    readiness_.set_ready(false);
    listener_(zk::error(zk::Code::lost, path_ + ": " + why));
  }
}

void Presence::stop(const zk::Error& why) {
  life_.reset();
  attempt_.reset();
  readiness_.fail(why);
}

}  // namespace quorate::client::recipes

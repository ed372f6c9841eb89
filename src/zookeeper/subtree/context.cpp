#include "zookeeper/subtree/context.hpp"

#include <algorithm>
#include <memory>
#include <optional>
#include <vector>

#include "support/base/limits.hpp"
#include "zookeeper/client/hosts.hpp"

namespace quorate::subtree {
namespace {

// The state of one Context::each() call. The callbacks of the requests in flight share ownership of this object.
class Pipeline : public std::enable_shared_from_this<Pipeline> {
 public:
  Pipeline(std::size_t count, std::size_t depth, Context::CallAt<void> call, zk::Callback<void> done,
           Context::BytesAt value_bytes)
      : count_(count),
        depth_(depth),
        call_(std::move(call)),
        done_(std::move(done)),
        value_bytes_(std::move(value_bytes)) {}

  void fill() {
    while (result_ && next_ < count_ && in_flight_ < depth_) {
      if (in_flight_ > 0 && bytes_in_flight_ + bytes_at(next_) > pipeline_value_bytes_max) {
        break;
      }
      ++in_flight_;
      bytes_in_flight_ += bytes_at(next_);
      const std::size_t at = next_++;
      call_(at, [self = shared_from_this(), at](zk::Result<void> taken) { self->on_taken(at, std::move(taken)); });
    }
    if (in_flight_ == 0 && done_) {
      std::exchange(done_, {})(result_);
    }
  }

 private:
  [[nodiscard]] std::size_t bytes_at(std::size_t at) const { return value_bytes_ ? value_bytes_(at) : 0; }

  void on_taken(std::size_t at, zk::Result<void> taken) {
    --in_flight_;
    bytes_in_flight_ -= bytes_at(at);
    if (result_) {
      result_ = std::move(taken);
    } else if (!taken && taken.error().outcome == zk::Outcome::unknown) {
      result_.error().outcome = zk::Outcome::unknown;
    }
    fill();
  }

  const std::size_t count_;
  const std::size_t depth_;
  Context::CallAt<void> call_;
  zk::Callback<void> done_;
  Context::BytesAt value_bytes_;
  std::size_t bytes_in_flight_ = 0;
  std::size_t next_ = 0;
  std::size_t in_flight_ = 0;
  zk::Result<void> result_;
};

}  // namespace

Context::Context(client::Session& session, Host& host)
    : scope_(session),
      host_(host),
      chroot_bytes_(
          client::parse_connect_string(session.options().servers).value_or(client::ConnectString{}).chroot.size()) {}

void Context::run_pipeline(std::size_t count, std::size_t depth, CallAt<void> call, zk::Callback<void> done,
                           BytesAt value_bytes) {
  std::make_shared<Pipeline>(count, depth, std::move(call), std::move(done), std::move(value_bytes))->fill();
}

// A call that has passed its deadline is not repeated, because the user has chosen how long to wait.
bool Context::is_worth_repeating(const zk::Error& error, std::uint32_t attempt) const {
  constexpr std::uint32_t repeats_max = 5;
  return attempt < repeats_max && !scope_.session().has_ended() && error.code != zk::Code::deadline_exceeded &&
         (error.is_transient() || error.code == zk::Code::session_expired);
}

void Context::read_znode(const std::string& path, bool with_acl, zk::Callback<client::WholeZnode> done) {
  if (!knows_kinds_) {
    read_znode_in_parts(path, with_acl, std::move(done));
    return;
  }
  scope_.whole_znode(path,
                     [this, path, with_acl, done = std::move(done)](zk::Result<client::WholeZnode> znode) mutable {
                       if (code_of(znode) != zk::Code::unimplemented) {
                         done(std::move(znode));
                         return;
                       }
                       knows_kinds_ = false;
                       read_znode_in_parts(path, with_acl, std::move(done));
                     });
}

void Context::read_znode_in_parts(const std::string& path, bool with_acl, zk::Callback<client::WholeZnode> done) {
  const auto znode = std::make_shared<client::WholeZnode>();
  const auto read_part = [this, path, znode](std::size_t part, zk::Callback<void> taken) {
    if (part == 0) {
      scope_.get(path, [znode, taken = std::move(taken)](zk::Result<zk::Data> data) mutable {
        znode->data = data ? std::move(*data) : zk::Data();
        taken(outcome_of(data));
      });
    } else {
      scope_.get_acl(path, [znode, taken = std::move(taken)](zk::Result<zk::NodeAcl> found) mutable {
        znode->acl = found ? std::move(found->acl) : zk::Acl();
        taken(outcome_of(found));
      });
    }
  };
  run_pipeline(with_acl ? 2 : 1, 2, read_part, [znode, done = std::move(done)](const zk::Result<void>& read) mutable {
    done(read ? zk::Result<client::WholeZnode>(std::move(*znode)) : std::unexpected(read.error()));
  });
}

void Context::prepare(zk::Callback<void> done) {
  const auto ask = [this](std::size_t part, zk::Callback<void> taken) {
    if (part == 0) {
      scope_.sync("/", [taken = std::move(taken)](const auto& synced) mutable { taken(outcome_of(synced)); });
    } else {
      scope_.server_facts([this, taken = std::move(taken)](const zk::Result<client::ServerFacts>& facts) mutable {
        facts_ = facts.value_or(facts_);
        taken(outcome_of(facts));
      });
    }
  };
  read<void>([ask](zk::Callback<void> attempt) { run_pipeline(2, 2, ask, std::move(attempt)); }, std::move(done));
}

std::size_t Context::request_bytes_max() const {
  return std::min(facts_.request_bytes_max.value_or(limits::frame_bytes_default),
                  scope_.session().options().max_request_bytes);
}

zk::Result<void> Context::check_upgraded() {
  if (facts_.upgrade_refusal.empty()) {
    return {};
  }
  return refuse(Cause::upgrade_pending, zk::Code::unimplemented, facts_.upgrade_refusal);
}

void Context::set_acl(const client::Guard& znode, const zk::Acl& acl, zk::Callback<zk::Stat> done) {
  if (znode.czxid >= 0 && has_guards()) {
    scope_.guarded_set_acl(znode, acl, std::move(done));
    return;
  }
  if (znode.czxid >= 0) {
    note_separate_check("needs a Quorate server");
  }
  scope_.set_acl(znode.path, acl, znode.aversion, std::move(done));
}

void Context::note_separate_check(std::string_view remedy) {
  if (std::exchange(are_checks_atomic_, false)) {
    host_.warn(
        "the check of the czxid was not atomic, so a znode that was deleted and created again at that moment may have "
        "been changed. An atomic check " +
        std::string(remedy));
  }
}

std::unexpected<zk::Error> Context::refuse(Cause cause, zk::Code code, std::string message) {
  cause_ = cause_ == Cause::other ? cause : cause_;
  return zk::error(code, std::move(message));
}

std::unexpected<zk::Error> Context::refuse_recreated(std::string_view path) {
  return refuse(Cause::recreated, zk::Code::bad_version,
                std::string(path) + " was deleted and created again since it was read");
}

}  // namespace quorate::subtree

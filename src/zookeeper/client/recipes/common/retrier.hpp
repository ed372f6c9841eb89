#pragma once

// Calls on a Scope that are repeated, with backoff, for as long as they fail for a transient cause and cannot have
// taken effect. A recipe thus sees a transient error only for a write whose outcome is unknown (T-02, T-12).
//
// It is a small value that owns nothing: resetting the scope ends all of its calls and watches.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "zookeeper/client/scope.hpp"

namespace quorate::client::recipes {

class Retrier {
 public:
  using OnEvent = std::function<void(const zk::Event&)>;

  // With a `session_id`, calls fail with session_expired once that session is over (T-05). Without one, they go on in
  // the next session if there is one.
  explicit Retrier(Scope& scope, std::int64_t session_id = 0) : scope_(&scope), session_id_(session_id) {}

  // Passes the current session's id to `done` as soon as there is a session. Only this method and acl_for() may
  // run `done` synchronously.
  void session_id(zk::Callback<std::int64_t> done) const;

  void sync(zk::Callback<Synced> done) const;
  void server_facts(zk::Callback<ServerFacts> done) const;
  void get(const std::string& path, zk::Callback<zk::Data> done) const;
  void exists(const std::string& path, zk::Callback<std::optional<zk::Stat>> done) const;
  // A missing znode is not an error. It is reported with no children and a Stat of zeros.
  void children(const std::string& path, zk::Callback<zk::Children> done) const;
  void multi(std::vector<zk::Op> operations, zk::Callback<std::vector<zk::OpResult>> done) const;
  // The ACL for a recipe's znode at `path`, in a create that the application sends itself.
  void acl_for(const std::string& path, zk::Callback<zk::Acl> done) const;
  void ensure_path(const std::string& path, zk::CreateMode mode, zk::Callback<void> done,
                   const zk::Acl& acl = {}) const;

  void watch_data(const std::string& path, OnEvent on_event, zk::Callback<zk::Data> done) const;
  void watch_exists(const std::string& path, OnEvent on_event, zk::Callback<std::optional<zk::Stat>> done) const;
  // If the znode does not exist, reports no children and watches for its creation.
  void watch_children(const std::string& path, OnEvent on_event, zk::Callback<zk::Children> done) const;

 private:
  template <class T>
  using Call = std::move_only_function<void(Scope&, zk::Callback<T>, zk::CallOptions)>;

  template <class T>
  void repeat(Call<T> call, zk::Callback<T> done, std::uint32_t tries = 0) const;

  Scope* scope_;
  std::int64_t session_id_;
};

// Whether the error ended only one session, so that a recipe that holds nothing yet can start again in the next.
[[nodiscard]] inline bool can_start_again(const Session& session, const zk::Error& error) {
  return error.code == zk::Code::session_expired && !session.has_ended();
}

// Whether a write that failed like this may have been executed.
[[nodiscard]] inline bool is_in_doubt(const zk::Error& error) {
  return error.outcome == zk::Outcome::unknown;
}

}  // namespace quorate::client::recipes

#pragma once

// Turns each call of the library into a Request, and its Answer into the public types. Paths are validated and the
// chroot is applied here. Scope and zk::Client both use this class. It is immutable, and therefore thread-safe.

#include <cstdint>
#include <optional>
#include <quorate/options.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "zookeeper/client/child_cursor.hpp"
#include "zookeeper/client/request.hpp"

namespace quorate::client {

template <class T>
struct Operation {
  Request request;
  zk::Result<T> (*decode)(const Answer&);
};

class Operations {
 public:
  // The options have passed check_options().
  explicit Operations(const zk::Options& options);

  [[nodiscard]] Operation<zk::Created> create(std::string_view path, ByteView data, const zk::CreateOptions& how) const;
  [[nodiscard]] Operation<void> remove(std::string_view path, std::int32_t version) const;
  [[nodiscard]] Operation<zk::Stat> set(std::string_view path, ByteView data, std::int32_t version) const;
  [[nodiscard]] Operation<zk::Data> get(std::string_view path) const;
  [[nodiscard]] Operation<std::optional<zk::Stat>> exists(std::string_view path) const;
  [[nodiscard]] Operation<zk::Children> children(std::string_view path) const;
  // The caller must pass the result to `cursor.accept()`.
  [[nodiscard]] Operation<ReceivedPage> children_page(const ChildCursor& cursor) const;
  [[nodiscard]] Operation<zk::NodeAcl> get_acl(std::string_view path) const;
  [[nodiscard]] Operation<zk::Stat> set_acl(std::string_view path, const zk::Acl& acl, std::int32_t version) const;
  [[nodiscard]] Operation<zk::Stat> guarded_set_acl(const Guard& znode, const zk::Acl& acl) const;
  [[nodiscard]] Operation<std::vector<zk::OpResult>> multi(const std::vector<zk::Op>& operations,
                                                           const std::vector<Guard>& guards = {},
                                                           const std::vector<zk::Stat>& imported = {},
                                                           const std::vector<bool>& absent = {}) const;
  [[nodiscard]] Operation<std::vector<zk::Result<zk::ReadResult>>> multi_read(
      const std::vector<zk::ReadOp>& operations) const;
  [[nodiscard]] Operation<void> sync(std::string_view path) const;
  [[nodiscard]] Operation<Synced> timed_sync(std::string_view path) const;
  [[nodiscard]] Operation<std::int32_t> count_descendants(std::string_view path) const;
  [[nodiscard]] Operation<std::vector<std::string>> ephemerals(std::string_view prefix) const;
  [[nodiscard]] Operation<void> add_watch(std::string_view path, zk::WatchMode mode) const;
  [[nodiscard]] Operation<bool> check_watches(std::string_view path, zk::WatchType type) const;
  [[nodiscard]] Operation<void> remove_watches(std::string_view path, zk::WatchType type) const;
  [[nodiscard]] Operation<zk::ChangePage> changes(std::string_view path, const zk::ChangeQuery& query) const;
  [[nodiscard]] Operation<void> raise_counter(std::string_view path, std::int64_t counter) const;
  [[nodiscard]] Operation<WholeZnode> whole_znode(std::string_view path) const;
  [[nodiscard]] Operation<std::string> first_exposed(std::string_view from, std::string_view to) const;
  [[nodiscard]] static Operation<ServerFacts> server_facts();
  [[nodiscard]] static Operation<std::vector<zk::Identity>> who_am_i();
  [[nodiscard]] static Operation<void> add_auth(const zk::Credential& credential);
  // The auth requests for the credentials and the read level in the options.
  [[nodiscard]] static std::vector<std::string> auth_bodies(const zk::Options& options);
  [[nodiscard]] static Operation<zk::Data> get_config();
  [[nodiscard]] static Operation<zk::Data> reconfig(const zk::Reconfig& change);

 private:
  template <class Encode>
  Request on_path(wire::Opcode opcode, std::string_view path, Encode encode) const;
  std::string locate(Request& request, std::string_view path, bool is_sequential = false) const;
  std::string create_body(Request& request, std::string_view path, ByteView data, const zk::CreateOptions& how,
                          bool with_stat, wire::Opcode& opcode, const zk::Stat* imported = nullptr) const;

  std::string chroot_;
  zk::Acl default_acl_;
  bool inherits_acls_;
  std::size_t request_bytes_max_;
  std::size_t reply_bytes_max_;
};

}  // namespace quorate::client

#pragma once

// ZooKeeper's records, built from docs/internals/spec/zookeeper-files.md.

#include <cstdint>
#include <string>
#include <string_view>

#include "zookeeper/migrate/data_tree.hpp"
#include "zookeeper/wire/zookeeper/jute.hpp"

namespace quorate::migrate {

inline constexpr std::int64_t sample_session = 0x1000022c3950000;

inline std::string jint(std::int32_t value) {
  std::string out;
  wire::Writer(out).write_int(value);
  return out;
}
inline std::string jlong(std::int64_t value) {
  std::string out;
  wire::Writer(out).write_long(value);
  return out;
}
inline std::string jtext(std::string_view text) {
  return jint(static_cast<std::int32_t>(text.size())).append(text);
}
inline std::string jacl(std::string_view scheme = "world", std::string_view id = "anyone") {
  return jint(1) + jint(31) + jtext(scheme) + jtext(id);
}

// A znode of a snapshot.
inline std::string stored(std::string_view path, const StoredStat& stat = {}, std::int64_t acl = -1) {
  return jtext(path) + jtext("") + jlong(acl) + jlong(stat.czxid) + jlong(stat.mzxid) + jlong(stat.ctime) +
         jlong(stat.mtime) + jint(stat.version) + jint(stat.cversion) + jint(stat.aversion) + jlong(stat.owner) +
         jlong(stat.pzxid);
}

// A transaction of sample_session, without the framing of a log or a packet.
inline std::string bare_transaction(std::int64_t zxid, std::int32_t type, const std::string& body) {
  return jlong(sample_session) + jint(0) + jlong(zxid) + jlong(1000 + zxid) + jint(type) + body;
}
inline std::string create_body(std::string_view path, bool is_ephemeral = false, const std::string& acl = jacl()) {
  return jtext(path) + jtext("data") + acl + std::string(1, is_ephemeral ? '\1' : '\0') + jint(-1);
}
// Returns a transaction that creates /n<zxid>.
inline std::string numbered_create(std::int64_t zxid) {
  return bare_transaction(zxid, 1, create_body("/n" + std::to_string(zxid)));
}

}  // namespace quorate::migrate

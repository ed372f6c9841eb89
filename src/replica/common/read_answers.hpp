#pragma once

// getData and exists, answered from the tree alone: by a front, or by whoever applies the write that they stand behind.

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/bytes.hpp"
#include "tree/acl/acl.hpp"
#include "tree/tree.hpp"
#include "wire/zookeeper/opcodes.hpp"
#include "wire/zookeeper/replies.hpp"

namespace quorate::replica {

inline constexpr std::size_t length_bytes = 4;  // Before each frame (protocol 1.1).

// The empty path is another name of the root in these requests (protocol 3.3).
[[nodiscard]] constexpr std::string_view named(std::string_view path) {
  return path.empty() ? std::string_view("/") : path;
}

enum class Access : std::uint8_t { absent, denied, granted };
[[nodiscard]] Access access_to(const tree::Tree& tree, tree::CredentialsView credentials, std::string_view path);

// `header` without a status: that is found out here. `path`: named().
void answer_data(std::string& out, const tree::Tree& tree, tree::CredentialsView credentials, wire::ReplyHeader header,
                 std::string_view path);
void answer_exists(std::string& out, const tree::Tree& tree, tree::CredentialsView credentials,
                   wire::ReplyHeader header, std::string_view path);

// Reads that stand right behind a write go with it: otherwise they would wait for the disk until the write is answered,
// and all that follows them, too. Few, and of what is small now, or is not there and may be made by the write,
// which itself names the path `written`.
struct ReadsBehind {
  std::size_t count = 0;  // Of the frames that `input` begins with,
  ByteView frames;        // and these.
  std::size_t bytes = 0;  // With what their replies are likely to take.
};
inline constexpr std::size_t reads_behind_max = 32;
// They end before a path that starts with `excluded`, unless that is empty.
[[nodiscard]] ReadsBehind reads_behind(ByteView input, const tree::Tree& tree, std::string_view written,
                                       std::string_view excluded);

// The next frame's reply, with the zxid of the state; the frame is taken off `frames`. Unless `refusal` is ok,
// the reply is that error instead.
void answer_next(std::string& out, const tree::Tree& tree, tree::CredentialsView credentials, Zxid zxid,
                 ByteView& frames, tree::Status refusal);

}  // namespace quorate::replica

#pragma once

// The requests of a load and the checks of their replies. Frames are built once, and each operation only patches its
// key into them. A znode's name and data are derived from its number, so each reply can be checked byte by byte.
//
// The layout below the root is d<7 digits>/k<9 digits>, with a hundred keys per directory. A key's data is its number
// followed by incompressible bytes.

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "support/base/bytes.hpp"
#include "zookeeper/client/load/connection.hpp"
#include "zookeeper/client/load/mix.hpp"

namespace quorate::client::load {

struct Layout {
  std::string root = "/quorate-bench";
  std::uint64_t keys = 1000;
  std::size_t value_bytes = 100;
  std::size_t multi_sets = 1;  // A multi checks one key and sets this many of the following keys.
};
inline constexpr std::uint64_t keys_a_directory = 100;
inline constexpr std::uint64_t keys_max = 1'000'000'000;  // A key's number has at most nine digits.

class Workload {
 public:
  explicit Workload(const Layout& layout);

  // Each returned frame is valid until the next call of the same method. submit_frame() copies it.
  ByteView set_frame(std::uint64_t key);
  ByteView get_frame(std::uint64_t key);
  ByteView watch_frame(std::uint64_t key);
  ByteView exists_frame(std::uint64_t key);
  ByteView children_frame(std::uint64_t key);  // Lists the directory that contains the key.
  ByteView multi_frame(std::uint64_t key);
  ByteView create_key_frame(std::uint64_t key);
  ByteView create_directory_frame(std::uint64_t directory);

  // Checks the structure, length and content of a successful reply. Returns an empty view if it is correct, and
  // otherwise a description of the fault. Use Kind::create for the reply to create_key_frame().
  [[nodiscard]] std::string_view judge(Kind kind, std::uint64_t key, ByteView body);

  [[nodiscard]] std::string_view key_path(std::uint64_t key);
  [[nodiscard]] std::uint64_t directories() const { return (layout_.keys + keys_a_directory - 1) / keys_a_directory; }
  [[nodiscard]] std::uint64_t neighbour(std::uint64_t key) const { return (key + 1) % layout_.keys; }
  [[nodiscard]] const Layout& layout() const { return layout_; }

 private:
  // A prebuilt frame, with the offsets at which a key's path and data are patched in.
  struct Template {
    std::string frame;
    std::size_t path = 0;            // Offset of the key's path, within which the digits have fixed positions.
    std::size_t value = 0;           // Offset of the key's data, or 0 if the frame has none.
    std::size_t neighbour_path = 0;  // In a multi, offset of the following key's path. Otherwise 0.
    std::size_t neighbour_value = 0;
    std::size_t neighbour_stride = 0;  // The distance in bytes between consecutive setData operations of a multi.
  };

  void place_path(std::string& bytes, std::size_t at, std::uint64_t key) const;
  void place_value(std::string& bytes, std::size_t at, std::uint64_t key) const;
  ByteView filled(Template& plan, std::uint64_t key) const;
  Template plan_path_request(wire::Opcode opcode, bool watches = false) const;
  Template plan_set() const;
  Template plan_create() const;
  Template plan_multi() const;
  [[nodiscard]] std::string_view judge_stat(ByteView stat) const;
  [[nodiscard]] std::string_view judge_data(std::uint64_t key, ByteView body);
  [[nodiscard]] std::string_view judge_children(std::uint64_t key, ByteView body) const;
  [[nodiscard]] std::string_view judge_multi(ByteView body) const;

  Layout layout_;
  std::string path_;  // A key's path, whose digits are overwritten for each key.
  std::string expected_value_;
  Template set_;
  Template get_;
  Template watch_;
  Template exists_;
  Template multi_;
  Template create_;
  std::string directory_frame_;
  std::string children_frame_;
};

// The body of a create request: open ACL, as clients send it (protocol 3.1, 6).
[[nodiscard]] std::string create_body(std::string_view path, ByteView data, std::int32_t flags);

}  // namespace quorate::client::load

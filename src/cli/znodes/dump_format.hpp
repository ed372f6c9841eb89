#pragma once

// The JSON document that `quorate dump` writes and `quorate load` reads (docs/command-line.md).

#include <quorate/error.hpp>
#include <quorate/types.hpp>
#include <string>
#include <string_view>
#include <vector>

namespace quorate::cli::znodes {

struct DumpedZnode {
  std::string path{};  // Relative to the root of the dump, which is "/".
  std::string data{};
  bool is_null = false;
  zk::Acl acl{};  // Empty: the dump has none.
  bool is_ephemeral = false;

  friend bool operator==(const DumpedZnode&, const DumpedZnode&) = default;
};

// A dump is the header, the records with commas between them, and the trailer.
inline constexpr std::string_view dump_header = R"({"format":"quorate-dump","version":1,"znodes":[)";
inline constexpr std::string_view dump_trailer = "]}";
[[nodiscard]] std::string dump_record(const DumpedZnode& znode);

// The result starts with the root, and every other znode comes after its parent. Errors: bad_arguments, naming the
// first thing that is wrong.
[[nodiscard]] zk::Result<std::vector<DumpedZnode>> parse_dump(std::string_view text);

}  // namespace quorate::cli::znodes

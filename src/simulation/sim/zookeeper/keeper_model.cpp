#include "simulation/sim/zookeeper/keeper_model.hpp"

#include <algorithm>
#include <cstddef>
#include <set>
#include <utility>
#include <vector>

#include "zookeeper/wire/zookeeper/replies.hpp"

namespace quorate::sim {
namespace {

using tree::Status;
using wire::Opcode;

std::string child_path(const std::string& parent, std::string_view name) {
  return std::string(parent).append(parent == "/" ? "" : "/").append(name);
}

std::vector<std::string> take_strings(wire::Reader& reader) {
  std::vector<std::string> strings;
  for (std::int32_t left = reader.read_count(4); left > 0; --left) {
    strings.emplace_back(reader.read_string());
  }
  return strings;
}

bool takes_element_header(wire::Reader& reader, Opcode opcode, bool is_last, Status status) {
  return reader.read_int() == std::to_underlying(opcode) && reader.read_bool() == is_last &&
         reader.read_int() == std::to_underlying(status);
}

void put_element_header(wire::Writer& writer, Opcode opcode, bool is_last, std::int32_t error) {
  writer.write_int(std::to_underlying(opcode));
  writer.write_bool(is_last);
  writer.write_int(error);
}

// The server may list the names in any order, but the stats and the data must be in that same order.
bool is_right_list(const Chronicle& chronicle, const KeeperRead& read, Zxid zxid, wire::Reader& reader) {
  const auto child = [&](const std::string& name) { return chronicle.find(child_path(read.path, name), zxid); };
  std::vector<std::string> expected = chronicle.children(read.path, zxid);
  std::erase_if(expected, [&](const std::string& name) {
    const bool is_ephemeral = child(name)->stat.ephemeral_owner != 0;
    return read.filter == (is_ephemeral ? KeeperRead::Filter::persistent : KeeperRead::Filter::ephemeral);
  });
  const std::vector<std::string> names = take_strings(reader);
  if (!std::ranges::is_permutation(names, expected)) {
    return false;
  }
  if (read.opcode != Opcode::get_children && wire::read_stat(reader) != chronicle.find(read.path, zxid)->stat) {
    return false;
  }
  if (read.opcode != Opcode::list_with_data) {
    return true;
  }
  const auto takes_vector = [&](bool is_wanted, const auto& takes_element) {
    return std::cmp_equal(reader.read_int(), is_wanted ? names.size() : 0) &&
           (!is_wanted || std::ranges::all_of(names, takes_element));
  };
  return takes_vector(read.with_stats,
                      [&](const auto& name) { return wire::read_stat(reader) == child(name)->stat; }) &&
         takes_vector(read.with_data, [&](const auto& name) { return reader.read_buffer() == child(name)->data; });
}

// Checks the reply to a recursive listing, which is breadth-first. If the limit cuts it short, it must hold all znodes
// down to some depth, followed by any subset of the znodes at the next depth.
bool is_right_subtree(const Chronicle& chronicle, const KeeperRead& read, Zxid zxid, wire::Reader& reader) {
  const std::vector<std::string> listed = take_strings(reader);
  std::size_t next = 0;
  std::size_t descendants = 0;
  for (std::set<std::string> level{read.path}; !level.empty();) {
    std::set<std::string> below;
    for (const std::string& path : level) {
      for (const std::string& name : chronicle.children(path, zxid)) {
        below.insert(child_path(path, name));
      }
    }
    descendants += below.size();
    level = below;
    for (; !below.empty() && next < listed.size(); ++next) {
      if (below.erase(listed[next]) == 0) {
        return false;
      }
    }
  }
  return listed.size() == std::min(descendants, static_cast<std::size_t>(read.limit));
}

}  // namespace

bool KeeperRead::lists_children() const {
  return opcode == Opcode::get_children || opcode == Opcode::get_children2 || opcode == Opcode::filtered_list ||
         opcode == Opcode::list_with_data;
}

Status expected_status(const Chronicle& chronicle, const KeeperRead& read, Zxid zxid) {
  const ZnodeVersion* znode = chronicle.find(read.path, zxid);
  const bool has_version = znode != nullptr && (read.version == -1 || read.version == znode->stat.version);
  if (read.opcode == Opcode::check_not_exists) {
    return has_version ? Status::node_exists : Status::ok;
  }
  if (znode == nullptr) {
    return Status::no_node;
  }
  const bool has_stat = read.opcode != Opcode::check_stat || tree::testing::fits_pattern(znode->stat, read.stat);
  return has_version && has_stat ? Status::ok : Status::bad_version;
}

bool is_right_answer(const Chronicle& chronicle, const KeeperRead& read, Zxid zxid, Status status,
                     wire::Reader& reader) {
  if (status != expected_status(chronicle, read, zxid)) {
    return false;
  }
  if (status != Status::ok) {
    return true;
  }
  if (read.lists_children()) {
    return is_right_list(chronicle, read, zxid, reader);
  }
  const ZnodeVersion* znode = chronicle.find(read.path, zxid);
  switch (read.opcode) {
    case Opcode::list_recursive:
      return is_right_subtree(chronicle, read, zxid, reader);
    case Opcode::get_data:
      return reader.read_buffer() == znode->data && wire::read_stat(reader) == znode->stat;
    case Opcode::exists:
      return wire::read_stat(reader) == znode->stat;
    default:
      return true;  // Replies to the check operations have no body.
  }
}

bool are_right_answers(const Chronicle& chronicle, std::span<const KeeperRead> reads, Zxid zxid, wire::Reader& reader) {
  const auto is_right = [&](const KeeperRead& read) {
    const Status status = expected_status(chronicle, read, zxid);
    return takes_element_header(reader, read.opcode, false, status) &&
           is_right_answer(chronicle, read, zxid, status, reader);
  };
  return std::ranges::all_of(reads, is_right) && takes_element_header(reader, Opcode::error, true, Status{-1});
}

std::string expected_write_body(const Written& written) {
  std::string body;
  wire::Writer writer(body);
  const auto put_result = [&writer](Opcode opcode, const tree::testing::ModelResult& result) {
    if (opcode == Opcode::create || opcode == Opcode::create_if_not_exists) {
      writer.write_string(result.path);
    } else if (opcode == Opcode::set_data) {
      write_keeper_stat(writer, result.stat);
    }
  };
  if (written.opcode != Opcode::multi) {
    put_result(written.opcode, written.results.front());
    return body;
  }
  const bool has_failed =
      std::ranges::any_of(written.results, [](const auto& result) { return result.status != Status::ok; });
  for (std::size_t i = 0; i < written.results.size(); ++i) {
    const std::int32_t error = std::to_underlying(written.results[i].status);
    put_element_header(writer, has_failed ? Opcode::error : written.opcodes[i], false, error);
    if (has_failed) {
      writer.write_int(error);
    } else {
      put_result(written.opcodes[i], written.results[i]);
    }
  }
  put_element_header(writer, Opcode::error, true, -1);
  return body;
}

bool offers_writes(ByteView flags) {
  const auto has = [flags](unsigned flag) {
    return flag / 8 < flags.size() && (static_cast<unsigned char>(flags[flag / 8]) & (0x80U >> (flag % 8))) != 0;
  };
  const std::vector<unsigned> writes{2, 3, 4, 6, 9};  // The flag numbers of the opcodes 501 to 505.
  return std::ranges::all_of(writes, has);
}

void write_keeper_stat(wire::Writer& writer, const tree::Stat& stat) {
  for (const std::int64_t field : {raw(stat.czxid), raw(stat.mzxid), raw(stat.ctime), raw(stat.mtime)}) {
    writer.write_long(field);
  }
  for (const std::int32_t field : {stat.version, stat.cversion, stat.aversion}) {
    writer.write_int(field);
  }
  writer.write_long(stat.ephemeral_owner);
  writer.write_int(stat.data_length);
  writer.write_int(stat.num_children);
  writer.write_long(raw(stat.pzxid));
}

}  // namespace quorate::sim

#include "zookeeper/client/load/workload.hpp"

#include <array>
#include <cstring>

#include "support/base/ensure.hpp"
#include "zookeeper/wire/zookeeper/client/requests.hpp"
#include "zookeeper/wire/zookeeper/jute.hpp"

namespace quorate::client::load {

namespace {

constexpr std::size_t directory_digits = 7;
constexpr std::size_t key_digits = 9;
constexpr std::size_t directory_tail_bytes = 2 + directory_digits;  // The length of "/d0000000".
constexpr std::size_t stat_bytes = 68;
constexpr std::size_t stat_data_length_offset = 52;
constexpr std::size_t length_bytes = 4;
constexpr std::int32_t any_version = -1;
constexpr std::size_t multi_header_bytes = 9;

using Digits = std::array<char, key_digits>;

Digits digits_of(std::uint64_t key) {
  ensure(key < keys_max, "a key's number has nine digits");
  Digits digits{};
  for (std::size_t place = key_digits; place-- > 0;) {
    digits[place] = static_cast<char>('0' + key % 10);
    key /= 10;
  }
  return digits;
}

// The splitmix64 mixer (Steele, Lea, Flood 2014). It generates different value bytes for each key.
std::uint64_t scrambled(std::uint64_t state) {
  state = (state ^ (state >> 30)) * 0xBF58476D1CE4E5B9U;
  state = (state ^ (state >> 27)) * 0x94D049BB133111EBU;
  return state ^ (state >> 31);
}

}  // namespace

std::string create_body(std::string_view path, ByteView data, std::int32_t flags) {
  const std::array acl{tree::AclEntry{.permissions = tree::permission::all, .identity = {"world", "anyone"}}};
  return wire::encode_create({.path = path, .data = data, .acl = acl, .mode = tree::CreateMode{flags}});
}

Workload::Workload(const Layout& layout)
    : layout_(layout),
      path_(layout.root + "/d0000000/k000000000"),
      expected_value_(layout.value_bytes, '\0'),
      set_(plan_set()),
      get_(plan_path_request(wire::Opcode::get_data)),
      watch_(plan_path_request(wire::Opcode::get_data, true)),
      exists_(plan_path_request(wire::Opcode::exists)),
      multi_(plan_multi()),
      create_(plan_create()) {
  ensure(layout.keys > 0 && layout.keys <= keys_max, "a load has between 1 and keys_max keys");
  const std::string directory = path_.substr(0, layout.root.size() + directory_tail_bytes);
  directory_frame_ = make_frame(wire::Opcode::create, create_body(directory, {}, 0));
  children_frame_ = make_frame(wire::Opcode::get_children, wire::encode_read(directory, false));
}

Workload::Template Workload::plan_path_request(wire::Opcode opcode, bool watches) const {
  const std::string body = wire::encode_read(path_, watches);
  return Template{.frame = make_frame(opcode, body), .path = frame_prefix_bytes + length_bytes};
}

Workload::Template Workload::plan_set() const {
  const std::string body = wire::encode_set_data(path_, expected_value_, any_version);
  const std::size_t value = length_bytes + path_.size() + length_bytes;
  return Template{.frame = make_frame(wire::Opcode::set_data, body),
                  .path = frame_prefix_bytes + length_bytes,
                  .value = frame_prefix_bytes + value};
}

Workload::Template Workload::plan_create() const {
  const std::size_t path = frame_prefix_bytes + length_bytes;
  return Template{.frame = make_frame(wire::Opcode::create, create_body(path_, expected_value_, 0)),
                  .path = path,
                  .value = path + path_.size() + length_bytes};
}

Workload::Template Workload::plan_multi() const {
  Template plan;
  const std::string check = wire::encode_delete(path_, any_version);
  wire::MultiEncoder multi;
  multi.add(wire::Opcode::check, check);
  const std::string set = wire::encode_set_data(path_, expected_value_, any_version);
  for (std::size_t count = 0; count < layout_.multi_sets; ++count) {
    multi.add(wire::Opcode::set_data, set);
  }
  plan.neighbour_stride = multi_header_bytes + set.size();
  plan.path = frame_prefix_bytes + multi_header_bytes + length_bytes;
  plan.neighbour_path = plan.path + check.size() + multi_header_bytes;
  plan.neighbour_value = plan.neighbour_path + path_.size() + length_bytes;
  plan.frame = make_frame(wire::Opcode::multi, multi.finish());
  return plan;
}

void Workload::place_path(std::string& bytes, std::size_t at, std::uint64_t key) const {
  const Digits digits = digits_of(key);
  char* tail = bytes.data() + at + layout_.root.size();
  std::memcpy(tail + 2, digits.data(), directory_digits);
  std::memcpy(tail + 2 + directory_digits + 2, digits.data(), key_digits);
}

void Workload::place_value(std::string& bytes, std::size_t at, std::uint64_t key) const {
  char* value = bytes.data() + at;
  for (std::size_t done = 0; done < layout_.value_bytes; done += 8) {
    const std::uint64_t word = scrambled((key + 1) * 0x9E3779B97F4A7C15U + done);
    std::memcpy(value + done, &word, std::min<std::size_t>(8, layout_.value_bytes - done));
  }
  const Digits digits = digits_of(key);
  std::memcpy(value, digits.data(), std::min(digits.size(), layout_.value_bytes));
}

ByteView Workload::filled(Template& plan, std::uint64_t key) const {
  place_path(plan.frame, plan.path, key);
  if (plan.value != 0) {
    place_value(plan.frame, plan.value, key);
  }
  for (std::size_t count = 0; plan.neighbour_path != 0 && count < layout_.multi_sets; ++count) {
    key = neighbour(key);
    place_path(plan.frame, plan.neighbour_path + count * plan.neighbour_stride, key);
    place_value(plan.frame, plan.neighbour_value + count * plan.neighbour_stride, key);
  }
  return plan.frame;
}

ByteView Workload::set_frame(std::uint64_t key) {
  return filled(set_, key);
}
ByteView Workload::get_frame(std::uint64_t key) {
  return filled(get_, key);
}
ByteView Workload::watch_frame(std::uint64_t key) {
  return filled(watch_, key);
}
ByteView Workload::exists_frame(std::uint64_t key) {
  return filled(exists_, key);
}
ByteView Workload::multi_frame(std::uint64_t key) {
  return filled(multi_, key);
}
ByteView Workload::create_key_frame(std::uint64_t key) {
  return filled(create_, key);
}

ByteView Workload::children_frame(std::uint64_t key) {
  const Digits digits = digits_of(key);
  char* tail = children_frame_.data() + frame_prefix_bytes + length_bytes + layout_.root.size();
  std::memcpy(tail + 2, digits.data(), directory_digits);
  return children_frame_;
}

ByteView Workload::create_directory_frame(std::uint64_t directory) {
  const Digits digits = digits_of(directory * keys_a_directory);
  char* tail = directory_frame_.data() + frame_prefix_bytes + length_bytes + layout_.root.size();
  std::memcpy(tail + 2, digits.data(), directory_digits);
  return directory_frame_;
}

std::string_view Workload::key_path(std::uint64_t key) {
  place_path(path_, 0, key);
  return path_;
}

std::string_view Workload::judge(Kind kind, std::uint64_t key, ByteView body) {
  switch (kind) {
    case Kind::set:
    case Kind::exists:
      return judge_stat(body);
    case Kind::get:
    case Kind::watch:
      return judge_data(key, body);
    case Kind::children:
      return judge_children(key, body);
    case Kind::multi:
      return judge_multi(body);
    case Kind::create: {
      wire::Reader reader(body);
      return reader.read_string() == key_path(key) ? std::string_view{} : "create returned an unexpected path";
    }
    case Kind::churn:
      return body.empty() ? std::string_view{} : "the reply to a delete is not empty";
    case Kind::sync:
      return wire::Reader(body).read_string() == layout_.root ? std::string_view{} : "sync returned an unexpected path";
    case Kind::top:
      return wire::Reader(body).read_count(length_bytes) >= static_cast<std::int64_t>(directories())
                 ? std::string_view{}
                 : "the root lacks some directories of keys";
    case Kind::lock:
      break;
  }
  fail("the replies of a lock cycle are checked by MixLoad");
}

std::string_view Workload::judge_stat(ByteView stat) const {
  if (stat.size() != stat_bytes) {
    return "a Stat is not 68 bytes long";
  }
  return wire::Reader(stat.substr(stat_data_length_offset)).read_int() == static_cast<std::int32_t>(layout_.value_bytes)
             ? std::string_view{}
             : "a Stat's data length differs from what was written";
}

std::string_view Workload::judge_data(std::uint64_t key, ByteView body) {
  if (body.size() != length_bytes + layout_.value_bytes + stat_bytes) {
    return "the data length differs from what was written";
  }
  place_value(expected_value_, 0, key);
  if (body.substr(length_bytes, layout_.value_bytes) != expected_value_) {
    return "the data is not what was written to this key";
  }
  return judge_stat(body.substr(length_bytes + layout_.value_bytes));
}

std::string_view Workload::judge_children(std::uint64_t key, ByteView body) const {
  const std::uint64_t first = key / keys_a_directory * keys_a_directory;
  const std::uint64_t expected = std::min(keys_a_directory, layout_.keys - first);
  wire::Reader reader(body);
  const std::int32_t count = reader.read_count(length_bytes);
  if (!reader.ok() || static_cast<std::uint64_t>(count) != expected) {
    return "the number of children differs from the number created";
  }
  for (std::int32_t child = 0; child < count; ++child) {
    if (reader.read_string().size() != 1 + key_digits) {
      return "a child has an unexpected name";
    }
  }
  return {};
}

std::string_view Workload::judge_multi(ByteView body) const {
  constexpr std::size_t result_bytes = multi_header_bytes + stat_bytes;
  if (body.size() != 2 * multi_header_bytes + layout_.multi_sets * result_bytes) {
    return "the transaction's results do not match its operations";
  }
  for (std::size_t count = 0; count < layout_.multi_sets; ++count) {
    const ByteView result = body.substr(multi_header_bytes + count * result_bytes, result_bytes);
    if (wire::Reader(result).read_int() != std::to_underlying(wire::Opcode::set_data)) {
      return "the transaction has another result in the place of a setData result";
    }
    if (const std::string_view fault = judge_stat(result.substr(multi_header_bytes)); !fault.empty()) {
      return fault;
    }
  }
  return {};
}

}  // namespace quorate::client::load

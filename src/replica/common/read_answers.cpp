#include "replica/common/read_answers.hpp"

#include <algorithm>
#include <optional>
#include <variant>

#include "base/ensure.hpp"
#include "replica/common/prefetch.hpp"
#include "wire/zookeeper/jute.hpp"
#include "wire/zookeeper/requests.hpp"

namespace quorate::replica {
namespace {

// What goes along is bounded before it is known what will be there: few reads, of what is small now.
constexpr std::size_t frame_bytes_max = 1024;
constexpr std::size_t data_bytes_max = 4096;
constexpr std::size_t stat_reply_bytes = 100;

// A getData or exists without a watch; no other one is taken.
struct PlainRead {
  wire::RequestHeader header;
  bool is_exists = false;
  std::string_view path;
};

std::optional<PlainRead> plain_read(ByteView frame) {
  const auto header = wire::decode_header(frame);
  const wire::Opcode opcode = header ? wire::Opcode{header->type} : wire::Opcode::error;
  if (opcode != wire::Opcode::get_data && opcode != wire::Opcode::exists) {
    return std::nullopt;
  }
  wire::DecodeScratch scratch;
  wire::Request request;
  if (wire::decode_request(opcode, frame.substr(wire::request_header_bytes), scratch, request) != tree::Status::ok) {
    return std::nullopt;
  }
  const auto& wanted = std::get<wire::PathWatchRequest>(request);
  return wanted.watch
             ? std::nullopt
             : std::optional(PlainRead{
                   .header = *header, .is_exists = opcode == wire::Opcode::exists, .path = named(wanted.path)});
}

// How long the reply will be; nothing: it may be long.
std::optional<std::size_t> reply_bytes(const tree::Tree& tree, const PlainRead& read, std::string_view written) {
  const auto znode = read.is_exists ? std::nullopt : tree.find(read.path);
  const std::size_t data_bytes = znode ? znode->data.size() : 0;
  const bool is_small = read.is_exists || (znode ? data_bytes <= data_bytes_max : read.path == written);
  return is_small ? std::optional(stat_reply_bytes + data_bytes) : std::nullopt;
}

}  // namespace

Access access_to(const tree::Tree& tree, tree::CredentialsView credentials, std::string_view path) {
  const auto znode = tree.find(path);
  if (!znode) {
    return Access::absent;
  }
  return tree.allows(znode->acl, tree::permission::read, credentials) ? Access::granted : Access::denied;
}

void answer_data(std::string& out, const tree::Tree& tree, tree::CredentialsView credentials, wire::ReplyHeader header,
                 std::string_view path) {
  const auto znode = tree.find(path);
  if (znode && tree.allows(znode->acl, tree::permission::read, credentials)) {
    wire::encode_data_reply(out, header, znode->data, znode->stat);
    return;
  }
  header.status = znode ? tree::Status::no_auth : tree::Status::no_node;
  wire::encode_header_only(out, header);
}

void answer_exists(std::string& out, const tree::Tree& tree, tree::CredentialsView credentials,
                   wire::ReplyHeader header, std::string_view path) {
  const auto znode = tree.find(path);
  if (znode && tree.allows(znode->acl, tree::permission::read, credentials)) {
    wire::encode_stat_reply(out, header, znode->stat);
    return;
  }
  header.status = path.find('\0') != std::string_view::npos ? tree::Status::bad_arguments
                  : znode                                   ? tree::Status::no_auth
                                                            : tree::Status::no_node;
  wire::encode_header_only(out, header);
}

ReadsBehind reads_behind(ByteView input, const tree::Tree& tree, std::string_view written, std::string_view excluded) {
  ReadsBehind found{.frames = input.substr(0, 0)};
  for (ByteView rest = input; found.count < reads_behind_max && rest.size() >= length_bytes; ++found.count) {
    const std::int32_t length = wire::Reader(rest).read_int();
    if (length < 0 || static_cast<std::size_t>(length) > std::min(rest.size() - length_bytes, frame_bytes_max)) {
      break;
    }
    const std::optional<PlainRead> read = plain_read(rest.substr(length_bytes, static_cast<std::size_t>(length)));
    if (read && found.count == 0) {
      prefetch_reads(tree, input);
    }
    const std::optional<std::size_t> reply = read ? reply_bytes(tree, *read, written) : std::nullopt;
    if (!reply || (!excluded.empty() && read->path.starts_with(excluded))) {
      break;
    }
    rest.remove_prefix(length_bytes + static_cast<std::size_t>(length));
    found.frames = input.substr(0, input.size() - rest.size());
    found.bytes += length_bytes + static_cast<std::size_t>(length) + *reply;
  }
  return found;
}

void answer_next(std::string& out, const tree::Tree& tree, tree::CredentialsView credentials, Zxid zxid,
                 ByteView& frames, tree::Status refusal) {
  const auto length = static_cast<std::size_t>(wire::Reader(frames).read_int());
  const std::optional<PlainRead> read = plain_read(frames.substr(length_bytes, length));
  ensure(read.has_value(), "only plain reads go with a write");
  frames.remove_prefix(length_bytes + length);
  wire::ReplyHeader header{.xid = read->header.xid, .zxid = zxid};
  if (refusal != tree::Status::ok) {
    header.status = refusal;
    wire::encode_header_only(out, header);
    return;
  }
  (read->is_exists ? answer_exists : answer_data)(out, tree, credentials, header, read->path);
}

}  // namespace quorate::replica

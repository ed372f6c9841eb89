// What a stranger can send to the quorum port: greetings, frames, and their contents. The first byte says which; the
// checksums are mended, so that what lies behind them is reached as well.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "replicated_log/formats/packing.hpp"
#include "replicated_log/formats/peer/founding_payload.hpp"
#include "replicated_log/formats/peer/listed_payload.hpp"
#include "replicated_log/formats/peer/peer_frame.hpp"
#include "replicated_log/formats/peer/peer_hello.hpp"
#include "replicated_log/formats/peer/peer_payload.hpp"
#include "support/base/checksum.hpp"
#include "support/base/ensure.hpp"

namespace {

using quorate::Blob;
using quorate::ByteView;
using quorate::ensure;
namespace formats = quorate::formats;

void read_greetings(ByteView bytes) {
  if (const auto hello = formats::decode_hello(bytes); hello && *hello) {
    std::string again;
    formats::encode_hello(again, (*hello)->value);
    ensure((*hello)->bytes <= bytes.size() && again.size() <= (*hello)->bytes, "a hello ends inside its bytes");
  }
  if (const auto answer = formats::decode_hello_answer(bytes); answer && *answer) {
    std::string again;
    formats::encode_hello_answer(again, (*answer)->value);
    ensure((*answer)->bytes <= bytes.size() && again.size() <= (*answer)->bytes, "an answer ends inside its bytes");
  }
}

void read_frames(ByteView bytes, formats::Lane lane) {
  formats::FrameReader reader(lane, 0);
  std::ranges::copy(bytes, reader.room(bytes.size()).begin());
  reader.received(bytes.size());
  for (auto frame = reader.next(); frame && *frame; frame = reader.next()) {
    (void)formats::decode_peer_message(**frame);
  }
}

void read_payload(const formats::Frame& frame) {
  // FrameReader refuses a longer payload before any decoder sees it.
  if (const formats::FrameRule* const rule = formats::find_frame_rule(frame.type);
      rule != nullptr && frame.payload.size() > rule->payload_bytes_max) {
    return;
  }
  std::string again;
  formats::FrameCounter counter;
  if (frame.type == formats::FrameType::founding) {
    const auto message = formats::decode_founding_message(frame);
    if (!message) {
      return;
    }
    formats::encode_founding_message(again, *message, counter);
  } else if (frame.type == formats::FrameType::listed_servers) {
    const auto listed = formats::decode_listed_servers(frame);
    if (!listed) {
      return;
    }
    formats::encode_listed_servers(again, *listed, counter);
  } else {
    const auto message = formats::decode_peer_message(frame);
    if (!message) {
      return;
    }
    ensure(formats::frame_type_of(*message) == frame.type, "a frame's type is its message's");
    formats::EncodedEntries entries;
    formats::encode_peer_message(again, *message, counter, entries);
  }
  // Batches may be cut otherwise than we would cut them.
  ensure(frame.type == formats::FrameType::append_request || frame.type == formats::FrameType::repair_entries ||
             ByteView(again).substr(formats::frame_header_bytes) == frame.payload.view(),
         "a message has one encoding");
}

std::string summed_greeting(ByteView bytes) {
  std::string copy(bytes);
  if (copy.size() >= 20) {
    formats::put_little(copy.data() + 16, static_cast<std::uint32_t>(copy.size()));
    formats::put_little(copy.data() + 8, quorate::checksum(ByteView(copy).substr(16)));
  }
  return copy;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) {
    return 0;
  }
  const std::vector<char> exact(data + 1, data + size);
  const ByteView bytes(exact.data(), exact.size());
  switch (data[0]) {
    case 0:
      read_greetings(bytes);
      read_greetings(summed_greeting(bytes));
      break;
    case 1:
    case 2:
    case 3:
      read_frames(bytes, static_cast<formats::Lane>(data[0]));
      break;
    default:
      read_payload({.type = static_cast<formats::FrameType>(data[0]), .payload = Blob::copy(bytes)});
  }
  return 0;
}

#include "zookeeper/wire/disk/journal_packing.hpp"

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "replicated_log/formats/disk/snapshot_format.hpp"
#include "support/base/checksum.hpp"
#include "zookeeper/wire/disk/journal_format.hpp"
#include "zookeeper/wire/packing.hpp"

namespace quorate::wire {
namespace {

// These give the Bloom filter a false positive rate of about 1%.
constexpr std::size_t filter_bits_a_key = 10;
constexpr std::uint64_t filter_probes = 7;
// Only this many ancestors of a path, from the root down, go into the filter. This bounds the hashing per path.
constexpr std::size_t ancestors_max = 16;

constexpr std::size_t checksum_bytes = sizeof(std::uint64_t);

std::uint64_t key_as_changed(std::string_view path) {
  return checksum(path, 0);
}

std::uint64_t key_as_ancestor(std::string_view path) {
  return checksum(path, 1);
}

// Visits up to ancestors_max ancestors, starting at the root. Returns false if there are more.
template <class Visit>
bool for_each_ancestor(std::string_view path, Visit visit) {
  std::size_t end = path.size() > 1 ? 0 : std::string_view::npos;
  for (std::size_t count = 0; end != std::string_view::npos && count < ancestors_max; ++count) {
    visit(path.substr(0, std::max<std::size_t>(end, 1)));
    end = path.find('/', end + 1);
  }
  return end == std::string_view::npos;
}

std::size_t bit_of(std::uint64_t key, std::uint64_t probe, std::size_t filter_bytes) {
  return ((key & UINT32_MAX) + (probe * (key >> 32U))) % (8 * filter_bytes);
}

bool may_have(ByteView filter, std::uint64_t key) {
  for (std::uint64_t probe = 0; probe < filter_probes; ++probe) {
    const std::size_t bit = bit_of(key, probe, filter.size());
    if ((static_cast<unsigned char>(filter[bit / 8]) & (1U << (bit % 8))) == 0) {
      return false;
    }
  }
  return true;
}

bool may_have_changes_below(ByteView filter, std::string_view path) {
  std::string_view deepest;
  std::size_t count = 0;
  const bool is_whole = for_each_ancestor(path, [&](std::string_view ancestor) {
    deepest = ancestor;
    ++count;
  });
  return may_have(filter, key_as_ancestor(is_whole && count < ancestors_max ? path : deepest));
}

std::optional<std::vector<std::uint64_t>> keys_of(ByteView entries) {
  std::vector<std::uint64_t> keys;
  std::string_view last_parent;  // Includes the trailing slash.
  JournalEntry entry;
  JournalChange change;
  while (!entries.empty()) {
    if (!take_journal_entry(entries, entry)) {
      return std::nullopt;
    }
    while (!entry.changes.empty()) {
      if (!take_journal_change(entry.changes, change)) {
        return std::nullopt;
      }
      keys.push_back(key_as_changed(change.path));
      const std::string_view parent = change.path.substr(0, change.path.rfind('/') + 1);
      if (change.path.size() > 1 && std::exchange(last_parent, parent) != parent) {
        for_each_ancestor(change.path, [&keys](std::string_view each) { keys.push_back(key_as_ancestor(each)); });
      }
    }
  }
  std::ranges::sort(keys);
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
  return keys;
}

std::string filter_of(const std::vector<std::uint64_t>& keys) {
  constexpr std::size_t bytes_min = 8;
  std::string filter(bytes_min + (keys.size() * filter_bits_a_key / 8), '\0');
  for (const std::uint64_t key : keys) {
    for (std::uint64_t probe = 0; probe < filter_probes; ++probe) {
      const std::size_t bit = bit_of(key, probe, filter.size());
      filter[bit / 8] = static_cast<char>(static_cast<unsigned char>(filter[bit / 8]) | (1U << (bit % 8)));
    }
  }
  return filter;
}

}  // namespace

std::optional<std::string> pack_journal_body(ByteView body, int compression_level) {
  ByteView entries = body;
  std::vector<std::string_view> excluded;
  const auto keys = take_journal_exclusions(entries, excluded) ? keys_of(entries) : std::nullopt;
  if (!keys) {
    return std::nullopt;
  }
  const ByteView exclusions = body.substr(0, body.size() - entries.size());
  const std::string filter = filter_of(*keys);
  std::string packed(checksum_bytes, '\0');
  Packer packer(packed);
  packer.write_fixed32(static_cast<std::uint32_t>(exclusions.size()));
  packer.write_fixed32(static_cast<std::uint32_t>(filter.size()));
  packed.append(exclusions).append(filter);
  put_little(packed.data(), checksum(ByteView(packed).substr(checksum_bytes)));
  formats::encode_block(packed, body, compression_level);
  return packed;
}

std::size_t journal_index_bytes(ByteView head) {
  Unpacker lengths(head.substr(std::min(head.size(), checksum_bytes)));
  const std::size_t exclusions = lengths.read_fixed32();
  return journal_index_head_bytes + exclusions + lengths.read_fixed32();
}

Result<std::string> unpack_journal_body(ByteView packed) {
  const ByteView rest = packed.substr(std::min(packed.size(), journal_index_bytes(packed)));
  const Result<formats::BlockFrame> frame = formats::peek_block(rest);
  if (!frame || frame->bytes != rest.size() || frame->raw_bytes > journal_packed_bytes_max) {
    return failure(ErrorCode::corrupt, "a packed journal block does not decode");
  }
  return formats::open_block(*frame);
}

std::optional<ByteView> body_without(ByteView index, std::string_view path, bool is_recursive) {
  if (index.size() != journal_index_bytes(index) ||
      get_little<std::uint64_t>(index.data()) != checksum(index.substr(checksum_bytes))) {
    return std::nullopt;
  }
  const std::size_t exclusions = get_little<std::uint32_t>(index.data() + checksum_bytes);
  const ByteView filter = index.substr(journal_index_head_bytes + exclusions);
  if (filter.empty() || may_have(filter, key_as_changed(path)) ||
      (is_recursive && may_have_changes_below(filter, path))) {
    return std::nullopt;
  }
  return index.substr(journal_index_head_bytes, exclusions);
}

}  // namespace quorate::wire

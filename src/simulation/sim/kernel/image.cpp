#include "simulation/sim/kernel/image.hpp"

#include <algorithm>
#include <cstring>
#include <utility>

#include "support/base/ensure.hpp"

namespace quorate::sim {
namespace {

constexpr std::array<char, Image::sector_bytes> zeros{};

// All bytes are zero if the first one is zero and each byte equals the next.
bool is_zero(ByteView bytes) {
  return bytes.empty() || (bytes.front() == '\0' && std::memcmp(bytes.data(), bytes.data() + 1, bytes.size() - 1) == 0);
}

// Quickly trims some trailing zeros. It drops the second half of the bytes while that half is all zeros, and stops at
// the size of a sector.
ByteView without_blank_end(ByteView bytes) {
  while (bytes.size() > Image::sector_bytes && is_zero(bytes.substr(bytes.size() / 2))) {
    bytes.remove_suffix(bytes.size() - bytes.size() / 2);
  }
  return is_zero(bytes) ? ByteView{} : bytes;
}

}  // namespace

std::string Image::bytes() const {
  std::string all(size_, '\0');
  (void)read(0, all);
  return all;
}

std::size_t Image::read(std::size_t offset, std::span<char> into) const {
  ensure(offset <= size_, "a read begins inside of the file");
  into = into.first(std::min(into.size(), size_ - offset));
  std::size_t done = 0;
  while (done < into.size()) {
    const std::size_t skipped = (offset + done) % sector_bytes;
    const std::size_t length = std::min(into.size() - done, sector_bytes - skipped);
    const SharedSector& sector = sectors_[(offset + done) / sector_bytes];
    std::memcpy(into.data() + done, (sector ? sector->bytes.data() : zeros.data()) + skipped, length);
    done += length;
  }
  return done;
}

void Image::resize(std::size_t size) {
  const std::size_t kept = size % sector_bytes;
  if (size < size_ && kept != 0 && sectors_[size / sector_bytes]) {
    put(size, ByteView(zeros.data(), sector_bytes - kept), true);
  }
  sectors_.resize((size + sector_bytes - 1) / sector_bytes);
  size_ = size;
}

// Writes bytes that lie within one sector. `is_blank` says that they are all zeros.
void Image::put(std::size_t offset, ByteView from, bool is_blank) {
  SharedSector& sector = sectors_[offset / sector_bytes];
  if (is_blank && (!sector || from.size() == sector_bytes)) {
    sector.reset();
    return;
  }
  const bool is_whole = from.size() == sector_bytes;
  if (!sector || sector->use_count() > 1) {
    const SharedSector old = std::exchange(sector, SharedSector(new Sector));
    if (!is_whole) {
      sector->bytes = old ? old->bytes : zeros;
    }
  }
  std::memcpy(sector->bytes.data() + offset % sector_bytes, from.data(), from.size());
}

void Image::write(std::size_t offset, ByteView from) {
  ensure(offset + from.size() <= size_, "a write lies inside the file");
  std::size_t filled = without_blank_end(from).size();
  while (!from.empty()) {
    if (filled == 0 && offset % sector_bytes == 0) {
      const std::size_t blank = from.size() / sector_bytes;
      std::fill_n(sectors_.begin() + static_cast<std::ptrdiff_t>(offset / sector_bytes), blank, nullptr);
      from.remove_prefix(blank * sector_bytes);
      offset += blank * sector_bytes;
      if (from.empty()) {
        break;
      }
    }
    const std::size_t length = std::min(from.size(), sector_bytes - offset % sector_bytes);
    put(offset, from.substr(0, length), filled == 0);
    from.remove_prefix(length);
    filled -= std::min(filled, length);
    offset += length;
  }
}

void Image::copy(const Image& from, std::size_t start, std::size_t end) {
  ensure(end <= size_ && end <= from.size_, "the copied range lies inside both images");
  while (start < end) {
    const std::size_t place = start / sector_bytes;
    const std::size_t next = std::min(end, (place + 1) * sector_bytes);
    const SharedSector& sector = from.sectors_[place];
    if (next - start == sector_bytes) {
      sectors_[place] = sector;
    } else {
      put(start, ByteView((sector ? sector->bytes.data() : zeros.data()) + start % sector_bytes, next - start),
          !sector);
    }
    start = next;
  }
}

}  // namespace quorate::sim

#pragma once

// The bytes of one simulated file, stored by sector. To save memory, all-zero sectors are not stored, and copies share
// sectors until they are written. That pays off because log files are mostly zeros, and a file's durable image mostly
// equals its cached image.

#include <array>
#include <boost/smart_ptr/intrusive_ptr.hpp>
#include <boost/smart_ptr/intrusive_ref_counter.hpp>
#include <cstddef>
#include <span>
#include <string>
#include <vector>

#include "support/base/bytes.hpp"

namespace quorate::sim {

class Image {
 public:
  static constexpr std::size_t sector_bytes = 512;

  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] std::string bytes() const;
  // Reads up to the end of the file, and returns the number of bytes read. `offset` must not exceed size().
  std::size_t read(std::size_t offset, std::span<char> into) const;

  // Any added bytes are zeros.
  void resize(std::size_t size);
  // The written range must lie inside the file.
  void write(std::size_t offset, ByteView from);
  // Copies the bytes [start, end), which must lie inside both images.
  void copy(const Image& from, std::size_t start, std::size_t end);

 private:
  // The reference count is not atomic, because a simulation runs on one thread.
  struct Sector : boost::intrusive_ref_counter<Sector, boost::thread_unsafe_counter> {
    std::array<char, sector_bytes> bytes;
  };
  using SharedSector = boost::intrusive_ptr<Sector>;

  void put(std::size_t offset, ByteView from, bool is_blank);

  std::size_t size_ = 0;
  std::vector<SharedSector> sectors_;  // A null pointer is a sector of zeros. Bytes beyond size_ are always zero.
};

}  // namespace quorate::sim

#include "support/base/bytes.hpp"

namespace quorate {

Blob Blob::adopt(std::string&& bytes) {
  Blob blob;
  blob.holder_ = new Holder{.owners = 1, .bytes = std::move(bytes)};
  blob.view_ = blob.holder_->bytes;
  return blob;
}

Blob Blob::copy(ByteView bytes) {
  return adopt(std::string(bytes));
}

}  // namespace quorate

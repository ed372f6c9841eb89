#pragma once

#include <cstddef>

#include "zookeeper/history/entry_reader.hpp"
#include "zookeeper/http_api/reads/read_gate.hpp"

namespace quorate::http_api {

// Answers one `GET history` with the caller's permissions (H-501). It blocks, so it belongs on the executor.
class HistoryCall {
 public:
  // The listing's range is taken from the call's parameters.
  HistoryCall(ReadGate& gate, ApiCall call, history::Listing listing);

  void answer();

 private:
  // Returns false after refusing the call.
  [[nodiscard]] bool find_range();
  [[nodiscard]] zk::Result<void> write_row(history::EntryReader& reader, const history::Entry& entry);
  [[nodiscard]] zk::Result<void> write_entry(history::EntryReader& reader, const history::Entry& entry);

  const Clock& clock_;
  const ApiCall call_;
  history::Listing listing_;
  const history::PageSource pages_;  // A failure has already refused the call.
  const std::size_t rows_max_;
  const std::size_t parts_max_;
  const std::size_t data_bytes_max_;  // For each value.
  JsonWriter json_{JsonStyle::compact};
};

}  // namespace quorate::http_api

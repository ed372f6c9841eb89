#include <algorithm>
#include <atomic>
#include <fmt/format.h>
#include <memory>
#include <optional>
#include <utility>

#include "base/text.hpp"
#include "net/clock.hpp"
#include "server/admin/http/admin_router.hpp"
#include "server/disk/snapshot_order.hpp"
#include "server/process/logging.hpp"
#include "server/process/worker.hpp"
#include "storage/posix_disk.hpp"

namespace quorate::server {

namespace {

using net::http::BodySink;
using net::http::Responder;

constexpr std::uint64_t snapshot_piece_bytes = 256U << 10;  // The most that a download holds in memory.

// A download in progress, used only on the reading thread. The open file stays readable even if the snapshot is purged.
struct SnapshotDownload {
  std::unique_ptr<storage::File> file;
  std::uint64_t bytes = 0;
  std::uint64_t sent = 0;
  std::shared_ptr<std::atomic<std::int64_t>> end_seconds;

  void send_piece(const BodySink& sink) {
    std::string piece(std::min(snapshot_piece_bytes, bytes - sent), '\0');
    const Result<std::size_t> got = file->read(sent, piece);
    if (!got || *got != piece.size()) {
      log_warning("cannot send the snapshot: " + (got ? "the file ends early" : got.error().message));
      return;  // Dropping the sink without sending resets the connection.
    }
    sent += piece.size();
    if (sent == bytes) {
      *end_seconds = raw(net::wall_now()) / 1000;
    }
    sink.send(std::move(piece));
  }
};

// A request passes from the HTTP thread to the main loop, which orders the snapshot, and on to a thread that reads the
// file, so that neither of the first two waits for the disk.
class SnapshotCommand {
 public:
  explicit SnapshotCommand(AdminRouter& router) : router_(router) {}

  void handle(const net::http::Request& request, const Responder& responder) {
    if (!router_.config().admin.is_snapshot_enabled) {
      responder.send(command_response("snapshot", 503, "admin.snapshot.enabled is false"));
      return;
    }
    if (net::monotonic_now() < next_allowed_) {
      responder.send(
          command_response("snapshot", 429, "the last snapshot is more recent than admin.rateLimiterIntervalInMS"));
      return;
    }
    if (!reader_) {
      reader_.emplace("backup", Worker::Priority::background);
    }
    const bool streams = lower(request.parameter("streaming").value_or("true")) == "true";
    const bool is_posted = router_.loop().post([this, responder, streams](LoopView& loop) {
      loop.snapshot_order.place(
          [this, responder, streams](Result<OrderedSnapshot> snapshot) {
            take(std::move(snapshot), responder, streams);
          },
          [responder] { responder.note_progress(); }, loop.now);
    });
    if (!is_posted) {
      responder.send(command_response("snapshot", 503, "this server is not serving"));
    }
  }

 private:
  // On the main loop.
  void take(Result<OrderedSnapshot> snapshot, const Responder& responder, bool streams) {
    if (!snapshot) {
      const ErrorCode code = snapshot.error().code;
      const int status = code == ErrorCode::busy ? 429 : code == ErrorCode::refused ? 503 : 500;
      responder.send(command_response("snapshot", status, snapshot.error().message));
      return;
    }
    next_allowed_ = after_ms(net::monotonic_now(), router_.config().admin.rate_limit_ms);
    reader_->post(
        [this, snapshot = std::move(*snapshot), responder, streams] { responder.send(respond(snapshot, streams)); });
  }

  // On the reading thread.
  net::http::Response respond(const OrderedSnapshot& snapshot, bool streams) {
    Result<std::unique_ptr<storage::File>> file = storage::open_for_reading(snapshot.path);
    const Result<std::uint64_t> bytes = file ? (*file)->size() : std::unexpected(file.error());
    if (!bytes) {
      return command_response("snapshot", 500, bytes.error().message);
    }
    net::http::Response response = streams ? net::http::Response{.content_type = "application/octet-stream"}
                                           : command_response("snapshot", 200, "");
    response.headers.push_back({.name = "last_zxid", .value = fmt::format("0x{:x}", raw(snapshot.zxid))});
    response.headers.push_back({.name = "snapshot_size", .value = std::to_string(*bytes)});
    if (streams) {
      const auto download = std::make_shared<SnapshotDownload>(
          SnapshotDownload{.file = std::move(*file), .bytes = *bytes, .end_seconds = router_.backup_seconds()});
      response.headers.push_back({.name = "Content-Disposition", .value = "attachment; filename=quorate.snapshot"});
      response.stream_bytes = *bytes;
      response.stream = [this, download](BodySink sink) {
        reader_->post([download, sink = std::move(sink)] { download->send_piece(sink); });
      };
    }
    return response;
  }

  AdminRouter& router_;
  std::atomic<MonoTime> next_allowed_{};
  std::optional<Worker> reader_;  // Created by the first request.
};

}  // namespace

void add_snapshot_command(AdminRouter& router) {
  const auto command = std::make_shared<SnapshotCommand>(router);
  router.add_command({.names = {"snapshot", "snap"},
                      .access = Access::super_user,
                      .handler = [command](const net::http::Request& request, const Responder& responder) {
                        command->handle(request, responder);
                      }});
  router.add_command(
      {.names = {"restore", "rest"},
       .method = "POST",
       .access = Access::super_user,
       .handler = [](const net::http::Request&, const Responder& responder) {
         responder.send(command_response("restore", 503, "a running server cannot be restored; use quorate restore"));
       }});
}

}  // namespace quorate::server

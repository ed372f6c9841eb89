#include "zookeeper/history/undo/offers.hpp"

namespace quorate::history {

UndoScope scope_of(const Entry& entry) {
  return {.path = entry.top,
          .to = entry.first().position.zxid - 1,
          .through = entry.last().position.zxid,
          .session = entry.session};
}

Offers offers_for(const Entry& entry, const Effect& effect) {
  Offers offers;
  if (entry.first().cause != zk::ChangeCause::request) {
    return offers;
  }
  if (effect.deleted + effect.created + effect.changed > 0) {
    offers.undo = scope_of(entry);
    // The session's other deletes have entries of their own in this listing, which are undone in their turn. Outside
    // the scope's path, they could make the undo keep the znodes that resemble them.
    if ((effect.created > 0 || (effect.changed > 0 && entry.is_followed_by_delete)) && !entry.other_deletes.empty()) {
      offers.undo->path = common_top(entry.top, entry.other_deletes);
    }
  }
  if (effect.transient > 0 || (effect.deleted > 0 && effect.created + effect.changed > 0)) {
    offers.restore = scope_of(entry);
    offers.restore->only = zk::ChangeType::deleted;
  }
  return offers;
}

std::optional<UndoScope> offer_for_part(const Entry& entry, const Footprint& change) {
  if (change.cause != zk::ChangeCause::request || change.before == change.after) {
    return std::nullopt;
  }
  UndoScope part = scope_of(entry);
  part.path = change.path;
  if (change.type != zk::ChangeType::deleted) {
    part.to = change.position.zxid - 1;
  }
  if (change.type != zk::ChangeType::created) {
    part.through = change.position.zxid;
    part.only = change.type;
  }
  return part;
}

}  // namespace quorate::history

package io.bowline.raft.examples.recipes;

import io.bowline.raft.examples.recipes.Bookings.Claim;
import io.bowline.raft.examples.recipes.Bookings.Feed;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.Reply;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// The sequential model of [Bookings]. Immutable.
///
/// @param now the replicated time, in nanoseconds
/// @param seats the taken seats, in the order in which their holds began
record BookingsModel(long now, Map<String, Hold> seats, List<String> events) {
  static final BookingsModel EMPTY = new BookingsModel(0, Map.of(), List.of());

  /// A booking is a hold that never expires.
  record Hold(String guest, long deadline) {}

  BookingsModel at(long nanos) {
    var state = new BookingsModel(nanos, seats, events);
    for (var seat : seats.entrySet()) {
      if (seat.getValue().deadline() <= nanos) {
        state = state.free(seat.getKey());
      }
    }
    return state;
  }

  BookingsModel after(Command command) {
    if (command.is(Bookings.HOLD) && isFree(command.request(Bookings.HOLD))) {
      return take(command.request(Bookings.HOLD), now + Duration.ofSeconds(2).toNanos(), " held");
    }
    if (command.is(Bookings.BOOK) && isHeld(command.request(Bookings.BOOK))) {
      return take(command.request(Bookings.BOOK), Long.MAX_VALUE, " booked");
    }
    return this;
  }

  static Reply reply(BookingsModel before, BookingsModel after, Command command) {
    if (command.is(Bookings.HOLD)) {
      return Bookings.HOLD.reply(before.isFree(command.request(Bookings.HOLD)));
    }
    if (command.is(Bookings.BOOK)) {
      return Bookings.BOOK.reply(after.isHeld(command.request(Bookings.BOOK)));
    }
    return Reply.tick();
  }

  Feed feed(long seen) {
    List<String> page = events.stream().skip(seen).limit(100).toList();
    return new Feed(seen + page.size(), page);
  }

  long millisLeft(String seat) {
    Hold hold = seats.get(seat);
    boolean expires = hold != null && hold.deadline() != Long.MAX_VALUE;
    return expires ? Duration.ofNanos(hold.deadline() - now).toMillis() : 0;
  }

  private boolean isFree(Claim claim) {
    return !seats.containsKey(claim.seat());
  }

  private boolean isHeld(Claim claim) {
    return !isFree(claim) && seats.get(claim.seat()).guest().equals(claim.guest());
  }

  private BookingsModel take(Claim claim, long deadline, String event) {
    Map<String, Hold> changed = new LinkedHashMap<>(seats);
    changed.put(claim.seat(), new Hold(claim.guest(), deadline));
    return with(changed, claim.seat() + event);
  }

  private BookingsModel free(String seat) {
    Map<String, Hold> changed = new LinkedHashMap<>(seats);
    changed.remove(seat);
    return with(changed, seat + " free");
  }

  private BookingsModel with(Map<String, Hold> changed, String event) {
    return new BookingsModel(
        now, changed, Stream.concat(events.stream(), Stream.of(event)).toList());
  }
}

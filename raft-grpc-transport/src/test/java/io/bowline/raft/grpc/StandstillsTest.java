package io.bowline.raft.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.grpc.Standstills.Place;
import io.bowline.raft.grpc.Standstills.Seen;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class StandstillsTest {
  private final Standstills<Integer> standstills = new Standstills<>();
  private final Map<Integer, Seen> room = new HashMap<>();

  private void line(int length) {
    room.put(0, new Seen(Place.HAS_TURN, 0));
    IntStream.range(1, length).forEach(i -> room.put(i, new Seen(Place.WAITS, 0)));
  }

  /** Those that so many sweeps close. */
  private List<Integer> sweep(int times) {
    List<Integer> closed = new ArrayList<>();
    for (int i = 0; i < times; i++) {
      standstills.sweep(room).ifPresent(closed::add);
      closed.forEach(room::remove);
    }
    return closed;
  }

  @Test
  void aLongLineThatMovesLosesNobody() {
    line(40);

    for (int turn = 0; turn < 40; turn++) {
      room.put(turn, new Seen(Place.HAS_TURN, 0));
      assertThat(sweep(Standstills.SWEEPS - 1)).isEmpty();
      room.put(turn, new Seen(Place.FREE, 1));
    }
  }

  @Test
  void ofALineThatStandsOneGoesWithEachSweep() {
    line(40);

    assertThat(sweep(Standstills.SWEEPS)).isEmpty();
    assertThat(sweep(40)).hasSize(40);
  }

  @Test
  void messagesOfOthersDoNotKeepALineThatStands() {
    line(3);

    for (int mark = 0; mark < Standstills.SWEEPS + 3; mark++) {
      room.put(8, new Seen(Place.FREE, mark));
      room.put(9, new Seen(Place.UNREAD, mark));
      sweep(1);
    }

    assertThat(room).containsOnlyKeys(8, 9);
  }

  @Test
  void aLineThatMovesDoesNotKeepOneThatReadsNothing() {
    room.put(9, new Seen(Place.UNREAD, 0));

    for (int mark = 0; mark <= Standstills.SWEEPS; mark++) {
      room.put(0, new Seen(Place.HAS_TURN, mark));
      sweep(1);
    }

    assertThat(room).containsOnlyKeys(0);
  }
}

package io.bowline.raft.grpc.internal.peer;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests [PartWindow] on a simulated link with an unbounded queue.
class PartWindowTest {
  private static final long MILLI = 1_000_000;
  private static final long RUN_MILLIS = 120_000;

  private static final class Sender {
    final PartWindow window = new PartWindow();
    final ArrayDeque<Long> ackTimes = new ArrayDeque<>();
    long acknowledged;
  }

  /// The round trip changes after ten seconds.
  @ParameterizedTest
  @CsvSource({
    "1, 500, 1, 1",
    "2, 500, 1, 1",
    "4, 500, 20, 20",
    "1, 12500, 300, 300",
    "1, 12500, 20, 150"
  })
  void partsFillTheLinkButNotItsQueue(int streams, long bytesPerMilli, long before, long after) {
    List<Sender> senders = Stream.generate(Sender::new).limit(streams).toList();
    long freeAt = 0;
    long longestQueue = 0;

    for (long now = 0; now < RUN_MILLIS * MILLI; now += MILLI) {
      for (Sender sender : senders) {
        while (!sender.ackTimes.isEmpty() && sender.ackTimes.element() <= now) {
          sender.ackTimes.remove();
          sender.window.onAcknowledged(++sender.acknowledged, now);
          freeAt = fill(sender, now, freeAt, bytesPerMilli, now < 10_000 * MILLI ? before : after);
        }
        freeAt = fill(sender, now, freeAt, bytesPerMilli, now < 10_000 * MILLI ? before : after);
      }
      longestQueue = Math.max(longestQueue, freeAt - now);
    }

    assertThat(longestQueue).isLessThan(600 * MILLI);
    long parts = senders.stream().mapToLong(sender -> sender.acknowledged).sum();
    assertThat(parts * EntrySplitter.PART_BYTES).isGreaterThan(bytesPerMilli * RUN_MILLIS * 3 / 4);
  }

  /// Nine parts hold a command of 256 KiB.
  @ParameterizedTest
  @CsvSource({"12500, 100, 9, 10", "12500, 1, 1, 1", "100, 100, 1, 2"})
  void onlyAFastAndDistantLinkKeepsPartOfItsWindowWhileIdle(
      long bytesPerMilli, long roundTripMillis, int least, int most) {
    Sender sender = new Sender();
    long now = 0;
    for (long freeAt = 0; now < 10_000 * MILLI; ) {
      freeAt = fill(sender, now, freeAt, bytesPerMilli, roundTripMillis);
      now = sender.ackTimes.remove();
      sender.window.onAcknowledged(++sender.acknowledged, now);
    }
    while (!sender.ackTimes.isEmpty()) {
      now = sender.ackTimes.remove();
      sender.window.onAcknowledged(++sender.acknowledged, now);
    }

    fill(sender, now + 60_000 * MILLI, 0, bytesPerMilli, roundTripMillis);

    assertThat(sender.ackTimes).hasSizeBetween(least, most);
  }

  @Test
  void slowLinkStartsAgainWithOnePart() {
    PartWindow window = new PartWindow();
    window.onSent(0);
    window.onAcknowledged(1, 300 * MILLI);

    window.onSent(60_000 * MILLI);

    assertThat(window.isFull()).isTrue();
  }

  /// Sends parts until the window is full, and returns when the link will be free again.
  private static long fill(Sender sender, long now, long freeAt, long rate, long roundTripMillis) {
    long end = Math.max(freeAt, now);
    while (!sender.window.isFull()) {
      sender.window.onSent(now);
      end += EntrySplitter.PART_BYTES * MILLI / rate;
      sender.ackTimes.add(end + roundTripMillis * MILLI);
    }
    return end;
  }
}

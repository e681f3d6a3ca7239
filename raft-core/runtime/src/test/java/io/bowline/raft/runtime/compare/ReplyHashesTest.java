package io.bowline.raft.runtime.compare;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.runtime.compare.HashReport.Window;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/// Tests that windows with equal indexes have equal hashes, whatever each replica went through.
class ReplyHashesTest {
  private static final long SECOND = 1_000_000_000L;

  private static ReplyHashes enabled() {
    ReplyHashes hashes = new ReplyHashes();
    hashes.enable(
        new ReplyHashes.Listener() {
          @Override
          public void onBatchApplied(boolean hasNewReplies) {}

          @Override
          public void onRestored() {}
        });
    return hashes;
  }

  @Test
  void restoresAndCodecFailuresNeverChangeTheHashOfACommonWindow() {
    int common = 0;
    for (int seed = 0; seed < 200; seed++) {
      SplittableRandom random = new SplittableRandom(seed);
      ReplyHashes steady = enabled();
      ReplyHashes troubled = enabled();
      long time = 0;
      long restoreAt = random.nextInt(300);
      for (long index = 1; index <= 400; index++) {
        time += random.nextLong(SECOND / 8);
        boolean hasSession = random.nextBoolean();
        if (hasSession || steady.isSampled(time)) {
          steady.add(index, time, index * 31);
        }
        steady.onBatchApplied();
        if (index >= restoreAt && index < restoreAt + seed % 5) {
          troubled.onRestored();
        } else if (hasSession || troubled.isSampled(time)) {
          if (random.nextInt(100) == 0) {
            troubled.skip();
          } else {
            troubled.add(index, time, index * 31);
          }
        }
      }
      troubled.onBatchApplied();
      for (Window one : steady.windows()) {
        for (Window other : troubled.windows()) {
          if (one.firstIndex() == other.firstIndex() && one.lastIndex() == other.lastIndex()) {
            assertThat(other).as("seed %d", seed).isEqualTo(one);
            common++;
          }
        }
      }
    }
    assertThat(common).isGreaterThan(500);
  }

  @Test
  void keepsOnlyTheNewestWindows() {
    ReplyHashes hashes = enabled();
    LongStream.rangeClosed(1, 100).forEach(index -> hashes.add(index, index * 3 * SECOND, 0));
    hashes.onBatchApplied();

    assertThat(hashes.windows())
        .extracting(Window::firstIndex)
        .isEqualTo(LongStream.rangeClosed(54, 100).boxed().toList());
  }

  @Test
  void samplesAtMostEightRepliesASecond() {
    ReplyHashes hashes = enabled();

    assertThat(LongStream.range(0, 1_000).filter(i -> hashes.isSampled(i * 1_000_000))).hasSize(8);
    assertThat(new ReplyHashes().isSampled(0)).as("while disabled").isFalse();
  }

  /// Releases compare their hashes with each other.
  @Test
  void hashFunctionIsUnchanged() {
    ReplyHashes hashes = enabled();
    hashes.add(5, 0, 1);
    hashes.add(7, 2 * SECOND, 2);
    hashes.onBatchApplied();

    assertThat(hashes.windows()).containsExactly(new Window(5, 7, 0x91156775A91649C5L));
  }
}

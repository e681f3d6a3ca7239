package io.bowline.raft.runtime;

import static io.bowline.raft.runtime.exec.ManualEnvironment.MILLI;
import static io.bowline.raft.runtime.exec.ManualEnvironment.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.StateHash;
import io.bowline.raft.runtime.apply.CountingApplier;
import io.bowline.raft.runtime.exec.ManualEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import java.io.IOException;
import java.io.OutputStream;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class StateHashCallTest {
  private static final int CHUNK_BYTES = 64 << 10;

  private final ManualEnvironment environment = new ManualEnvironment();
  private final ComparableApplier machine = new ComparableApplier();
  private final List<Long> progress = new ArrayList<>();
  private ManuallySteppedNode node;

  private static final class ComparableApplier extends CountingApplier {
    byte[] body = {1, 2, 3};
    Runnable inOpen = () -> {};
    Runnable inCanonicalWrite = () -> {};
    int openViews;

    @Override
    public boolean isComparable() {
      return true;
    }

    @Override
    public CanonicalForm canonicalForm() {
      inOpen.run();
      openViews++;
      int commands = (int) count;
      return new CanonicalForm(
          4,
          new Captured() {
            @Override
            public void writeTo(OutputStream out) throws IOException {
              inCanonicalWrite.run();
              out.write(commands);
              out.write(body);
            }

            @Override
            public void close() {
              openViews--;
            }
          });
    }
  }

  @BeforeEach
  void start() throws StorageException {
    node = new ManuallySteppedNode(environment, machine);
    node.runtime.start();
    environment.advance(MILLI);
  }

  private CompletableFuture<Outcome<StateHash>> hash(long afterIndex) {
    return StateHashCall.start(node.runtime, afterIndex, SECOND, progress::add);
  }

  private Refusal refusal(CompletableFuture<Outcome<StateHash>> call) {
    environment.run();
    assertThat(call.getNow(null)).isInstanceOf(Outcome.NotCommitted.class);
    return ((Outcome.NotCommitted<StateHash>) call.join()).refusal();
  }

  @Test
  void hashesTheStateAtItsNoOpAndNotTheRestOfTheBatch() throws Exception {
    node.offer(1);
    CompletableFuture<Outcome<StateHash>> call = hash(0);
    node.offer(1);
    environment.run();

    byte[] digest = MessageDigest.getInstance("SHA-256").digest(new byte[] {1, 1, 2, 3});
    assertThat(call.getNow(null))
        .isEqualTo(
            new Outcome.Committed<>(
                node.runtime.bootstrapId(), 3, new StateHash(4, HexFormat.of().formatHex(digest))));
    assertThat(node.runtime.lastApplied()).isEqualTo(4);
    assertThat(machine.openViews).isZero();
    assertThat(progress).containsExactly(0L);
  }

  @Test
  void largeStateIsThrottledAndReportsProgressEachSecond() throws Exception {
    machine.body = new byte[(int) (ManuallySteppedNode.SNAPSHOT_BYTES_PER_SECOND * 5 / 2)];
    new SplittableRandom(1).nextBytes(machine.body);
    CompletableFuture<Outcome<StateHash>> call = hash(0);
    environment.run();

    MessageDigest digest = MessageDigest.getInstance("SHA-256");
    digest.update((byte) 0);
    assertThat(call.getNow(null).orElseThrow().sha256())
        .isEqualTo(HexFormat.of().formatHex(digest.digest(machine.body)));
    long rate = ManuallySteppedNode.SNAPSHOT_BYTES_PER_SECOND;
    assertThat(progress).hasSize(3);
    assertThat(progress.get(2)).isBetween(2 * rate, 2 * rate + 2 * CHUNK_BYTES);
  }

  @Test
  void timesOutIfNoNoOpFollowsTheIndex() {
    CompletableFuture<Outcome<StateHash>> call = hash(2);
    environment.advance(SECOND - 1);
    assertThat(call).isNotDone();
    environment.advance(1);

    assertThat(refusal(call)).isInstanceOf(Refusal.TimedOut.class);
    assertThat(progress).isEmpty();
  }

  @Test
  void capturedStateOutlastsTheTimeoutAndExcludesASecondCall() {
    environment.paused.add(NodeEnvironment.Stage.STATE);
    CompletableFuture<Outcome<StateHash>> call = hash(0);
    assertThat(refusal(hash(0))).isInstanceOf(Refusal.Overloaded.class);
    environment.advance(2 * SECOND);
    environment.paused.clear();
    environment.run();

    assertThat(call.getNow(null)).isInstanceOf(Outcome.Committed.class);
  }

  @Test
  void cancelledCallClosesItsViewUnreadBeforeAnotherMayStart() {
    machine.inCanonicalWrite = () -> progress.add(-1L);
    environment.paused.add(NodeEnvironment.Stage.STATE);
    CompletableFuture<Outcome<StateHash>> call = hash(0);
    environment.run();
    call.cancel(false);
    assertThat(refusal(hash(0))).isInstanceOf(Refusal.Overloaded.class);
    environment.paused.clear();
    environment.run();

    assertThat(progress).containsExactly(0L);
    assertThat(machine.openViews).isZero();
  }

  @Test
  void failureOfTheStateMachineRefusesOnlyThatCall() {
    Runnable fails =
        () -> {
          Thread.currentThread().interrupt();
          throw new IllegalStateException("broken");
        };
    machine.inOpen = fails;
    assertThat(refusal(hash(0)))
        .isInstanceOf(Refusal.Invalid.class)
        .asString()
        .contains("IllegalStateException")
        .doesNotContain("broken");
    machine.inOpen = () -> {};
    machine.inCanonicalWrite = fails;
    assertThat(refusal(hash(0)))
        .isInstanceOf(Refusal.Invalid.class)
        .asString()
        .contains("IllegalStateException")
        .doesNotContain("broken");
    assertThat(Thread.interrupted()).isFalse();

    machine.inCanonicalWrite = () -> {};
    CompletableFuture<Outcome<StateHash>> call = hash(0);
    environment.run();
    assertThat(call.getNow(null)).isInstanceOf(Outcome.Committed.class);
    assertThat(machine.openViews).isZero();
  }

  @Test
  void closeRefusesTheWaitingCallAndLaterOnes() {
    CompletableFuture<Outcome<StateHash>> call = hash(100);
    CompletableFuture<?> closed = node.runtime.close(0);

    assertThat(refusal(call)).isInstanceOf(Refusal.Closed.class);
    assertThat(closed).isCompleted();
    assertThat(refusal(hash(0))).isInstanceOf(Refusal.Closed.class);
  }

  @Test
  void stateWithoutACanonicalFormIsRefused() throws StorageException {
    ManualEnvironment other = new ManualEnvironment();
    NodeRuntime plain = ManuallySteppedNode.startLeader(other).runtime;
    CompletableFuture<Outcome<StateHash>> call =
        StateHashCall.start(plain, 0, SECOND, progress::add);
    other.run();

    assertThat(refusal(call)).asString().contains("ComparableState");
  }
}

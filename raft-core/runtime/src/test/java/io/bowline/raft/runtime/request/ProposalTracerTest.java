package io.bowline.raft.runtime.request;

import static io.bowline.raft.runtime.exec.ManualEnvironment.SECOND;
import static io.bowline.raft.storage.directory.StorageFixture.GROUP;
import static io.bowline.raft.storage.directory.StorageFixture.NODE;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.TraceContext;
import io.bowline.raft.model.Tracer;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.runtime.ManuallySteppedNode;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.ManualEnvironment;
import io.bowline.raft.runtime.observe.NodeObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ProposalTracerTest {
  private static final TraceContext PARENT = new TraceContext(1, 2, 3);

  private final ManualEnvironment environment = new ManualEnvironment();
  private final List<Tracer.Steps> finished = new ArrayList<>();
  private final List<Outcome<?>> ended = new ArrayList<>();
  private final ProposalTracer tracer =
      new ProposalTracer(
          new RecordingTracer(), GROUP, NODE, new GuardedEnvironment(environment, GROUP, NODE));

  private final class RecordingTracer implements Tracer, Tracer.Span {
    @Override
    public Span submitted(GroupId group) {
      return this;
    }

    @Override
    public void proposed(TraceContext parent, Steps steps) {
      assertThat(parent).isEqualTo(PARENT);
      finished.add(steps);
    }

    @Override
    public TraceContext context() {
      return PARENT;
    }

    @Override
    public void ended(Outcome<?> outcome) {
      ended.add(outcome);
    }
  }

  private final class TracedProposal extends Proposal {
    TracedProposal() {
      super(EntryType.COMMAND, null, Payload.EMPTY, environment.nanoTime() + SECOND, null);
    }

    @Override
    protected void committed(long index, @Nullable Object reply, @Nullable Payload encoded) {
      tracer.finishTrace(this, null);
    }

    @Override
    protected void refused(Refusal refusal) {
      tracer.finishTrace(this, refusal);
    }

    @Override
    protected void unknown(String reason) {
      tracer.finishTrace(this, reason);
    }
  }

  private Proposal proposal(@Nullable TraceContext parent) {
    Proposal proposal = new TracedProposal();
    tracer.startTrace(proposal, parent);
    return proposal;
  }

  private CommitLatencyTracker tracker() throws StorageException {
    NodeObserver observer =
        ManuallySteppedNode.startLeader(new ManualEnvironment()).runtime.observer();
    return new CommitLatencyTracker(observer, environment::nanoTime, true);
  }

  @Test
  void stepsAreTimedFromTheArrivalOfTheProposal() throws StorageException {
    CommitLatencyTracker tracker = tracker();
    Proposal traced = proposal(PARENT);
    environment.advance(1);
    tracker.onAppended(5, List.of(proposal(null), traced));
    tracker.onDurable(5);
    environment.advance(2);
    tracker.onDurable(6);
    environment.advance(4);
    tracker.onCommitted(6);
    traced.trace.onApplied(environment.nanoTime() + 1, environment.nanoTime() + 2);
    environment.advance(8);
    traced.committed(6, null, null);

    List<Tracer.Step> steps =
        List.of(
            new Tracer.Step("fsync", 1, 3),
            new Tracer.Step("replicate", 1, 7),
            new Tracer.Step("apply", 8, 9));
    assertThat(finished).containsExactly(new Tracer.Steps(GROUP, NODE, 6, 15, steps, null));
  }

  @Test
  void replyBeforeTheLeadersFsyncIsTracedOnceWithoutThatStep() throws StorageException {
    CommitLatencyTracker tracker = tracker();
    Proposal traced = proposal(PARENT);
    tracker.onAppended(5, List.of(traced));
    environment.advance(2);
    tracker.onCommitted(5);
    traced.committed(5, null, null);
    environment.advance(4);
    tracker.onDurable(5);

    List<Tracer.Step> steps = List.of(new Tracer.Step("replicate", 0, 2));
    assertThat(finished).containsExactly(new Tracer.Steps(GROUP, NODE, 5, 2, steps, null));
  }

  @Test
  void laterLeadersEntriesDoNotCompleteTheSteps() throws StorageException {
    CommitLatencyTracker tracker = tracker();
    Proposal traced = proposal(PARENT);
    tracker.onAppended(5, List.of(traced));
    tracker.reset();
    tracker.onDurable(5);
    tracker.onCommitted(5);
    traced.unknown("deposed");

    assertThat(finished).containsExactly(new Tracer.Steps(GROUP, NODE, 5, 0, List.of(), "Unknown"));
  }

  @Test
  void submittedProposalGetsASpanThatEndsWithItsOutcome() {
    Proposal proposal = proposal(null);
    proposal.unknown("not traced yet");
    assertThat(finished).isEmpty();

    Outcome<Object> outcome = new Outcome.Unknown<>("timed out");
    tracer.onSubmitted(proposal, CompletableFuture.completedFuture(outcome));
    proposal.unknown("timed out");

    assertThat(ended).containsExactly(outcome);
    assertThat(finished).hasSize(1);
  }
}

package io.bowline.raft.testkit.cluster.process;

import io.bowline.raft.LeaderTask;
import io.bowline.raft.Leadership;
import io.bowline.raft.RaftNode;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.runtime.service.BuiltInCommand;
import io.bowline.raft.testkit.checks.FailureKind;
import io.bowline.raft.testkit.checks.calls.LeaderCommands;
import io.bowline.raft.testkit.checks.coverage.TimeCoverage;
import io.bowline.raft.testkit.checks.safety.ProtocolChecks;
import io.bowline.raft.testkit.engine.ProcessLifetime;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/// Wraps a leader task in one simulated process, and checks when the node starts and closes it.
public final class ObservedLeaderTask<C, R> implements LeaderTask<C, R> {
  private static final Class<?> THREADED = LeaderTask.onThread("unused", _ -> {}).getClass();

  private final LeaderTask<C, R> task;
  private final LeaderCommands<C> commands;
  private final ProtocolChecks protocol;
  private final ProcessLifetime life;
  private long lastToken;
  private boolean running;

  /// Whether the latest run has reported a failure, so that it may start again in its term.
  private boolean failed;

  public ObservedLeaderTask(
      LeaderTask<C, R> task,
      LeaderCommands<C> commands,
      ProtocolChecks protocol,
      ProcessLifetime life) {
    this.task = task;
    this.commands = commands;
    this.protocol = protocol;
    this.life = life;
  }

  /// Throws if the task needs a thread, which would make runs impossible to repeat.
  public static void requireSimulatable(LeaderTask<?, ?> task) {
    if (THREADED.isInstance(task)) {
      throw new IllegalArgumentException(
          "the simulator cannot run a task from LeaderTask.onThread. Chain the futures of"
              + " Leadership.propose and RaftNode.read instead, or test it with LocalCluster");
    }
  }

  /// Whether a run has started and is not closed.
  public boolean isRunning() {
    return running;
  }

  @Override
  public AutoCloseable start(Leadership<C, R> leadership) throws Exception {
    long token = leadership.fencingToken();
    require(!running, "started a leader task before it closed the previous run");
    require(
        token > lastToken || (failed && token == lastToken),
        "started a leader task again with the token " + token);
    require(
        protocol.committedTerm() >= token,
        "started a leader task before an entry of its term " + token + " committed");
    lastToken = token - 1; // A start that throws is repeated.
    failed = false;
    AutoCloseable run;
    try {
      run = Objects.requireNonNull(task.start(new ObservedLeadership(leadership)));
    } catch (AssertionError | NullPointerException broken) {
      if (life.isDead()) {
        throw broken;
      }
      throw FailureKind.SERVICE.mark(
          protocol.fail("LEADER_TASK", life.slot(), "could not start a leader task: " + broken));
    }
    lastToken = token;
    running = true;
    return () -> {
      require(running && lastToken == token, "closed a leader task twice");
      require(!leadership.isActive(), "closed a leader task although it still leads");
      running = false;
      run.close();
    };
  }

  private void require(boolean condition, String problem) {
    if (!condition && !life.isDead()) {
      throw protocol.fail("LEADER_TASK", life.slot(), problem);
    }
  }

  private final class ObservedLeadership implements Leadership<C, R>, BuiltInCommand.Proposer {
    private final Leadership<C, R> leadership;

    ObservedLeadership(Leadership<C, R> leadership) {
      this.leadership = leadership;
    }

    @Override
    public long fencingToken() {
      return leadership.fencingToken();
    }

    @Override
    public boolean isActive() {
      return leadership.isActive();
    }

    @Override
    public void fail(Throwable cause) {
      failed |= isActive();
      leadership.fail(cause);
    }

    @Override
    public RaftNode<C, R> node() {
      return leadership.node();
    }

    @Override
    public CompletableFuture<Outcome<R>> propose(C command) {
      if (commands.isEnded()) {
        return new CompletableFuture<>();
      }
      protocol
          .marks()
          .hitIf(!isActive() && node().isLeader(), TimeCoverage.TASK_PROPOSED_IN_LATER_TERM);
      return commands.inTerm(fencingToken(), () -> leadership.propose(command));
    }

    @Override
    public CompletableFuture<? extends Outcome<?>> proposeBuiltIn(BuiltInCommand command) {
      return commands.inTerm(
          fencingToken(), () -> ((BuiltInCommand.Proposer) leadership).proposeBuiltIn(command));
    }
  }
}

package io.bowline.raft.runtime.date;

import static io.bowline.raft.runtime.date.GroupDate.toMillis;

import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.runtime.exec.DeadlineTimer;
import io.bowline.raft.runtime.exec.FailureTracker;
import io.bowline.raft.runtime.exec.FailureTracker.Work;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.service.BuiltInCommand;
import io.bowline.raft.runtime.service.BuiltInProposer;
import io.bowline.raft.runtime.service.LeaderService;
import java.time.Instant;
import java.util.List;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongUnaryOperator;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/// Keeps the date of a group close to the clocks of a majority of its voters (protocol.md rule 46).
///
/// 1. A new leader holds back all proposals, and asks for the voters' clocks. It ignores earlier
///    readings, because its predecessor may have seen later ones.
/// 2. Once a majority agrees, it proposes a correction, which enters the log before the held
///    proposals. After an election timeout, it releases them without one.
/// 3. It proposes another correction whenever the majority has moved away from the date. Without a
///    majority, it leaves the date running.
///
/// From feature level 5, the state machine rejects a correction if the group waits for its
/// activation, or if a sole voter's clock is behind the stored date. The leader then proposes the
/// next one only after the clocks or the voters have changed, or after an activation.
///
/// Every replica also reports its own host's clock if the majority contradicts it.
///
/// Owned by the Raft stage, except for [#agreedMillis], [#isSuspended] and the subscriber's
/// methods.
public final class DateCorrector implements LeaderService, HostClocks.Subscriber {
  /// The parts of a node that the corrector uses.
  ///
  /// @param membership supplies the effective membership, on any thread
  /// @param replicatedTime converts a time of the monotonic clock
  /// @param awaitingDate holds back all proposals, or releases them
  public record Node(
      NodeId id,
      Executor raftStage,
      Supplier<Membership> membership,
      LongUnaryOperator replicatedTime,
      Consumer<Boolean> awaitingDate) {}

  private static final long MAX_DRIFT_MILLIS = 500;
  private static final long RETRY_NANOS = 100_000_000L;
  private static final int POLLS_PER_HOLD = 4;
  private static final String RUNBOOK = "; see docs/operations/health.md#a-wrong-clock";
  private static final String SUSPENDED =
      "the clock of the only voter is over a minute behind the stored date, so the group has no"
          + " date. Set the clock. If it is right, run bowline admin activate --accept-clock"
          + RUNBOOK;

  private final Node node;
  private final HostClocks clocks;
  private final BuiltInProposer proposer;
  private final NodeEnvironment environment;
  private final FailureTracker failures;
  private final long maxHoldNanos;
  private final DeadlineTimer timer;

  /// The term that this node leads at a feature level with dates, or 0.
  private long term;

  /// Counts the calls of [#restart], so that the outcome of an earlier correction is ignored.
  private long round;

  /// When the current round began, on the local clock.
  private long leadsSince;

  /// The offset of the round's latest correction, if it is known to be committed.
  private OptionalLong offset = OptionalLong.empty();

  private boolean isCorrecting;
  private long nextCorrectionAt;
  private boolean stopped;
  private volatile boolean awaitsReadings;

  /// Whether the round's latest correction has suspended the date.
  private volatile boolean isSuspended;

  /// Creates the corrector, which starts to read the clocks at [#start].
  ///
  /// @param maxHoldNanos the election timeout
  public DateCorrector(
      Node node,
      GuardedEnvironment environment,
      long maxHoldNanos,
      HostClocks clocks,
      BuiltInProposer proposer) {
    this.node = node;
    this.clocks = clocks;
    this.proposer = proposer;
    this.environment = environment;
    this.failures = environment.guard().failures();
    this.maxHoldNanos = maxHoldNanos;
    this.timer = new DeadlineTimer(environment, node.raftStage()::execute, this::onTimer);
  }

  @Override
  public void start() {
    clocks.subscribe(this);
  }

  @Override
  public List<NodeId> voters() {
    return node.membership().get().members().stream()
        .filter(member -> member.role().votes())
        .map(Member::id)
        .toList();
  }

  @Override
  public boolean awaitsReadings() {
    return awaitsReadings;
  }

  @Override
  public void onReadingsChanged() {
    node.raftStage().execute(this::advance);
  }

  /// Returns the majority's date in milliseconds since 1970, if there is a majority.
  public OptionalLong agreedMillis() {
    List<NodeId> voters = voters();
    OptionalLong agreed =
        HostClocks.agreement(clocks.offsets(voters, Long.MIN_VALUE).values(), voters.size());
    return agreed.isEmpty()
        ? agreed
        : OptionalLong.of(agreed.getAsLong() + toMillis(environment.nanoTime()));
  }

  @Override
  public void onBatchApplied(long ledTerm) {}

  @Override
  public void onRoleChanged() {
    long led = proposer.termFrom(BuiltInCommand.FEATURE_LEVEL);
    if (led != term) {
      term = led;
      restart();
    }
  }

  /// Begins at step 1, in a new term or after an activation.
  public void restart() {
    round++;
    leadsSince = environment.nanoTime();
    nextCorrectionAt = leadsSince;
    offset = OptionalLong.empty();
    isCorrecting = false;
    isSuspended = false;
    awaitsReadings = term != 0;
    node.awaitingDate().accept(term != 0);
    onTimer();
  }

  /// Whether this leader has no date because its clock is behind the stored one.
  public boolean isSuspended() {
    return isSuspended;
  }

  @Override
  public void onMembershipChanged() {
    onRoleChanged(); // the feature level may have risen
    advance();
  }

  @Override
  public void stop() {
    stopped = true;
    timer.cancel();
    clocks.unsubscribe(this);
    failures.clear(Work.CLOCK);
    failures.clear(Work.DATE);
  }

  private void onTimer() {
    long now = environment.nanoTime();
    if (stopped || term == 0) {
      timer.cancel();
    } else if (now - leadsSince >= maxHoldNanos) {
      node.awaitingDate().accept(false);
    } else if (offset.isEmpty()) {
      if (awaitsReadings) {
        clocks.pollSoon(); // again and again, because host messages can be lost
      }
      timer.fireBy(Math.min(now + maxHoldNanos / POLLS_PER_HOLD, leadsSince + maxHoldNanos));
    }
    advance();
  }

  private void advance() {
    if (stopped) {
      return;
    }
    checkOwnClock();
    if (term == 0) {
      failures.clear(Work.DATE);
      return;
    }
    long now = environment.nanoTime();
    List<NodeId> voters = voters();
    SortedMap<NodeId, Long> readings = clocks.offsets(voters, leadsSince);
    OptionalLong agreed = HostClocks.agreement(readings.values(), voters.size());
    awaitsReadings = agreed.isEmpty();
    if (agreed.isPresent()) {
      failures.update(Work.DATE, isSuspended ? SUSPENDED : null);
      long wanted = agreed.getAsLong() + toMillis(now - node.replicatedTime().applyAsLong(now));
      correctIfNeeded(wanted, voters.size() == 1, now);
    } else if (now - leadsSince >= maxHoldNanos) {
      failures.record(Work.DATE, describeDisagreement(readings, voters, now));
    }
  }

  private void correctIfNeeded(long wanted, boolean isSoleVoter, long now) {
    boolean hasMoved = offset.isEmpty() || Math.abs(wanted - offset.getAsLong()) > MAX_DRIFT_MILLIS;
    boolean mayResume = isSuspended && !isSoleVoter;
    if (isCorrecting || !(hasMoved || mayResume)) {
      return;
    }
    if (now - nextCorrectionAt < 0) {
      timer.fireBy(nextCorrectionAt);
      return;
    }
    isCorrecting = true;
    long proposedIn = round;
    BuiltInCommand correction =
        proposer.featureLevel() < Activation.FEATURE_LEVEL
            ? GroupDate.correction(wanted)
            : GroupDate.correction(wanted, proposer.bootstrapId(), isSoleVoter);
    proposer.propose(correction, term, outcome -> onCorrectionEnded(proposedIn, wanted, outcome));
  }

  private void onCorrectionEnded(long proposedIn, long proposed, Outcome<?> outcome) {
    if (proposedIn == round) {
      String rejection = BuiltInProposer.rejectionOf(outcome);
      boolean isCommitted = outcome.hasReply() || rejection != null;
      isCorrecting = false;
      isSuspended = isCommitted ? GroupDate.CLOCK_BEHIND.equals(rejection) : isSuspended;
      offset = isCommitted ? OptionalLong.of(proposed) : OptionalLong.empty();
      nextCorrectionAt = environment.nanoTime() + RETRY_NANOS;
      advance();
    }
  }

  private void checkOwnClock() {
    long own = environment.currentTimeMillis();
    long aheadMillis = own - agreedMillis().orElse(own);
    failures.update(
        Work.CLOCK,
        Math.abs(aheadMillis) <= HostClocks.MAX_ERROR_MILLIS
            ? null
            : "the clock of %s is %s s %s the majority of the voters. Set it, and check NTP%s"
                .formatted(
                    node.id(),
                    Math.abs(aheadMillis) / 1_000,
                    aheadMillis > 0 ? "ahead of" : "behind",
                    RUNBOOK));
  }

  private static String describeDisagreement(
      SortedMap<NodeId, Long> readings, List<NodeId> voters, long now) {
    return voters.stream()
        .map(voter -> {
          Long reading = readings.get(voter);
          return reading == null
              ? voter + " does not answer"
              : voter + " shows " + Instant.ofEpochMilli(reading + toMillis(now));
        })
        .collect(Collectors.joining(", ", "no majority of the voters' clocks agrees: ", RUNBOOK));
  }
}

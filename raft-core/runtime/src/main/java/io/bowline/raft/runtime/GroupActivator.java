package io.bowline.raft.runtime;

import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.runtime.date.Activation;
import io.bowline.raft.runtime.date.DateCorrector;
import io.bowline.raft.runtime.exec.DeadlineTimer;
import io.bowline.raft.runtime.exec.FailureTracker.Work;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.service.BuiltInProposer;
import io.bowline.raft.runtime.service.LeaderService;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// Keeps a group that comes from a restore or a recovery from acting on other systems, until an
/// operator activates it (protocol.md rule 47). Only a service with calls or dates has one.
///
/// 1. The first time that this replica leads, it claims the state for its group's bootstrap ID.
/// 2. If the claim is accepted, the group is active, and its calls and leader tasks start.
/// 3. If it is rejected, the state holds another group's ID. The leader reports failing work, and
///    proposes nothing more until an operator calls [#activate] or a new term begins.
///
/// Owned by the Raft stage, except for [#isActive] and [#activate].
public final class GroupActivator implements LeaderService {
  private static final GuardedLogger LOG = GuardedLogger.of(GroupActivator.class);
  private static final long RETRY_NANOS = 1_000_000_000L;
  private static final long MAX_CLOCK_DIFFERENCE_MILLIS = 60_000;
  private static final String CLOCK_REMEDY =
      ". Set the wrong clock. If the leader's is right, give --accept-clock";

  /// Equal for all groups, so that `doctor` prints one line for each host.
  private static final String WAITING =
      "the group comes from a restore or a recovery, so it performs no calls, runs no leader tasks"
          + " and has no date. Check its data, and run bowline admin activate";

  private final GuardedEnvironment environment;
  private final Mailbox mailbox;
  private final BuiltInProposer proposer;
  private final LeaderServices services;
  private final @Nullable DateCorrector dates;
  private final DeadlineTimer timer;

  /// The term that this node leads at a feature level with activation, or 0.
  private long term;

  /// Whether the state is known to hold this group's ID. That is final, because no leader of this
  /// group proposes another ID.
  private volatile boolean holdsOwnId;

  /// Creates the activator.
  ///
  /// @param dates null if the service uses no dates
  GroupActivator(
      GuardedEnvironment environment,
      Mailbox mailbox,
      BuiltInProposer proposer,
      LeaderServices services,
      @Nullable DateCorrector dates) {
    this.environment = environment;
    this.mailbox = mailbox;
    this.proposer = proposer;
    this.services = services;
    this.dates = dates;
    this.timer = new DeadlineTimer(environment, mailbox::execute, this::claim);
  }

  /// Whether a leader may start calls and leader tasks.
  boolean isActive() {
    return holdsOwnId || proposer.featureLevel() < Activation.FEATURE_LEVEL;
  }

  @Override
  public void onBatchApplied(long ledTerm) {}

  @Override
  public void onRoleChanged() {
    long led = proposer.termFrom(Activation.FEATURE_LEVEL);
    if (led != term) {
      stop();
      term = led;
      claim();
    }
  }

  @Override
  public void onMembershipChanged() {
    onRoleChanged(); // the feature level may have risen
  }

  @Override
  public void stop() {
    term = 0;
    timer.cancel();
    environment.guard().failures().clear(Work.ACTIVATION);
  }

  private void claim() {
    if (term != 0 && !holdsOwnId) {
      long ledTerm = term;
      Activation claim = new Activation(Activation.Mode.CLAIM, proposer.bootstrapId(), 0);
      proposer.propose(claim.toCommand(), ledTerm, outcome -> onClaimEnded(ledTerm, outcome));
    }
  }

  private void onClaimEnded(long ledTerm, Outcome<?> outcome) {
    if (outcome.hasReply()) {
      onActivated();
    } else if (ledTerm == term && !holdsOwnId) {
      if (BuiltInProposer.rejectionOf(outcome) == null) {
        timer.fireBy(environment.nanoTime() + RETRY_NANOS);
      } else {
        environment.guard().failures().record(Work.ACTIVATION, WAITING);
        LOG.withContext(environment.guard().logContext()).warn(null, WAITING);
      }
    }
  }

  private void onActivated() {
    holdsOwnId = true;
    environment.guard().failures().clear(Work.ACTIVATION);
    services.onActivated();
  }

  /// Activates the group, or lets a sole voter follow its clock again.
  ///
  /// @param leadership the outcome of a linearizable read, which is returned if nothing waits
  /// @param callerAheadMillis how far the caller's clock is ahead of this host's; ignored if the
  ///   clock is accepted
  /// @return completes on any thread. The reply tells whether the group was waiting
  public CompletableFuture<Outcome<Boolean>> activate(
      Outcome<?> leadership, long callerAheadMillis, boolean acceptsClock) {
    if (!leadership.hasReply() || (isActive() && (dates == null || !dates.isSuspended()))) {
      return CompletableFuture.completedFuture(leadership.map(_ -> false));
    }
    long clock = environment.currentTimeMillis();
    if (!acceptsClock && Math.abs(callerAheadMillis) > MAX_CLOCK_DIFFERENCE_MILLIS) {
      return CompletableFuture.completedFuture(
          refuseClock(
              "the leader's clock shows %s, which is over a minute from the caller's, %s"
                  .formatted(
                      Instant.ofEpochMilli(clock),
                      Instant.ofEpochMilli(clock + callerAheadMillis))));
    }
    FoundingId id = proposer.bootstrapId();
    var mode = acceptsClock ? Activation.Mode.ACCEPT_CLOCK : Activation.Mode.CHECK_CLOCK;
    CompletableFuture<Outcome<Boolean>> result = new CompletableFuture<>();
    mailbox.execute(() -> {
      if (term == 0) {
        result.complete(new Outcome.NotCommitted<>(new Refusal.NotLeader(), null));
      } else {
        proposer.propose(
            new Activation(mode, id, clock).toCommand(),
            term,
            outcome -> result.complete(onActivationEnded(outcome)));
      }
    });
    return result;
  }

  private Outcome<Boolean> onActivationEnded(Outcome<?> outcome) {
    if (dates != null && !(outcome instanceof Outcome.NotCommitted)) {
      dates.restart(); // first, so that the result of no call precedes the date
    }
    if (outcome.hasReply()) {
      onActivated();
    } else if (outcome instanceof Outcome.Unknown) {
      claim(); // The entry may still commit, and a claim after it tells whether it did.
    }
    String rejection = BuiltInProposer.rejectionOf(outcome);
    return rejection == null ? outcome.map(_ -> true) : refuseClock(rejection);
  }

  private static Outcome<Boolean> refuseClock(String problem) {
    return new Outcome.NotCommitted<>(new Refusal.Invalid(problem + CLOCK_REMEDY), null);
  }
}

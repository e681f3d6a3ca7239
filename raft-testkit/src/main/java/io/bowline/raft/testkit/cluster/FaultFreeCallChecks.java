package io.bowline.raft.testkit.cluster;

import io.bowline.raft.model.Frame;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.testkit.checks.FaultFreeCallListener;
import io.bowline.raft.testkit.checks.InFlightCallCounter;
import io.bowline.raft.testkit.checks.ReadModeGenerator;
import io.bowline.raft.testkit.simulation.Life;
import io.bowline.raft.testkit.simulation.Simulation;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Checks availability and latency during fault-free phases. Every call must succeed within a bound
 * unless there is a valid reason to refuse it. The median latency for each kind of call and caller
 * has a tighter bound.
 */
final class FaultFreeCallChecks implements FaultFreeListener, FaultFreeCallListener {
  /** A node may account for up to this multiple of the bytes of outstanding calls. */
  private static final int HELD = 4;

  /** Minimum number of calls of one kind and caller for the median to be checked. */
  private static final int LEAST_FOR_MEDIAN = 7;

  /** Allowance for the backoff of a client that was affected by earlier faults. */
  private static final long CLIENT_NANOS = 400_000_000L;

  /** Maximum backoff of a client after an overload refusal. */
  private static final long REST_NANOS = 200_000_000L;

  private final Cluster cluster;
  private final Simulation simulation;
  private final ClusterSettings settings;
  private final FaultFreeLatencyBound bound;
  private final InFlightCallCounter underWay;
  private final RefusalCauseChecks trouble;
  private final PreferredReadNodeState nearby;
  private final Set<Asked> open = new LinkedHashSet<>();
  private final Map<String, List<Asked>> answered = new TreeMap<>();

  /** For each machine, the latest start time of a successful call. */
  private final long[] answeredTo;

  private final long[] overloadedAt;

  FaultFreeCallChecks(Cluster cluster, ClusterSettings settings) {
    this.cluster = cluster;
    this.simulation = cluster.simulation();
    this.settings = settings;
    this.bound = FaultFreeLatencyBound.of(settings);
    this.underWay = cluster.history().underWay();
    this.nearby = new PreferredReadNodeState(cluster);
    this.trouble = new RefusalCauseChecks(cluster, settings);
    this.answeredTo = new long[cluster.machines()];
    this.overloadedAt = new long[cluster.machines()];
  }

  /** A call made during a fault-free phase. */
  final class Asked implements FaultFreeCallListener.Asked {
    private Kind kind;
    private Caller caller;
    private final int slot;
    private final long at = simulation.now();
    private final int before = underWay.heldCount();
    private final boolean settles;
    private long queuedBytes;
    private long heldBytes = underWay.heldBytes();
    private long took;

    private final long lagBytes;

    private Asked(Kind kind, Caller caller, int slot) {
      this.kind = kind;
      this.caller = caller;
      this.slot = slot;
      this.lagBytes = kind == Kind.READ_NEARBY ? nearby.lagBytes(slot) : 0;
      this.queuedBytes = underWay.bytes() + lagBytes;
      this.settles =
          slot >= cluster.size()
              && (kind == Kind.READ_NEARBY || answeredTo[slot] <= inTroubleUntil(slot));
    }

    @Override
    public void is(Kind otherKind, Caller otherCaller) {
      kind = otherKind;
      caller = otherCaller;
    }

    @Override
    public void sent() {
      queuedBytes = underWay.bytes() + lagBytes;
      heldBytes = underWay.heldBytes();
    }

    /** Checks the outcome, unless the fault-free phase ended first. */
    @Override
    public void ended(Outcome<?> outcome) {
      if (!open.remove(this)) {
        return;
      }
      took = simulation.now() - at;
      if (outcome instanceof Outcome.Committed) {
        requireSoon(this, "completed");
        if (!hadToRest()) {
          answered.computeIfAbsent(kind + " by " + caller, any -> new ArrayList<>()).add(this);
        }
      } else if (!isExcused(this, outcome)) {
        throw simulation.failure("CALM_SERVES", this + " ended with " + outcome);
      }
    }

    private boolean isInSession() {
      return kind == Kind.WRITE_IN_SESSION || kind == Kind.REPEATED;
    }

    @Override
    public void dropped() {
      open.remove(this);
    }

    /**
     * Returns whether the client may have delayed this call to back off after an overload refusal.
     */
    private boolean hadToRest() {
      return overloadedAt[slot] > Math.max(0, at - REST_NANOS);
    }

    private long worst() {
      return bound.worst(queuedBytes) + (settles ? Math.max(0, settledBy(slot) - at) : 0);
    }

    @Override
    public String toString() {
      return kind + " by " + caller + " on machine " + slot + ", started at " + at / 1e9 + " s,";
    }
  }

  private ClientSettings client(int slot) {
    return settings.clients().get(slot - cluster.size());
  }

  /**
   * Returns when faults stopped affecting a client. Its own pause counts, because on resuming it
   * considers every node unresponsive.
   */
  private long inTroubleUntil(int slot) {
    Life life = cluster.clients().get(slot - cluster.size()).life();
    return Math.max(cluster.calm().settledSince(), life == null ? 0 : life.pausedUntil());
  }

  /**
   * Returns when a client must have recovered from earlier faults. It may need one attempt timeout
   * to abandon an unresponsive node, and ignores redirects to that node for another.
   */
  private long settledBy(int slot) {
    return inTroubleUntil(slot) + CLIENT_NANOS + 2 * client(slot).attemptNanos();
  }

  /** Upper bound on the number of sessions opened directly on nodes. */
  private long openings;

  @Override
  public @Nullable Asked asked(Kind kind, int slot) {
    if (!cluster.calm().isCalm() || (kind == Kind.READ_NEARBY && nearby.asksAnOutsider(slot))) {
      return null;
    }
    Asked asked = new Asked(kind, slot < cluster.size() ? Caller.NODE : Caller.CLIENT, slot);
    open.add(asked);
    openings += kind == Kind.OPENING || kind == Kind.REPEATED ? 1 : 0;
    return asked;
  }

  /** Returns the latency bound, in nanoseconds, for a call that starts now. */
  long worstNow() {
    return bound.worst(underWay.bytes());
  }

  @Override
  public void ended(int slot, boolean query, long askedAt, Outcome<?> outcome) {
    if (outcome instanceof Outcome.Committed) {
      answeredTo[slot] = Math.max(answeredTo[slot], askedAt);
    }
    if (query || !sessionsAreFew()) {
      trouble.ended(slot, query, askedAt, outcome);
    }
  }

  /** Checks an overload refusal against the simulator's own count of outstanding calls. */
  void overloaded(int client, Refusal.Overloaded over) {
    if (client >= cluster.size() + settings.clients().size()) {
      return;
    }
    overloadedAt[client] = simulation.now();
    trouble.overloaded(client);
    if (!cluster.calm().isCalm()) {
      return;
    }
    int calls = underWay.heldCount() + uncounted();
    if (!isReached(over, client, calls, underWay.heldBytes())) {
      throw simulation.failure(
          "CALM_SERVES",
          "client "
              + client
              + " was refused with "
              + over
              + " with only "
              + calls
              + " calls in flight");
    }
  }

  /**
   * Returns whether the attempt timeout is so short that the client's own retries may delay the
   * call.
   */
  private boolean isImpatient(Asked asked) {
    return asked.caller == Caller.CLIENT
        && client(asked.slot).attemptNanos() < bound.worst(asked.queuedBytes);
  }

  private void requireSoon(Asked asked, String what) {
    boolean rests = asked.hadToRest() || hasNoSession(asked) || isImpatient(asked);
    boolean hasLeft = asked.kind == Kind.READ_NEARBY && nearby.asksAnOutsider(asked.slot);
    if (asked.took > asked.worst() && !rests && !hasLeft) {
      throw simulation.failure(
          "CALM_IN_TIME",
          asked
              + (" "
                  + what
                  + " after "
                  + asked.took / 1e6
                  + " ms; the limit is "
                  + asked.worst() / 1e6)
              + (" ms (" + bound + ", " + asked.queuedBytes + " bytes queued)"));
    }
  }

  // Failures that are allowed even without faults.

  private boolean isExcused(Asked asked, Outcome<?> outcome) {
    if ((hasNoSession(asked) && asked.kind != Kind.READ)
        || (asked.isInSession() && isExcusedInSession(outcome))) {
      return true;
    }
    if (asked.caller == Caller.CLIENT && ranOutOfTime(outcome)) {
      // Other callers may have filled a limit before each attempt.
      return asked.hadToRest()
          || isImpatient(asked)
          || (asked.settles && simulation.now() <= settledBy(asked.slot));
    }
    boolean node = asked.caller != Caller.CLIENT;
    if (node && !cluster.calm().takesPart(asked.slot)) {
      return true; // The node may have halted or lost leadership.
    }
    if (!(outcome instanceof Outcome.NotCommitted<?> not)) {
      return false;
    }
    Refusal refusal = not.refusal();
    if (ReadModeGenerator.hasNoLeases(refusal)) {
      return group().leaseBoundNanos() == 0;
    }
    if (refusal instanceof Refusal.Overloaded over) {
      return isReached(over, asked.slot, asked.before + 1 + uncounted(), asked.heldBytes);
    }
    int leader = cluster.leaderSlot();
    return node
        && asked.kind != Kind.READ_NEARBY
        && refusal instanceof Refusal.NotLeader
        && leader != asked.slot
        && cluster.id(leader).equals(not.leader());
  }

  private static boolean ranOutOfTime(Outcome<?> outcome) {
    return outcome instanceof Outcome.Unknown
        || (outcome instanceof Outcome.NotCommitted<?> not
            && not.refusal() instanceof Refusal.TimedOut);
  }

  /**
   * Allows two failures in a session: eviction when the session limit is low, and an unknown
   * outcome for a retry refused as overloaded (its first attempt was applied). Other calls verify
   * that the overload is real.
   */
  private boolean isExcusedInSession(Outcome<?> outcome) {
    if (outcome instanceof Outcome.Unknown<?> unknown) {
      return unknown.reason().contains(Refusal.Overloaded.class.getSimpleName());
    }
    return outcome instanceof Outcome.NotCommitted<?> not
        && not.refusal() instanceof Refusal.SessionExpired
        && sessionsAreFew();
  }

  /**
   * Bounds the calls that the history omits: session openings, retries, and the call whose callback
   * is running.
   */
  private int uncounted() {
    int uncounted = settings.clients().size() + 1;
    for (Asked asked : open) {
      uncounted += asked.kind == Kind.OPENING || asked.kind == Kind.REPEATED ? 1 : 0;
    }
    return uncounted;
  }

  /** Returns whether the simulator's own counts allow the reported limit to have been reached. */
  private boolean isReached(Refusal.Overloaded over, int asker, int calls, long bytes) {
    if (over.limit().equals("maxSessions")) {
      return sessionsAreFew();
    }
    if (over.limit().equals("maxRepliesPerSession")) { // Later calls can overtake a refused one.
      return asker >= cluster.size() && client(asker).maxInFlight() > over.allowed();
    }
    if (over.limit().equals("maxReplyBytes")) { // Each session keeps its last reply for retries.
      boolean passes = asker >= cluster.size() && client(asker).maxInFlight() > 1;
      long most = calls + sessions() + (passes ? group().maxRepliesPerSession() : 0);
      return most * cluster.ghost().longestReply() > over.allowed();
    }
    // The node holds a call's bytes until its callback returns, but the history releases them
    // earlier.
    long held = HELD * (bytes + (long) calls * Frame.HEADER_BYTES);
    long taken = over.limit().endsWith("Bytes") ? held : calls;
    if (over.limit().startsWith("fair share of ")) {
      // Fair sharing starts at 80% of the limit.
      return calls > 1 && 5 * taken > 4 * over.allowed();
    }
    return taken > over.allowed();
  }

  /**
   * Returns whether the client may be waiting for a new session after eviction. Its backoff then
   * delays queries too.
   */
  private boolean hasNoSession(Asked asked) {
    return asked.caller == Caller.CLIENT && sessionsAreFew();
  }

  private GroupSettings group() {
    return cluster.protocol().members().settings(settings.group());
  }

  private boolean sessionsAreFew() {
    return cluster.protocol().members().least(settings.group(), GroupSettings::maxSessions)
        < sessions();
  }

  /** Returns an upper bound on the number of sessions opened so far. */
  private long sessions() {
    int lives = cluster.clients().stream().mapToInt(SimulatedClient::lives).sum();
    return 2L * lives + openings;
  }

  @Override
  public void calmBegins(long now) {
    cluster.nodes().forEach(node -> node.withProcess(NodeProcess::askInCalm));
  }

  @Override
  public void calmEnds(long now) {
    for (Asked asked : List.copyOf(open)) {
      asked.took = now - asked.at;
      requireSoon(asked, "was still pending");
    }
    answered.forEach(this::requireMedian);
    open.clear();
    answered.clear();
  }

  private void requireMedian(String which, List<Asked> calls) {
    if (calls.size() < LEAST_FOR_MEDIAN) {
      return;
    }
    long took = median(calls.stream().mapToLong(asked -> asked.took).toArray());
    long bytes = median(calls.stream().mapToLong(asked -> asked.queuedBytes).toArray());
    if (took > bound.median(bytes)) {
      throw simulation.failure(
          "CALM_MEDIAN",
          String.format(
              Locale.ROOT,
              "median latency of %d calls (%s) was %.2f ms; the limit is %.2f ms "
                  + "(%s, %d bytes queued)",
              calls.size(),
              which,
              took / 1e6,
              bound.median(bytes) / 1e6,
              bound,
              bytes));
    }
  }

  private static long median(long[] values) {
    Arrays.sort(values);
    return values[values.length / 2];
  }
}

package io.bowline.raft.host.rebuild;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.host.common.HostException;
import io.bowline.raft.host.rebuild.ReplacementService.Placement;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.runtime.exec.HealingGate;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.storage.common.DirectoryLock;
import io.bowline.raft.storage.common.LostReplica;
import io.bowline.raft.storage.common.RebuildJournal;
import io.bowline.raft.storage.common.RebuildJournal.Phase;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Opens a host's data directories, and rebuilds a corrupt one from its peers (identity.md rules 21
/// and 22). To Raft, a rebuild is the death of one member and the arrival of another:
///
/// 1. Opening the directory fails twice with a checksum error.
/// 2. The leader of every group in it agrees ([RebuildDecision]). Until then, nothing changes.
/// 3. The old files are set aside, and joining replicas are created ([RebuildJournal]).
/// 4. The leaders replace the old incarnations ([ReplicaReplacer]).
/// 5. The old files are deleted, unless they may hold a replica that no peer has accounted for.
///
/// The first three steps block the opening thread. After a crash, the next start continues from the
/// journal, even if rebuilding has been turned off. Thread-safe for different directories.
public final class DirectoryRebuilder {
  /// A disk that keeps corrupting data needs an operator, not another copy of the data.
  private static final int MAX_REBUILDS = 3;

  /// How long a rebuild counts toward [#MAX_REBUILDS].
  private static final Duration REBUILD_PERIOD = Duration.ofDays(90);

  private static final long CHECK_INTERVAL_NANOS = 100_000_000L;
  private static final int CHECKS_PER_LOG_LINE = 100;

  /// A retried open waits less, because it delays a destroy, and another retry will follow.
  private static final long MAX_RETRY_WAIT_NANOS = 10_000_000_000L;

  /// How long the host keeps asking after an open gave up, so that a retry finds the answers.
  private static final long KEEP_ASKING_NANOS = 30_000_000_000L;

  /// The steps that differ between a group's own directory and a host directory.
  interface Layout {
    /// Reads which replicas the corrupt directory holds, without changing it.
    RebuildDecision.Contents inspect() throws IOException;

    /// Durably creates a joining replica for each group that has none, and closes the storage.
    void createReplicas(Set<GroupId> groups) throws IOException;
  }

  /// Opens a directory in the ordinary way. It must change nothing if the directory is corrupt.
  public interface Opener<T> {
    T open() throws HostException;
  }

  /// A directory to open.
  ///
  /// @param group its only group, or null for a host directory
  /// @param peers the addresses that the application has configured, if any
  public record Target(
      Path path, @Nullable GroupId group, Map<NodeId, String> peers, Layout layout) {}

  private record Inquiry(MembershipPoll poll, AtomicLong lastUsedNanos) {}

  private record Rebuild(Set<GroupId> groups, ReplicaReplacer replacer) {}

  private final NodeId self;
  private final NodeEnvironment environment;
  private final GuardedLogger logger;
  private final ReplacementService service;
  private final ReplicaReplacer.LocalReplicas local;

  /// How long an open waits for the leaders, or null if rebuilding is off.
  private final @Nullable Duration maxWait;

  private final Map<Path, Inquiry> inquiries = new ConcurrentSkipListMap<>();
  private final Map<Path, Rebuild> rebuilds = new ConcurrentSkipListMap<>();

  public DirectoryRebuilder(
      NodeId self,
      NodeEnvironment environment,
      GuardedLogger logger,
      ReplacementService service,
      ReplicaReplacer.LocalReplicas local,
      @Nullable Duration maxWait) {
    this.self = self;
    this.environment = environment;
    this.logger = logger;
    this.service = service;
    this.local = local;
    this.maxWait = maxWait;
  }

  /// Whether the host may replace corrupt data from its peers without an operator.
  public boolean isEnabled() {
    return maxWait != null;
  }

  /// Whether the group's replica on this host is in a directory that is being rebuilt.
  public boolean isRebuilding(GroupId group) {
    Placement placement = service.placement();
    return rebuilds.values().stream().anyMatch(rebuild -> rebuild.groups().contains(group))
        || (placement != null && placement.awaitsSuccessor(group));
  }

  public <T> T open(Target target, Opener<T> opener) throws HostException {
    try {
      return continueAndOpen(target, opener);
    } catch (HostException first) {
      if (maxWait == null || !isCorruption(first)) {
        throw first;
      }
    }
    // Read everything again, because a faulty cable or memory can garble one read of intact data.
    try {
      return continueAndOpen(target, opener);
    } catch (HostException second) {
      if (!isCorruption(second)) {
        throw second;
      }
      beginRebuild(target, second);
    }
    return continueAndOpen(target, opener);
  }

  /// Either step can find corruption, because an interrupted rebuild reopens the new files.
  private <T> T continueAndOpen(Target target, Opener<T> opener) throws HostException {
    continueRebuild(target);
    return opener.open();
  }

  private static boolean isCorruption(HostException failure) {
    return failure.getCause() instanceof StorageException cause && cause.isCorrupt();
  }

  private void beginRebuild(Target target, HostException damage) throws HostException {
    try (var _ = lock(target)) {
      Rebuild interrupted = rebuilds.remove(target.path());
      if (interrupted != null) {
        interrupted.replacer().stop();
      }
      RebuildJournal journal = journal(target);
      requireFewRebuilds(journal);
      log(target)
          .warn(
              null,
              "the data directory is corrupt; asking the group leaders to approve a rebuild: "
                  + String.valueOf(damage.getMessage())
                      .replace(StorageException.WAYS_OUT, "")
                      .strip());
      RebuildDecision.Contents contents = target.layout().inspect().including(journal.replicas());
      RebuildDecision decision =
          awaitDecision(
              target.path(),
              target.group(),
              target.peers(),
              /* isRetry= */ false,
              poll -> RebuildDecision.of(self, contents, poll, service.placement() != null));
      if (decision.obstacle() != null) {
        throw notRebuilt(HostException.Reason.REBUILD_NOT_AGREED, damage, decision.obstacle());
      }
      if (!contents.isComplete()) {
        log(target)
            .warn(
                null,
                "the damage may hide a group that no peer knows, because the directory's list of"
                    + " replicas is out of date, as after an older release has run. The old files"
                    + " will be kept; delete them once you have checked that no group is missing",
                "in",
                journal.keepNextOldFiles());
      }
      journal.begin(decision.replicas());
      log(target).info("the leaders agreed; setting the corrupt files aside", "in", journal.root());
    } catch (IOException e) {
      throw notRebuilt(HostException.Reason.OTHER, damage, String.valueOf(e.getMessage()));
    }
  }

  private void requireFewRebuilds(RebuildJournal journal) throws IOException {
    int recent = journal.countSince(environment.currentTimeMillis() - REBUILD_PERIOD.toMillis());
    if (recent >= MAX_REBUILDS) {
      throw new StorageException(
          "it has been rebuilt "
              + recent
              + " times already in "
              + REBUILD_PERIOD.toDays()
              + " days. Replace the disk, or move "
              + journal.root()
              + " away to allow further rebuilds");
    }
  }

  private static HostException notRebuilt(
      HostException.Reason reason, HostException damage, String why) {
    HostException refusal =
        new HostException(
            reason, "cannot rebuild the directory from peers: " + why + ". " + damage.getMessage());
    refusal.initCause(damage.getCause());
    return refusal;
  }

  private RebuildDecision awaitDecision(
      Path path,
      @Nullable GroupId group,
      Map<NodeId, String> peers,
      boolean isRetry,
      Function<MembershipPoll, RebuildDecision> decide) {
    inquiries.values().removeIf(inquiry -> inquiry.poll().isStopped());
    Inquiry inquiry = inquiries.computeIfAbsent(path, _ -> startInquiry(group, peers));
    // Count the pauses instead of reading the clock. A simulated thread cannot block, so there the
    // wait ends at once and the caller opens the directory again later.
    long nanos = Objects.requireNonNull(maxWait).toNanos();
    long checks = (isRetry ? Math.min(nanos, MAX_RETRY_WAIT_NANOS) : nanos) / CHECK_INTERVAL_NANOS;
    for (long check = 1; ; check++) {
      inquiry.lastUsedNanos().set(environment.nanoTime());
      RebuildDecision decision = decide.apply(inquiry.poll());
      if (decision.obstacle() == null) {
        inquiries.remove(path);
        inquiry.poll().stop();
        return decision;
      }
      if (check > checks || inquiry.poll().isStopped() || Thread.currentThread().isInterrupted()) {
        return decision;
      }
      if (check % CHECKS_PER_LOG_LINE == 0) {
        logger.withContext(self, group).info("still waiting to rebuild: " + decision.obstacle());
      }
      environment.pause(CHECK_INTERVAL_NANOS);
    }
  }

  private Inquiry startInquiry(@Nullable GroupId group, Map<NodeId, String> peers) {
    AtomicLong lastUsed = new AtomicLong(environment.nanoTime());
    MembershipPoll poll =
        service.askLeaders(
            group, () -> environment.nanoTime() - lastUsed.get() > KEEP_ASKING_NANOS);
    peers.forEach(poll::addPeer);
    return new Inquiry(poll, lastUsed);
  }

  /// Carries out the remaining steps of the rebuild that the journal records, if there is one.
  private void continueRebuild(Target target) throws HostException {
    try {
      RebuildJournal journal = journal(target);
      if (journal.phase() == Phase.MOVING) {
        try (var _ = lock(target)) {
          journal = journal(target); // another process may have held the lock meanwhile
          journal.moveFiles();
        }
      }
      if (journal.phase() == Phase.CREATING) {
        target.layout().createReplicas(groups(journal.replicas()));
        journal.markCreated();
      }
      if (journal.phase() == Phase.DONE) {
        finishRebuild(target, journal);
      } else if (!rebuilds.containsKey(target.path())) {
        startReplacing(target, journal);
      }
    } catch (IOException e) {
      throw HostException.of(StorageException.of(target.path() + " cannot be opened", e));
    }
  }

  private void startReplacing(Target target, RebuildJournal journal) throws IOException {
    List<LostReplica> lost = journal.replicas();
    ReplicaReplacer replacer =
        service.replace(
            lost,
            _ -> true,
            target.peers(),
            local,
            Long.MAX_VALUE,
            now ->
                log(target)
                    .info(
                        "rebuilding from peers",
                        "replaced",
                        now.replaced(),
                        "groups",
                        now.groups()));
    Rebuild rebuild = new Rebuild(groups(lost), replacer);
    rebuilds.put(target.path(), rebuild);
    var _ =
        replacer
            .result()
            .thenAccept(result -> {
              Placement placement = service.placement();
              if (placement != null && result.isDone()) {
                placement.onRebuilt(rebuild.groups());
              }
              if (rebuilds.remove(target.path(), rebuild) && result.isDone()) {
                finishRebuild(target, journal);
                log(target).info("rebuilt from peers", "directory", target.path());
              }
            });
  }

  private void finishRebuild(Target target, RebuildJournal journal) {
    try {
      journal.markReplaced();
      journal.deleteReplacedFiles();
      journal.recordEndTimes(environment.currentTimeMillis());
    } catch (IOException e) {
      log(target)
          .warn(
              e,
              "cannot delete the replaced files; will retry at the next start",
              "in",
              journal.root());
    }
  }

  /// Applies the confirmation and the bound of a rebuild to one opening of a group's database. The
  /// journal in the database's directory only counts, because no file is set aside.
  public final class DatabaseGate implements HealingGate {
    private final GroupId group;
    private final Map<NodeId, String> peers;
    private final boolean isRetry;
    private long healingIndex;

    public DatabaseGate(GroupId group, Map<NodeId, String> peers, boolean isRetry) {
      this.group = group;
      this.peers = peers;
      this.isRetry = isRetry;
    }

    /// The index that the database's replacement must reach, or 0 if none was approved.
    public long healingIndex() {
      return healingIndex;
    }

    @Override
    public void awaitApproval(Path directory, StorageException damage) throws IOException {
      String refusal = damage.getMessage() + ". It cannot heal, because ";
      try {
        requireFewRebuilds(new RebuildJournal(environment.disk(), directory));
      } catch (IOException e) {
        throw new IOException(refusal + e.getMessage(), damage);
      }
      logger.withContext(self, group).warn(damage, "asking the leader to approve a healing");
      String obstacle = awaitDecision(directory, group, peers, isRetry, this::decide).obstacle();
      if (obstacle != null) {
        throw new IOException(refusal + obstacle, damage);
      }
    }

    private RebuildDecision decide(MembershipPoll poll) {
      MembershipPoll.GroupReport report = poll.reports().get(group);
      healingIndex = report == null ? 0 : report.healingIndex();
      return RebuildDecision.ofDatabase(self, poll, healingIndex);
    }

    @Override
    public void recordHealing(Path directory) throws IOException {
      RebuildJournal journal = new RebuildJournal(environment.disk(), directory);
      journal.begin(List.of());
      journal.markReplaced();
      journal.recordEndTimes(environment.currentTimeMillis());
    }
  }

  private static Set<GroupId> groups(List<LostReplica> replicas) {
    return new TreeSet<>(replicas.stream().map(LostReplica::group).toList());
  }

  private RebuildJournal journal(Target target) throws IOException {
    return new RebuildJournal(environment.disk(), target.path());
  }

  private Closeable lock(Target target) throws IOException {
    return DirectoryLock.acquire(environment.disk(), target.path(), "node " + self);
  }

  private GuardedLogger log(Target target) {
    return logger.withContext(self, target.group());
  }
}

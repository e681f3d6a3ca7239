package io.bowline.raft.host;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.host.common.HostException;
import io.bowline.raft.host.common.HostResult;
import io.bowline.raft.host.common.OpenGroups;
import io.bowline.raft.host.common.OpenGroups.Replica;
import io.bowline.raft.host.rebuild.DirectoryRebuilder;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.runtime.scrub.ScrubTarget;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.shared.DestroyJournal;
import io.bowline.raft.storage.shared.SharedLog;
import io.bowline.raft.transport.Transport;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.IntConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Opens, creates and destroys the replicas of one host directory. The operations run on the
/// lifecycle stage.
///
/// Thread-safe.
public final class ReplicaDirectory {
  /// Opens replicas in this directory as the application's `GroupFactory` describes them. The calls
  /// block. With `quiet`, a replica logs its start at DEBUG.
  public interface Application {
    /// Bootstraps a replica, or creates a joining replica if `initial` is null.
    void create(GroupId group, @Nullable Membership initial) throws Exception;

    void resume(GroupId group, boolean quiet) throws Exception;

    /// Deletes the application's own data for a destroyed replica.
    void destroyed(GroupId group) throws Exception;
  }

  /// A blocking operation that opens or destroys a replica.
  private interface ReplicaOperation {
    HostResult run() throws Exception;
  }

  private static final int MAX_FULLY_LOGGED_STARTS = 8;

  /// A log needs three segments and a spare beyond its live data.
  private static final int AMPLE_FREE_SEGMENTS = 4;

  private final NodeId self;
  private final NodeEnvironment environment;
  private final Transport transport;
  private final GuardedLogger logger;
  private final Path path;
  private final double ampleFreeBytes;
  private final SharedLog log;
  private final SharedLogEndSaver logEndSaver;
  private final DestroyJournal journal;
  private final ScrubTarget scrubTarget;
  private final Application application;
  private final OpenGroups openGroups;
  private final List<ReplicaDirectory> directories;
  private final ReplicaRequestGuard requestGuard;

  /// The groups with an operation in progress, each with a description of its current step.
  private final Map<GroupId, Supplier<String>> operations = new ConcurrentHashMap<>();

  private final OpenAttempts attempts;

  private final Set<PacedGroupOpener> openers = ConcurrentHashMap.newKeySet();
  private volatile boolean closed;

  /// The opens of the first [#resumeAll] that have not ended, or null before that call.
  private volatile @Nullable Set<GroupId> resuming;

  /// Reads the directory's journal of destroyed replicas. `directories` is the host's live list.
  public ReplicaDirectory(
      NodeId self,
      NodeEnvironment environment,
      Transport transport,
      GuardedLogger logger,
      Path path,
      StorageOptions options,
      SharedLog log,
      Application application,
      OpenGroups openGroups,
      List<ReplicaDirectory> directories,
      ReplicaRequestGuard requestGuard)
      throws StorageException {
    this.self = self;
    this.environment = environment;
    this.transport = transport;
    this.logger = logger;
    this.path = path;
    this.log = log;
    this.application = application;
    this.openGroups = openGroups;
    this.directories = directories;
    this.requestGuard = requestGuard;
    this.attempts = new OpenAttempts(environment::nanoTime, log.groups());
    this.ampleFreeBytes = (double) AMPLE_FREE_SEGMENTS * options.segmentBytes();
    this.journal = new DestroyJournal(environment.disk(), path);
    this.scrubTarget = new SharedLogScrubTarget(log, openGroups);
    this.logEndSaver = new SharedLogEndSaver(log, environment);
  }

  public ScrubTarget scrubTarget() {
    return scrubTarget;
  }

  SortedSet<GroupId> groups() {
    return log.groups();
  }

  /// Opens the stored groups that are not open yet, and returns the result for each.
  public Map<GroupId, CompletableFuture<HostResult>> resumeAll(IntConsumer progress) {
    Map<GroupId, CompletableFuture<HostResult>> all = openPaced(progress);
    if (resuming == null) {
      Set<GroupId> pending = new ConcurrentSkipListSet<>(all.keySet());
      all.forEach((group, open) -> {
        var _ = open.thenRun(() -> pending.remove(group));
      });
      resuming = pending;
    }
    return all;
  }

  /// Whether each open of [#resumeAll] has ended, or is too slow to wait for.
  boolean isResumed() {
    Set<GroupId> pending = resuming;
    return pending != null
        && pending.stream()
            .allMatch(group -> directories.stream().anyMatch(one -> one.attempts.isSlow(group)));
  }

  /// Whether [#resumeAll] has not finished, or has not been called.
  boolean isOpening() {
    Set<GroupId> pending = resuming;
    return pending == null || !pending.isEmpty();
  }

  private Map<GroupId, CompletableFuture<HostResult>> openPaced(IntConsumer progress) {
    Set<GroupId> all = new TreeSet<>(groups());
    all.removeIf(group -> isOpen(group) || isEmptyDuplicate(group));
    Set<GroupId> fullyLogged = new TreeSet<>(all.stream().limit(MAX_FULLY_LOGGED_STARTS).toList());
    if (all.size() > fullyLogged.size()) {
      logger
          .withContext(self, null)
          .info(
              "opening "
                  + all.size()
                  + " groups; all but the first "
                  + fullyLogged.size()
                  + " log their start at DEBUG");
    }
    PacedGroupOpener opener =
        new PacedGroupOpener(
            self,
            environment,
            transport,
            openGroups,
            all,
            group -> open(group, !fullyLogged.contains(group)),
            progress);
    openers.add(opener);
    if (closed) {
      opener.stop();
    }
    Map<GroupId, CompletableFuture<HostResult>> results = opener.start();
    var _ =
        CompletableFuture.allOf(results.values().toArray(new CompletableFuture<?>[0]))
            .thenRun(() -> openers.remove(opener));
    return results;
  }

  /// Opens a replica in the background, after any running attempt on its group has ended.
  private CompletableFuture<HostResult> open(GroupId group, boolean quiet) {
    synchronized (requestGuard.startLock) {
      for (ReplicaDirectory directory : directories) {
        CompletableFuture<?> earlier = directory.attempts.running(group);
        if (earlier != null) {
          return earlier.thenCompose(_ ->
              closed
                  ? CompletableFuture.completedFuture(HostResult.failed("the host was closed"))
                  : open(group, quiet));
        }
      }
      CompletableFuture<HostResult> result = run(group, openUnlessOpen(group, quiet));
      attempts.onStarted(group, result);
      return result;
    }
  }

  private ReplicaOperation openUnlessOpen(GroupId group, boolean quiet) {
    return recordingError(
        group,
        () -> {
          if (!isOpen(group)) {
            application.resume(group, quiet);
          }
          return HostResult.DONE;
        });
  }

  /// Opens the selected replicas again if their latest open failed, and its backoff has ended.
  void retryFailedOpens(Predicate<GroupId> selection) {
    for (GroupId group : attempts.dueRetries()) {
      synchronized (requestGuard.startLock) {
        if (isOpen(group)) {
          attempts.forgetFailure(group);
        } else if (selection.test(group) && mayRetry(group)) {
          attempts.onStarted(group, run(group, () -> retry(group)));
        }
      }
    }
  }

  private boolean mayRetry(GroupId group) {
    return attempts.mayStartRetry()
        && directories.stream().allMatch(one -> one.describeOperation(group) == null)
        && openError(group) != null
        && !requestGuard.wasJustDestroyed(group)
        && !isEmptyDuplicate(group);
  }

  private HostResult retry(GroupId group) throws Exception {
    if (!attempts.tryBeginRetry(group)) {
      return HostResult.stale("the application opens the replica itself");
    }
    try {
      logger.withContext(self, group).info("retrying a failed open", "error", openError(group));
      return openUnlessOpen(group, false).run();
    } finally {
      attempts.endRetry(group, isOpen(group));
    }
  }

  /// Whether the group was stored here at startup, and its first open has not ended.
  public boolean awaitsFirstOpen(GroupId group) {
    return attempts.awaitsFirstOpen(group);
  }

  public boolean isRetrying(GroupId group) {
    return attempts.isRetrying(group);
  }

  /// Runs the application's own open of a group, after any running retry has ended. No retry begins
  /// meanwhile, and a success ends the retries, so that the application can close the replica.
  public static <T> T openDirectly(
      List<ReplicaDirectory> directories, GroupId group, DirectoryRebuilder.Opener<T> opener)
      throws HostException {
    List<OpenAttempts> begun = new ArrayList<>();
    try {
      for (ReplicaDirectory directory : directories) {
        directory.attempts.beginDirectOpen(group);
        begun.add(directory.attempts);
        directory.closeIfOpenedByRetry(group);
      }
      if (directories.stream().anyMatch(directory -> directory.isOpen(group))) {
        throw new HostException("group '" + group + "' is open on this host already");
      }
      T node = opener.open();
      begun.forEach(attempts -> attempts.forgetFailure(group));
      return node;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new HostException("interrupted while autopilot was opening group '" + group + "'", e);
    } finally {
      begun.forEach(attempts -> attempts.endDirectOpen(group));
    }
  }

  public boolean belongsToRetry(GroupId group) {
    return attempts.belongsToRetry(group);
  }

  /// An application that was told of a failed open may open the replica with its own settings.
  private void closeIfOpenedByRetry(GroupId group) throws HostException, InterruptedException {
    Replica replica = openGroups.replica(group);
    if (replica != null && belongsToRetry(group)) {
      // The retries continue if the application's open fails.
      Runnable resumeRetries =
          () -> attempts.onFailed(group, "the application's own open has not succeeded");
      try {
        replica.closer().get().thenRun(resumeRetries).get(30, TimeUnit.SECONDS);
      } catch (ExecutionException | TimeoutException e) {
        throw new HostException(
            "autopilot's node of '" + group + "' has not closed within 30 s. Take a thread dump",
            e);
      }
    }
  }

  /// Whether this replica never joined its group, and another directory has one that did.
  private boolean isEmptyDuplicate(GroupId group) {
    return holds(group)
        && bootstrapId(group) == null
        && directories.stream().anyMatch(other -> other.bootstrapId(group) != null);
  }

  /// Runs the operation in the background.
  private CompletableFuture<HostResult> run(GroupId group, ReplicaOperation work) {
    operations.put(group, () -> "the operation is queued behind those of other groups");
    CompletableFuture<HostResult> future = new CompletableFuture<>();
    environment
        .executor(Stage.LIFECYCLE)
        .execute(() -> {
          operations.put(
              group,
              () -> "the host is waiting for its disk, the GroupFactory or the state machine");
          HostResult result = HostResult.DONE;
          try {
            result = work.run();
          } catch (Exception e) {
            result = HostResult.failed(e);
          } catch (Error e) {
            result = HostResult.failed(e.toString());
            throw e; // Rethrow the error so that the executor logs its stack trace.
          } finally {
            operations.remove(group);
            future.complete(result);
          }
        });
    return future;
  }

  /// Wraps an operation that opens a replica, so that the host's inventory can show its failure.
  private ReplicaOperation recordingError(GroupId group, ReplicaOperation opening) {
    return () -> {
      try {
        HostResult result = opening.run();
        if (result.isDone()) {
          directories.forEach(directory -> directory.attempts.forgetFailure(group));
        }
        return result;
      } catch (Exception | Error e) {
        if (holds(group) && !isOpen(group)) {
          attempts.onFailed(group, Objects.requireNonNullElse(e.getMessage(), e.toString()));
        }
        throw e;
      }
    };
  }

  /// Returns the groups that are stored here but not open, sorted.
  public List<GroupId> closedGroups() {
    return groups().stream().filter(group -> !isOpen(group)).toList();
  }

  /// Describes a closed replica's failed or slow open, or returns null if there is neither.
  public @Nullable String openError(GroupId group) {
    return attempts.problem(group);
  }

  /// Whether the host runs this directory's replica of the group, and not a duplicate.
  boolean runs(GroupId group) {
    Replica node = openGroups.replica(group);
    return node != null && node.runtime().observer().incarnation().equals(incarnation(group));
  }

  private boolean isOpen(GroupId group) {
    return openGroups.replica(group) != null;
  }

  boolean holds(GroupId group) {
    return log.holds(group);
  }

  /// Returns the incarnation (the unique storage ID) of the group's replica, or null if this
  /// directory has no such replica. Does no I/O.
  @Nullable Incarnation incarnation(GroupId group) {
    try {
      return log.storageProvider(group).owner().incarnation();
    } catch (StorageException _) {
      // The replica does not exist.
      return null;
    }
  }

  /// Whether a replica of the group was destroyed here and `GroupFactory.destroyed`, which deletes
  /// the application's own data for it, has not succeeded yet.
  boolean awaitsCleanup(GroupId group) {
    return journal.contains(group);
  }

  boolean hasEverDestroyed() {
    return journal.wasEverUsed();
  }

  /// Describes the running operation on the group, or returns null if there is none.
  @Nullable String describeOperation(GroupId group) {
    Supplier<String> step = operations.get(group);
    return step == null ? null : step.get();
  }

  /// Returns the bootstrap ID of the group's replica, or null if it has none yet. Does no I/O.
  public @Nullable FoundingId bootstrapId(GroupId group) {
    try {
      Founding founding = log.storageProvider(group).owner().founding();
      return founding.isComplete() ? founding.id() : null;
    } catch (StorageException _) {
      // The replica does not exist.
      return null;
    }
  }

  /// Bootstraps a replica, or creates a joining replica if `initial` is null, in the host's most
  /// suitable directory. If this directory holds a replica that an identical request could have
  /// created, that replica is kept, and opened if necessary.
  CompletableFuture<HostResult> createReplica(GroupId group, @Nullable Membership initial) {
    // A replica that has met another group of its name stays out of bootstrap until it is reopened
    // (identity.md rule 7). That group may have been destroyed since.
    Replica node = openGroups.replica(group);
    boolean reopens =
        node != null
            && initial != null
            && holds(group)
            && bootstrapId(group) == null
            && node.runtime().bootstrapStatus().stopped() != null;
    return closeAndRun(
        group, reopens ? node : null, recordingError(group, () -> openReplica(group, initial)));
  }

  private HostResult openReplica(GroupId group, @Nullable Membership initial) throws Exception {
    finishDestroy(group);
    if (!holds(group)) {
      chooseDirectory().application.create(group, initial);
      return HostResult.DONE;
    }
    Identity found = log.storageProvider(group).owner();
    if (initial == null ? !found.past().joined() : found.list().listHash() != initial.listHash()) {
      FoundingId bootstrapId = bootstrapId(group);
      return HostResult.failed(
          "the host already has a different replica of group '"
              + group
              + (bootstrapId == null ? "'" : "', with bootstrap ID " + bootstrapId)
              + ". Destroy that first");
    } else if (!isOpen(group)) {
      application.resume(group, false);
    }
    return HostResult.DONE;
  }

  /// Returns the directory with the fewest groups among those with the most headroom. Blocks.
  private ReplicaDirectory chooseDirectory() {
    record Candidate(ReplicaDirectory directory, double headroom, int groups) {}
    return directories.stream()
        .map(one -> new Candidate(one, one.headroom(), one.groups().size()))
        .min(
            Comparator.comparingDouble(Candidate::headroom)
                .reversed()
                .thenComparingInt(Candidate::groups))
        .map(Candidate::directory)
        .orElse(this);
  }

  /// Rates the room for a new group, from 0 for no free space to 1 for [#AMPLE_FREE_SEGMENTS] or
  /// more. The result is negative if the log cannot be written now.
  private double headroom() {
    if (!log.isWritable() || log.isShortOfSpace()) {
      return -1;
    }
    try {
      return Math.min(1, environment.disk().usableBytes(path) / ampleFreeBytes);
    } catch (IOException _) {
      // The free space is unknown.
      return 0;
    }
  }

  /// Like [#run], but first closes the node, if there is one.
  private CompletableFuture<HostResult> closeAndRun(
      GroupId group, @Nullable Replica node, ReplicaOperation work) {
    if (node == null) {
      return run(group, work);
    }
    operations.put(
        group,
        () -> {
          String blocker = node.runtime().closeBlocker();
          return "the replica is closing" + (blocker == null ? "" : ", and " + blocker);
        });
    return node.closer().get().thenCompose(_ -> run(group, work));
  }

  /// Closes and erases this directory's replica of the group, and then asks the application to
  /// delete its own data. Fails if the replica has a different bootstrap ID, because it then
  /// belongs to another group with the same name.
  ///
  /// @param bootstrapId null to erase the replica only if it has joined no group
  /// @param incarnation the storage ID of the replica to erase; if null, nothing is erased, and
  ///   only the unfinished cleanup of an earlier destroy request is run
  public CompletableFuture<HostResult> destroy(
      GroupId group, @Nullable FoundingId bootstrapId, @Nullable Incarnation incarnation) {
    String other = reasonNotToDestroy(group, bootstrapId);
    return closeAndRun(
        group,
        other == null && runs(group) ? openGroups.replica(group) : null,
        () -> {
          // Check again, because the replica may have joined a group before it closed.
          String reason = other != null ? other : reasonNotToDestroy(group, bootstrapId);
          if (reason != null) {
            if (other == null && !isOpen(group)) {
              application.resume(group, false);
            }
            return HostResult.refused(reason);
          }
          if (incarnation != null && incarnation.equals(incarnation(group))) {
            log.runWithReserve(() -> journal.begin(group, incarnation));
            requestGuard.recordChange(group);
            log.destroy(group);
            attempts.forgetFailure(group);
            journal.confirm(group);
            for (ReplicaDirectory duplicate : directories) {
              if (duplicate.holds(group)) {
                duplicate.attempts.onFailed(group, "another directory held the same group");
              }
            }
          }
          finishDestroy(group);
          return HostResult.DONE;
        });
  }

  /// Calls `GroupFactory.destroyed` if the application has not yet deleted its own data for a
  /// destroyed replica of the group. Blocks until that call returns.
  private void finishDestroy(GroupId group) throws HostException, StorageException {
    if (!journal.contains(group)) {
      return;
    }
    // Do not ask the application to delete its data if this host has a replica of the group,
    // because that replica uses the data. This happens if the destroy was recorded but never
    // carried out, or if the group has since been created again.
    boolean hasReplica =
        holds(group) || isOpen(group) || directories.stream().anyMatch(other -> other.holds(group));
    if (!hasReplica) {
      if (journal.isInDoubt(group)) {
        throw new HostException(
            "a log write failed while group '"
                + group
                + "' was being destroyed. Restart the host and repeat the request");
      }
      notifyDestroyed(group);
    }
    journal.remove(group);
  }

  private void notifyDestroyed(GroupId group) throws HostException {
    boolean wasInterrupted = Thread.currentThread().isInterrupted();
    try {
      application.destroyed(group);
    } catch (Exception | Error e) {
      throw new HostException(
          "the replica of group '"
              + group
              + "' is erased, but GroupFactory.destroyed threw "
              + e
              + ". Fix the cause and repeat the request",
          e);
    } finally {
      UserCodeGuard.clearInterrupt(wasInterrupted);
    }
  }

  /// Asks the application to delete its data for each replica whose destruction was interrupted,
  /// for example by a crash. A failure affects only that group, so it is logged and the directory
  /// still opens.
  public void finishInterruptedDestroys() {
    for (GroupId group : journal.groups()) {
      try {
        finishDestroy(group);
      } catch (HostException | StorageException e) {
        logger
            .withContext(self, group)
            .warn(e, "cleanup of a destroyed replica failed; destroy the group again to retry");
      }
    }
  }

  /// Returns null if a request with this bootstrap ID may destroy the group. Does no I/O.
  @Nullable String reasonNotToDestroy(GroupId group, @Nullable FoundingId expected) {
    if (!holds(group)) {
      return isOpen(group)
          ? "the host's replica of group '" + group + "' is not stored in a host directory"
          : null;
    }
    try {
      Founding found = log.storageProvider(group).owner().founding();
      // A renewed replica is joining, but it still holds the log of its group.
      return found.mayHaveLog() && !Objects.equals(expected, found.id())
          ? "the host's replica of group '"
              + group
              + "' has bootstrap ID "
              + found.id()
              + ", not "
              + expected
          : null;
    } catch (StorageException e) {
      return String.valueOf(e.getMessage());
    }
  }

  public void close() {
    logEndSaver.stop();
    log.close();
    closed = true;
    openers.forEach(PacedGroupOpener::stop);
  }

  public boolean isClosed() {
    return closed;
  }
}

package io.bowline.raft;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.host.PacedGroupOpener;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Membership;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.runtime.scrub.ScrubTarget;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.StorageProvider;
import io.bowline.raft.storage.shared.DestroyJournal;
import io.bowline.raft.storage.shared.SharedLog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A directory that stores many groups of one host in a single shared log, under a single lock.
 * Concurrent writes from different groups share one fsync, and a failed fsync halts all of the
 * groups. See docs/guide/multi-group.md.
 *
 * <p>Thread-safe and non-blocking. Futures complete on the callback executor, never exceptionally.
 * The directory is closed with its host.
 */
public final class HostDirectory {
  private static final GuardedLogger LOG = GuardedLogger.of(HostDirectory.class);

  /** A blocking operation that opens or destroys a replica. */
  private interface ReplicaOperation {
    void run() throws RaftException, StorageException;
  }

  final ScrubTarget scrubTarget;
  private static final int MAX_FULLY_LOGGED_STARTS = 8;

  /** A log needs three segments and a spare beyond its live data. */
  private static final int AMPLE_FREE_SEGMENTS = 4;

  private final RaftHost host;
  private final Path path;
  private final double ampleFreeBytes;
  private final SharedLog log;
  private final DestroyJournal journal;
  private final GroupFactory factory;

  /** The groups with an operation in progress, each with a description of its current step. */
  private final Map<GroupId, Supplier<String>> operations = new ConcurrentHashMap<>();

  private final Set<PacedGroupOpener> openers = ConcurrentHashMap.newKeySet();
  private volatile boolean closed;

  private HostDirectory(
      RaftHost host,
      Path path,
      StorageOptions options,
      SharedLog log,
      DestroyJournal journal,
      GroupFactory factory) {
    this.host = host;
    this.path = path;
    this.ampleFreeBytes = (double) AMPLE_FREE_SEGMENTS * options.segmentBytes();
    this.log = log;
    this.journal = journal;
    this.factory = factory;
    this.scrubTarget = new SharedLogScrubTarget(log, host.nodes);
    log.onFailedRead(file -> host.scrubber.verifySoon(scrubTarget, file));
  }

  static HostDirectory open(RaftHost host, Path path, StorageOptions options, GroupFactory factory)
      throws RaftException {
    host.nodes.requireOpen();
    NodeEnvironment environment = host.environment();
    SharedLog.Dependencies parts =
        new SharedLog.Dependencies(
            environment.disk(),
            environment.executor(Stage.LOG),
            environment.executor(Stage.MAINTENANCE),
            environment.random("directory " + path),
            environment.blockingLogExecutor());
    try {
      SharedLog log = SharedLog.open(path, host.cluster(), host.node(), options, parts);
      try {
        HostDirectory directory =
            new HostDirectory(
                host, path, options, log, new DestroyJournal(environment.disk(), path), factory);
        directory.finishInterruptedDestroys();
        host.directories.add(directory);
        host.indexLimiter.watch(log);
        return directory;
      } catch (StorageException | RuntimeException | Error e) {
        log.close();
        throw e;
      }
    } catch (StorageException e) {
      throw RaftException.of(e);
    }
  }

  /**
   * Returns the groups stored in this directory, whether or not they are open.
   *
   * @return the group IDs, sorted
   */
  public SortedSet<GroupId> groups() {
    return log.groups();
  }

  /**
   * Returns the storage provider for a group that the application opens itself.
   *
   * @param group the group ID
   * @return the provider to pass to {@link GroupBuilder#storage}
   */
  public StorageProvider place(GroupId group) {
    return log.storageProvider(group);
  }

  /**
   * Returns the size of the shared log on disk.
   *
   * @return the size in bytes; after obsolete data has been reclaimed, at most twice {@link
   *     #liveBytes} plus three segments, unless many entries are just under half a segment
   */
  public long logBytes() {
    return log.bytes();
  }

  /**
   * Returns how much of the shared log is still needed.
   *
   * @return the bytes of entries that no snapshot covers, plus term, vote and bootstrap records
   */
  public long liveBytes() {
    return log.liveBytes();
  }

  /**
   * Opens all stored groups that are not open yet. To avoid an election storm, groups are opened
   * only as fast as they find leaders, or about 20 per second if none does.
   *
   * @param progress receives the number of groups processed so far, on a host thread
   * @return the groups that failed to open; all others are running
   */
  public CompletableFuture<GroupsOutcome<GroupId>> resumeAll(IntConsumer progress) {
    return openPaced(
        groups(), (group, quiet) -> describe(group).quietStart(quiet).resume(), progress);
  }

  /**
   * Opens the given groups with {@link GroupBuilder#bootstrapOrResume}, at the same pace as {@link
   * #resumeAll}. Use it for the first start only.
   *
   * @param initial the initial members of each group
   * @param progress receives the number of groups processed so far, on a host thread
   * @return the groups that failed to open; all others are running
   */
  public CompletableFuture<GroupsOutcome<GroupId>> bootstrapOrResumeAll(
      Map<GroupId, Membership> initial, IntConsumer progress) {
    Map<GroupId, Membership> members = new TreeMap<>(initial);
    return openPaced(
        members.keySet(),
        (group, quiet) -> {
          finishDestroy(group);
          describe(group)
              .quietStart(quiet)
              .bootstrapOrResume(Objects.requireNonNull(members.get(group), "initial members"));
        },
        progress);
  }

  private interface GroupOpener {
    void open(GroupId group, boolean quiet) throws RaftException, StorageException;
  }

  private GroupBuilder<?, ?> describe(GroupId group) {
    return factory.describe(host, group).storage(place(group));
  }

  private CompletableFuture<GroupsOutcome<GroupId>> openPaced(
      Set<GroupId> wanted, GroupOpener opening, IntConsumer progress) {
    Set<GroupId> all = new TreeSet<>(wanted);
    all.removeAll(host.groups.keySet());
    Set<GroupId> fullyLogged = new TreeSet<>(all.stream().limit(MAX_FULLY_LOGGED_STARTS).toList());
    if (all.size() > fullyLogged.size()) {
      long stored = groups().stream().filter(all::contains).count();
      GuardedLogger.of(HostDirectory.class)
          .withContext(host.node(), null)
          .info(
              "opening "
                  + all.size()
                  + " groups; all but the first "
                  + fullyLogged.size()
                  + " log their start at DEBUG",
              "stored",
              stored,
              "new",
              all.size() - stored);
    }
    PacedGroupOpener opener =
        new PacedGroupOpener(
            host.node(),
            host.environment(),
            host.transport(),
            host.nodes,
            all,
            group -> run(group, () -> opening.open(group, !fullyLogged.contains(group))),
            progress);
    openers.add(opener);
    if (closed) {
      opener.stop();
    }
    return GroupsOutcome.of(opener.start(), HostCallbacks.executor(host.environment()))
        .whenComplete((outcome, never) -> openers.remove(opener));
  }

  /** Runs the operation in the background. The result is an error message, or empty on success. */
  private CompletableFuture<String> run(GroupId group, ReplicaOperation work) {
    operations.put(group, () -> "the operation is queued behind those of other groups");
    CompletableFuture<String> problem = new CompletableFuture<>();
    host.environment()
        .executor(Stage.LIFECYCLE)
        .execute(
            () -> {
              operations.put(
                  group,
                  () -> "the host is waiting for its disk, the GroupFactory or the state machine");
              String why = "";
              try {
                work.run();
              } catch (RaftException | StorageException | RuntimeException e) {
                why = e.getMessage() == null ? e.toString() : e.getMessage();
              } catch (Error e) {
                why = e.toString();
                throw e; // Rethrow the error so that the executor logs its stack trace.
              } finally {
                operations.remove(group);
                problem.complete(why);
              }
            });
    return problem;
  }

  boolean holds(GroupId group) {
    return groups().contains(group);
  }

  /**
   * Returns the incarnation (the unique storage ID) of the group's replica, or null if this
   * directory has no such replica. Does no I/O.
   */
  @Nullable Incarnation incarnation(GroupId group) {
    try {
      return place(group).owner().incarnation();
    } catch (StorageException absent) {
      return null;
    }
  }

  /**
   * Whether a replica of the group was destroyed here and {@code GroupFactory.destroyed}, which
   * deletes the application's own data for it, has not succeeded yet.
   */
  boolean awaitsCleanup(GroupId group) {
    return journal.contains(group);
  }

  boolean hasEverDestroyed() {
    return journal.wasEverUsed();
  }

  /** Describes the running operation on the group, or returns null if there is none. */
  @Nullable String describeOperation(GroupId group) {
    Supplier<String> step = operations.get(group);
    return step == null ? null : step.get();
  }

  /** Returns the bootstrap ID of the group's replica, or null if it has none yet. Does no I/O. */
  @Nullable FoundingId bootstrapId(GroupId group) {
    try {
      Founding founding = place(group).owner().founding();
      return founding.isComplete() ? founding.id() : null;
    } catch (StorageException absent) {
      return null;
    }
  }

  /**
   * Bootstraps a replica, or creates a joining replica if {@code initial} is null, in the host's
   * most suitable directory. If this directory holds a replica that an identical request could have
   * created, that replica is kept, and opened if necessary.
   */
  CompletableFuture<String> createReplica(GroupId group, @Nullable Membership initial) {
    // A replica that has met another group of its name stays out of bootstrap until it is reopened
    // (identity.md rule 7). That group may have been destroyed since.
    RaftNode<?, ?> node = host.groups.get(group);
    boolean reopens =
        node != null
            && initial != null
            && holds(group)
            && bootstrapId(group) == null
            && node.runtime().bootstrapStatus().stopped() != null;
    return closeAndRun(group, reopens ? node : null, () -> openReplica(group, initial));
  }

  private void openReplica(GroupId group, @Nullable Membership initial)
      throws RaftException, StorageException {
    finishDestroy(group);
    if (!holds(group)) {
      GroupBuilder<?, ?> builder = chooseDirectory().describe(group);
      if (initial == null) {
        builder.join();
      } else {
        builder.bootstrap(initial);
      }
      return;
    }
    Identity found = place(group).owner();
    if (initial == null ? !found.past().joined() : found.list().listHash() != initial.listHash()) {
      FoundingId bootstrapId = bootstrapId(group);
      throw new RaftException(
          "the host already has a different replica of group '"
              + group
              + (bootstrapId == null ? "'" : "', with bootstrap ID " + bootstrapId)
              + ". Destroy that first");
    } else if (!host.groups.containsKey(group)) {
      describe(group).resume();
    }
  }

  /** Returns the directory with the fewest groups among those with the most headroom. Blocks. */
  private HostDirectory chooseDirectory() {
    record Candidate(HostDirectory directory, double headroom, int groups) {}
    return host.directories.stream()
        .map(one -> new Candidate(one, one.headroom(), one.groups().size()))
        .min(
            Comparator.comparingDouble(Candidate::headroom)
                .reversed()
                .thenComparingInt(Candidate::groups))
        .map(Candidate::directory)
        .orElse(this);
  }

  /**
   * Rates the room for a new group, from 0 for no free space to 1 for {@link #AMPLE_FREE_SEGMENTS}
   * or more. The result is negative if the log cannot be written now.
   */
  private double headroom() {
    if (!log.isWritable() || log.isShortOfSpace()) {
      return -1;
    }
    try {
      return Math.min(1, host.environment().disk().usableBytes(path) / ampleFreeBytes);
    } catch (IOException unknown) {
      return 0;
    }
  }

  /** Like {@link #run}, but first closes the node, if there is one. */
  private CompletableFuture<String> closeAndRun(
      GroupId group, @Nullable RaftNode<?, ?> node, ReplicaOperation work) {
    if (node == null) {
      return run(group, work);
    }
    operations.put(
        group,
        () -> {
          String blocker = node.runtime().closeBlocker();
          return "the replica is closing" + (blocker == null ? "" : ", and " + blocker);
        });
    return node.beginClose(RaftNode.CLOSE_TIMEOUT).thenCompose(closed -> run(group, work));
  }

  /**
   * Closes and erases this directory's replica of the group, and then asks the application to
   * delete its own data. Fails if the replica has a different bootstrap ID, because it then belongs
   * to another group with the same name.
   *
   * @param incarnation the storage ID of the replica to erase; if null, nothing is erased, and only
   *     the unfinished cleanup of an earlier destroy request is run
   */
  CompletableFuture<String> destroy(
      GroupId group, FoundingId bootstrapId, @Nullable Incarnation incarnation) {
    String other = reasonNotToDestroy(group, bootstrapId);
    return closeAndRun(
        group,
        other == null ? host.groups.get(group) : null,
        () -> {
          if (other != null) {
            throw new RaftException(other);
          }
          if (incarnation != null && incarnation.equals(incarnation(group))) {
            log.runWithReserve(() -> journal.begin(group, incarnation));
            host.services.requestGuard.recordChange(group);
            log.destroy(group);
            journal.confirm(group);
          }
          finishDestroy(group);
        });
  }

  /**
   * Calls {@code GroupFactory.destroyed} if the application has not yet deleted its own data for a
   * destroyed replica of the group. Blocks until that call returns.
   */
  private void finishDestroy(GroupId group) throws RaftException, StorageException {
    if (!journal.contains(group)) {
      return;
    }
    // Do not ask the application to delete its data if this host has a replica of the group,
    // because that replica uses the data. This happens if the destroy was recorded but never
    // carried out, or if the group has since been created again, manually or by an older release.
    boolean hasReplica =
        holds(group)
            || host.groups.containsKey(group)
            || host.directories.stream().anyMatch(other -> other.holds(group));
    if (!hasReplica) {
      if (journal.isInDoubt(group)) {
        throw new RaftException(
            "a log write failed while group '"
                + group
                + "' was being destroyed. Restart the host and repeat the request");
      }
      notifyDestroyed(group);
    }
    journal.remove(group);
  }

  private void notifyDestroyed(GroupId group) throws RaftException {
    boolean wasInterrupted = Thread.currentThread().isInterrupted();
    try {
      factory.destroyed(host, group);
    } catch (Exception | Error e) {
      throw new RaftException(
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

  /**
   * Asks the application to delete its data for each replica whose destruction was interrupted, for
   * example by a crash. A failure affects only that group, so it is logged and the directory still
   * opens.
   */
  private void finishInterruptedDestroys() {
    for (GroupId group : journal.groups()) {
      try {
        finishDestroy(group);
      } catch (RaftException | StorageException e) {
        LOG.withContext(host.node(), group)
            .warn(e, "cleanup of a destroyed replica failed; destroy the group again to retry");
      }
    }
  }

  private @Nullable String reasonNotToDestroy(GroupId group, FoundingId expected) {
    if (!holds(group)) {
      return host.groups.containsKey(group)
          ? "the host's replica of group '" + group + "' is not stored in a host directory"
          : null;
    }
    try {
      Founding found = place(group).owner().founding();
      return found.isComplete() && !expected.equals(found.id())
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

  void close() {
    log.close();
    closed = true;
    openers.forEach(PacedGroupOpener::stop);
  }
}

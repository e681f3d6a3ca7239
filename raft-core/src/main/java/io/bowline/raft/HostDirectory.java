package io.bowline.raft;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Membership;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.StorageProvider;
import io.bowline.raft.storage.shared.SharedLog;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A directory for many groups of one host, with one lock and one log: all that wait for its disk
 * share a force, and a force that fails halts all of them. See docs/guide/multi-group.md.
 *
 * <p>Safe from any thread; no method blocks. Each future completes once and never exceptionally, on
 * the callback executor. Its host closes it.
 */
public final class HostDirectory {
  private static final GuardedLogger LOG = GuardedLogger.of(HostDirectory.class);

  /** Opens or ends a group; blocks. */
  private interface Work {
    void run() throws RaftException, StorageException;
  }

  private final RaftHost host;
  private final SharedLog log;
  private final DestroyJournal journal;
  private final GroupFactory factory;
  private final Set<GroupId> workedOn = ConcurrentHashMap.newKeySet();

  private final Set<PacedGroupOpener> openings = ConcurrentHashMap.newKeySet();
  private volatile boolean closed;

  private HostDirectory(
      RaftHost host, SharedLog log, DestroyJournal journal, GroupFactory factory) {
    this.host = host;
    this.log = log;
    this.journal = journal;
    this.factory = factory;
  }

  static HostDirectory open(RaftHost host, Path path, StorageOptions options, GroupFactory factory)
      throws RaftException {
    host.nodes.requireOpen();
    NodeEnvironment world = host.environment();
    SharedLog.World parts =
        new SharedLog.World(
            world.disk(),
            world.executor(Stage.LOG),
            world.executor(Stage.BACKGROUND),
            world.random("directory " + path));
    try {
      SharedLog log = SharedLog.open(path, host.cluster(), host.node(), options, parts);
      try {
        HostDirectory directory =
            new HostDirectory(host, log, new DestroyJournal(world.disk(), path), factory);
        directory.finishInterruptedDestroys();
        host.commons.directories.add(directory);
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
   * The groups that it holds.
   *
   * @return open or not, in the order of their ids
   */
  public SortedSet<GroupId> groups() {
    return log.groups();
  }

  /**
   * For a group that is opened by hand.
   *
   * @param group its id
   * @return for {@link GroupBuilder#storage}
   */
  public StorageProvider place(GroupId group) {
    return log.place(group);
  }

  /**
   * What its log takes on the disk.
   *
   * @return at most twice {@link #liveBytes} and three segments, once what is void has been freed
   */
  public long logBytes() {
    return log.bytes();
  }

  /**
   * What still counts in its log.
   *
   * @return bytes of the entries that no snapshot stands for, and of ballots and foundings
   */
  public long liveBytes() {
    return log.liveBytes();
  }

  /**
   * Opens all groups that it holds and that are not open, as fast as they find their leaders: 20 a
   * second if they find none.
   *
   * @param progress hears how many have ended, on a thread of the host
   * @return the groups that could not be opened; the others run
   */
  public CompletableFuture<GroupsOutcome<GroupId>> resumeAll(IntConsumer progress) {
    Map<GroupId, Work> all = new TreeMap<>();
    groups().forEach(group -> all.put(group, () -> describe(group).resume()));
    return paced(all, progress);
  }

  /**
   * The same of these, by {@link GroupBuilder#bootstrapOrResume}: for the first start only.
   *
   * @param initial the initial members of each
   * @param progress hears how many have ended, on a thread of the host
   * @return the groups that could not be opened; the others run
   */
  public CompletableFuture<GroupsOutcome<GroupId>> bootstrapOrResumeAll(
      Map<GroupId, Membership> initial, IntConsumer progress) {
    Map<GroupId, Work> all = new TreeMap<>();
    initial.forEach(
        (group, members) ->
            all.put(
                group,
                () -> {
                  finishDestroy(group);
                  describe(group).bootstrapOrResume(members);
                }));
    return paced(all, progress);
  }

  private GroupBuilder<?, ?> describe(GroupId group) {
    return factory.describe(host, group).storage(place(group));
  }

  private CompletableFuture<GroupsOutcome<GroupId>> paced(
      Map<GroupId, Work> all, IntConsumer progress) {
    all.keySet().removeAll(host.groups.keySet());
    PacedGroupOpener opening =
        new PacedGroupOpener(
            host,
            all.keySet(),
            group -> run(group, Objects.requireNonNull(all.get(group))),
            progress);
    openings.add(opening);
    if (closed) {
      opening.stop();
    }
    return opening.begin().whenComplete((outcome, never) -> openings.remove(opening));
  }

  /** Ends with the problem, which is empty if it is done. */
  private CompletableFuture<String> run(GroupId group, Work work) {
    workedOn.add(group);
    CompletableFuture<String> problem = new CompletableFuture<>();
    host.environment()
        .executor(Stage.STATE)
        .execute(
            () -> {
              String why = "";
              try {
                work.run();
              } catch (RaftException | StorageException | RuntimeException e) {
                why = e.getMessage() == null ? e.toString() : e.getMessage();
              } finally {
                workedOn.remove(group);
              }
              problem.complete(why);
            });
    return problem;
  }

  boolean holds(GroupId group) {
    return groups().contains(group);
  }

  /** The incarnation of the group's replica, or null if this directory has none. Does no I/O. */
  @Nullable Incarnation incarnation(GroupId group) {
    try {
      return place(group).owner().incarnation();
    } catch (StorageException absent) {
      return null;
    }
  }

  /** Whether the application has yet to clean up after a destroyed replica of the group. */
  boolean awaitsCleanup(GroupId group) {
    return journal.contains(group);
  }

  boolean hasEverDestroyed() {
    return journal.wasEverUsed();
  }

  boolean worksOn(GroupId group) {
    return workedOn.contains(group);
  }

  /**
   * A founder, or without a list a node that joins; one that was made so before is left as it is.
   */
  CompletableFuture<String> make(GroupId group, @Nullable Membership initial) {
    return run(
        group,
        () -> {
          finishDestroy(group);
          Identity found = holds(group) ? place(group).owner() : null;
          if (found != null
              && (initial == null
                  ? !found.past().joined()
                  : found.list().listHash() != initial.listHash())) {
            throw new RaftException(
                "it holds another member of group '" + group + "': destroy that first");
          } else if (found == null && initial == null) {
            describe(group).join();
          } else if (found == null) {
            describe(group).bootstrap(Objects.requireNonNull(initial));
          } else if (!host.groups.containsKey(group)) {
            describe(group).resume();
          }
        });
  }

  /**
   * Closes and erases a replica, unless it has another bootstrap ID, and lets the application clean
   * up.
   *
   * @param incarnation the replica to erase; null only completes an earlier destruction
   */
  CompletableFuture<String> destroy(
      GroupId group, FoundingId founding, @Nullable Incarnation incarnation) {
    workedOn.add(group);
    RaftNode<?, ?> node = host.groups.get(group);
    String other = otherFounding(group, founding);
    CompletableFuture<?> closed =
        node == null || other != null
            ? CompletableFuture.completedFuture("")
            : node.end(RaftNode.CLOSE_TIMEOUT);
    return closed.thenCompose(
        any ->
            run(
                group,
                () -> {
                  if (other != null) {
                    throw new RaftException(other);
                  }
                  if (incarnation != null && incarnation.equals(incarnation(group))) {
                    journal.begin(group, incarnation);
                    host.commons.requestGuard.recordChange(group);
                    log.destroy(group);
                    journal.confirm(group);
                  }
                  finishDestroy(group);
                }));
  }

  /** Notifies the application if it has yet to clean up after a replica of the group. Blocks. */
  private void finishDestroy(GroupId group) throws RaftException, StorageException {
    if (!journal.contains(group)) {
      return;
    }
    // If a replica exists, the application's data belongs to it. Either the destruction never
    // happened, or the group was created again by hand or by an older release.
    boolean hasReplica =
        holds(group)
            || host.groups.containsKey(group)
            || host.commons.directories.stream().anyMatch(other -> other.holds(group));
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
    } catch (Exception e) {
      throw new RaftException(
          "the replica of group '"
              + group
              + "' is erased, but GroupFactory.destroyed threw "
              + e
              + ". Fix the cause and repeat the request",
          e);
    } finally {
      UserCodeGuard.clean(wasInterrupted);
    }
  }

  /** A failed cleanup blocks only its own group, so it does not keep the directory from opening. */
  private void finishInterruptedDestroys() {
    for (GroupId group : journal.groups()) {
      try {
        finishDestroy(group);
      } catch (RaftException | StorageException e) {
        LOG.about(host.node(), group)
            .warn(e, "cleanup of a destroyed replica failed; destroy the group again to retry");
      }
    }
  }

  private @Nullable String otherFounding(GroupId group, FoundingId meant) {
    if (!holds(group)) {
      return host.groups.containsKey(group)
          ? "its group '" + group + "' is in no host directory"
          : null;
    }
    try {
      Founding found = place(group).owner().founding();
      return found.isComplete() && !meant.equals(found.id())
          ? "its group '" + group + "' is of founding " + found.id() + ", not of " + meant
          : null;
    } catch (StorageException e) {
      return String.valueOf(e.getMessage());
    }
  }

  void close() {
    log.close();
    closed = true;
    openings.forEach(PacedGroupOpener::stop);
  }
}

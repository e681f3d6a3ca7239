package io.bowline.raft.cli.archive;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.grpc.GrpcAdmin;
import io.bowline.raft.grpc.Survey;
import io.bowline.raft.grpc.Survey.Seen;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.storage.directory.archive.Archive;
import io.bowline.raft.storage.directory.archive.ArchivePolicy;
import io.bowline.raft.storage.directory.archive.Archiver;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;

/// Owns the groups and the threads of `admin archive`. One thread surveys the cluster, and starts
/// and stops following groups. A bounded pool polls them. One thread takes all backups, so that the
/// cluster takes only one at a time.
public final class ArchiveRunner implements Closeable {
  private static final long TICK_MILLIS = 250;
  private static final Duration SURVEY_INTERVAL = Duration.ofSeconds(10);

  /// Limits the surveys that failing groups request, whose cost grows with the number of groups.
  private static final Duration SURVEY_PAUSE_PER_GROUP = Duration.ofMillis(10);

  /// Limits all idle groups together to 20 fsyncs a second.
  private static final long IDLE_RECORD_MILLIS_PER_GROUP = 50;

  private static final long MAX_IDLE_RECORD_MILLIS = 60_000;

  private final Disk disk;
  private final Path directory;
  private final ArchivePolicy policy;
  private final List<GroupId> named;
  private final Consumer<String> out;
  private final RemoteCluster remote;
  private final Map<GroupId, GroupArchiver> followed = new ConcurrentSkipListMap<>();
  private final ScheduledExecutorService pollers =
      Executors.newScheduledThreadPool(2 * RemoteCluster.READS_PER_HOST);
  private final ScheduledExecutorService background = Executors.newScheduledThreadPool(2);
  private final BlockingQueue<Throwable> failure = new ArrayBlockingQueue<>(1);

  // Owned by the thread that surveys. Each has at most one item per group of the cluster or
  // archive.
  private final Map<GroupId, StateReporter> reporters = new HashMap<>();
  private final Map<GroupId, List<Archive>> foldersOfAbsentGroups = new HashMap<>();
  private final StateReporter clusterState;

  /// Creates a runner that has not contacted any node.
  ///
  /// @param named the groups to archive; empty for all, including those that are created later
  /// @param surveyor surveys at least those groups, given the addresses at which they were last
  ///   seen
  /// @param out receives the progress, on any thread
  public ArchiveRunner(
      Disk disk,
      Path directory,
      ArchivePolicy policy,
      List<GroupId> named,
      GrpcAdmin admin,
      Function<List<String>, Survey> surveyor,
      Consumer<String> out) {
    this.disk = disk;
    this.directory = directory;
    this.policy = policy;
    this.named = named;
    this.remote = new RemoteCluster(admin, surveyor);
    this.out = line -> out.accept(Instant.now().truncatedTo(ChronoUnit.SECONDS) + " " + line);
    this.clusterState = new StateReporter(this.out);
  }

  /// Archives until the thread is interrupted. Returns only if nothing could be archived for any
  /// group within `startTimeout`, which suggests wrong arguments.
  ///
  /// @param waitsForKnownGroups whether to keep waiting for the cluster if a group has a folder
  public void run(Duration startTimeout, boolean waitsForKnownGroups)
      throws IOException, InterruptedException {
    boolean waits =
        waitsForKnownGroups && Archive.groups(disk, directory).stream().anyMatch(this::isWanted);
    repeat(background, 0, this::surveyIfDue);
    repeat(
        background,
        0,
        () -> {
          followed.values().forEach(GroupArchiver::maintain);
          return TICK_MILLIS;
        });
    Throwable cause =
        failure.poll(TimeUnit.NANOSECONDS.convert(startTimeout), TimeUnit.NANOSECONDS);
    if (cause == null
        && followed.values().stream().noneMatch(GroupArchiver::hasArchived)
        && (!waits || followed.values().stream().anyMatch(GroupArchiver::hasFailedToStore))) {
      return;
    }
    // A process that stayed alive without one of its tasks would hide the failure.
    throw new IllegalStateException("the archiver failed", cause == null ? failure.take() : cause);
  }

  /// Repeats a task, which returns the milliseconds until its next run, or -1 to end.
  private void repeat(ScheduledExecutorService threads, long delayMillis, LongSupplier task) {
    Runnable step =
        () -> {
          try {
            repeat(threads, task.getAsLong(), task);
          } catch (RuntimeException | Error e) {
            failure.offer(e);
          }
        };
    if (delayMillis >= 0) {
      var _ = threads.schedule(step, delayMillis, TimeUnit.MILLISECONDS);
    }
  }

  private boolean isWanted(GroupId group) {
    return named.isEmpty() || named.contains(group);
  }

  private long surveyIfDue() {
    Duration age = Duration.ofNanos(System.nanoTime() - remote.view().startNanos());
    boolean isUrgent = remote.isSurveyRequested() || followed.size() < Math.max(1, named.size());
    if (age.compareTo(SURVEY_INTERVAL) >= 0
        || (isUrgent
            && age.compareTo(SURVEY_PAUSE_PER_GROUP.multipliedBy(remote.view().groups().size()))
                >= 0)) {
      updateGroups(
          remote.survey(
              followed.values().stream()
                  .flatMap(group -> group.source.knownAddresses())
                  .distinct()
                  .toList()));
    }
    return TICK_MILLIS;
  }

  private void updateGroups(RemoteCluster.View view) {
    Set<GroupId> groups = new TreeSet<>(named);
    view.groups().keySet().forEach(name -> groups.add(GroupId.of(name)));
    try {
      groups.addAll(named.isEmpty() ? Archive.groups(disk, directory) : List.of());
      clusterState.report(
          groups.isEmpty() ? "found no group, will retry: " + view.describeAbsence() : "");
    } catch (IOException e) {
      clusterState.report("cannot list the archive, will retry: " + e);
    }
    reporters.keySet().retainAll(groups);
    foldersOfAbsentGroups.keySet().retainAll(groups);
    for (GroupId group : groups) {
      StateReporter reporter =
          reporters.computeIfAbsent(group, _ -> new StateReporter(printerOf(group)));
      try {
        reporter.report(updateGroup(group, view));
      } catch (IOException e) {
        reporter.report("not archiving, will retry: " + e);
      }
    }
    Duration idle =
        Duration.ofMillis(
            Math.min(MAX_IDLE_RECORD_MILLIS, IDLE_RECORD_MILLIS_PER_GROUP * followed.size()));
    followed.values().forEach(group -> group.archiver.setIdleRecordInterval(idle));
  }

  /// Starts or stops following a group. Returns why it is not followed, or "" if it is.
  private String updateGroup(GroupId group, RemoteCluster.View view) throws IOException {
    List<Seen> replicas = view.replicas(group);
    if (!isWanted(group)) {
      return "not archived by this process: add it to --group, or use --all";
    } else if (!replicas.isEmpty()) {
      foldersOfAbsentGroups.remove(group);
      if (!followed.containsKey(group)) {
        follow(group, replicas.getFirst().host().getCluster());
      }
    } else if (named.isEmpty() && stopIfDestroyed(group, view)) {
      return "the group is destroyed. Its folder stays until you delete it";
    }
    return followed.containsKey(group)
        ? ""
        : "not archiving, will retry: " + view.describeAbsence();
  }

  private void follow(GroupId group, String cluster) {
    Archiver archiver = new Archiver(disk, directory, cluster, group, policy);
    GroupArchiver driver =
        new GroupArchiver(
            new RemoteGroup(remote, cluster, group, archiver), archiver, printerOf(group));
    followed.put(group, driver);
    repeat(pollers, 0, () -> driver.equals(followed.get(group)) ? driver.poll() : -1);
  }

  private Consumer<String> printerOf(GroupId group) {
    return line -> out.accept(group + ": " + line);
  }

  /// Returns whether an absent group is destroyed, and records that in its folder.
  private boolean stopIfDestroyed(GroupId group, RemoteCluster.View view) throws IOException {
    List<Archive> folders = foldersOfAbsentGroups.get(group);
    if (folders == null) {
      folders = Archive.find(disk, directory, group);
      foldersOfAbsentGroups.put(group, folders);
    }
    for (Archive folder : folders) {
      if (folder.successorIn(folders) != null) {
        continue;
      }
      if (folder.isDestroyed() && !followed.containsKey(group)) {
        return true;
      }
      if (view.provesDestruction(group, folder.bootstrapId())) {
        GroupArchiver driver = followed.remove(group);
        if (driver != null) {
          driver.archiver.close();
        }
        Archiver.recordDestruction(folder);
        foldersOfAbsentGroups.remove(group);
        return true;
      }
    }
    return false;
  }

  @Override
  public void close() throws IOException {
    background.shutdownNow();
    pollers.shutdownNow();
    for (GroupArchiver group : followed.values()) {
      group.archiver.close();
    }
  }
}

package io.bowline.raft.cli.archive;

import io.bowline.raft.grpc.GrpcAdmin;
import io.bowline.raft.grpc.Survey;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.storage.archive.Archiver;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionService;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Owns the threads of {@code admin archive}. Each group has one for its entries, so that it never
 * waits for another group. All groups share one for backups, so that the cluster takes only one at
 * a time. Not thread-safe.
 */
public final class ArchiveRunner implements Closeable {
  private static final long MAINTENANCE_INTERVAL_MILLIS = 250;

  /** A node accepts 16 calls on a connection. A group makes two at a time, and a backup one. */
  private static final int GROUPS_PER_CLIENT = 6;

  private final Supplier<GrpcAdmin> connector;
  private final List<GrpcAdmin> clients = new ArrayList<>();
  private final Consumer<String> out;
  private final List<Archiver> archivers = new ArrayList<>();
  private final List<GroupArchiver> groups = new ArrayList<>();
  private final ExecutorService threads = Executors.newCachedThreadPool();

  /** Creates a runner without groups, which reports its progress to {@code out}. */
  public ArchiveRunner(Supplier<GrpcAdmin> connector, Consumer<String> out) {
    this.connector = connector;
    this.out = out;
  }

  /**
   * Adds a group, and takes ownership of its archiver.
   *
   * @param surveyor surveys the group, given the addresses at which it was last seen
   */
  public void add(
      GroupId group, Archiver archiver, BiFunction<GrpcAdmin, List<String>, Survey> surveyor) {
    if (groups.size() % GROUPS_PER_CLIENT == 0) {
      clients.add(connector.get());
    }
    GrpcAdmin admin = clients.get(clients.size() - 1);
    archivers.add(archiver);
    groups.add(
        new GroupArchiver(
            new RemoteGroup(admin, group, known -> surveyor.apply(admin, known), threads),
            archiver,
            line ->
                out.accept(
                    Instant.now().truncatedTo(ChronoUnit.SECONDS) + " " + group + ": " + line)));
  }

  /**
   * Archives until the thread is interrupted. Returns only if nothing could be archived for any
   * group within {@code startTimeout}, which suggests wrong arguments.
   */
  public void run(Duration startTimeout) throws InterruptedException {
    CompletionService<Void> tasks = new ExecutorCompletionService<>(threads);
    for (GroupArchiver group : groups) {
      Future<?> unused = tasks.submit(group::follow);
    }
    Future<?> unused = tasks.submit(this::maintain);
    Future<?> ended = tasks.poll(TimeUnit.NANOSECONDS.convert(startTimeout), TimeUnit.NANOSECONDS);
    if (ended == null && groups.stream().noneMatch(GroupArchiver::hasArchived)) {
      return;
    }
    try {
      (ended == null ? tasks.take() : ended).get();
    } catch (ExecutionException e) {
      // A process that stayed alive without one of its threads would hide the failure.
      throw new IllegalStateException("the archiver failed", e.getCause());
    }
  }

  private Void maintain() throws InterruptedException {
    while (true) {
      groups.forEach(GroupArchiver::maintain);
      Thread.sleep(MAINTENANCE_INTERVAL_MILLIS);
    }
  }

  @Override
  public void close() throws IOException {
    threads.shutdownNow();
    clients.forEach(GrpcAdmin::close);
    for (Archiver archiver : archivers) {
      archiver.close();
    }
  }
}

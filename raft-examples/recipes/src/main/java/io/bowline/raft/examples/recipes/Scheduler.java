package io.bowline.raft.examples.recipes;

import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.rocksdb.RocksTransaction;
import io.bowline.raft.rocksdb.Table;
import io.bowline.raft.rocksdb.TimerTable;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/// A job scheduler that assigns each attempt at a job to one worker (docs/cookbook/README.md).
class Scheduler {
  record Submit(String task, long delayMillis) {
    Submit {
      Recipes.requireNames(task);
    }
  }

  /// Asks for a job. If none is free, the worker waits in line for `waitMillis`.
  record Take(String worker, long leaseMillis, long waitMillis) {
    Take {
      Recipes.requireNames(worker);
    }
  }

  record Done(long id, long attempt) {}

  /// A job whose latest attempt went to `worker`. Attempt 0 means that it had none.
  record Job(long id, String task, long attempt, String worker) {
    @Override
    public String toString() {
      return equals(NONE)
          ? "no job"
          : "id=%d task=%s attempt=%d worker=%s".formatted(id, task, attempt, worker);
    }
  }

  static final Job NONE = new Job(0, "none", 0, "");
  private static final String WORKERS = "workers";

  static final CommandType<Submit, Long> SUBMIT =
      Recipes.command("submit", Submit.class, Long.class);
  static final CommandType<Take, Job> TAKE = Recipes.command("take", Take.class, Job.class);
  static final CommandType<Done, Boolean> DONE = Recipes.command("done", Done.class, Boolean.class);

  /// Returns a worker's job. A watch waits until it has one.
  static final QueryType<String, Job> ASSIGNED =
      Recipes.query("assigned", String.class, Job.class)
          .waitingOn(worker -> WaitingList.id(WORKERS, worker), (_, job) -> !job.equals(NONE));

  static final Table<Long, Job> JOBS = Table.of("jobs", KeyCodec.int64(), Recipes.json(Job.class));
  static final Table<String, Job> ASSIGNMENTS = Recipes.table("assignments", Job.class);

  /// The jobs that wait for a worker. Invariant: empty while any worker waits.
  private static final Table<Long, Job> FREE =
      Table.of("free", KeyCodec.int64(), Recipes.json(Job.class));

  /// No free job has a lower ID than this table's only row, so a scan can skip the deleted keys.
  private static final Table<String, Long> HEAD = Recipes.table("free-head", Long.class);

  /// Frees a job after its delay, or after its worker's lease.
  private static final TimerTable<Long> RELEASES = TimerTable.of("releases", KeyCodec.int64());

  RocksService service() {
    return RocksService.of(JOBS, ASSIGNMENTS, FREE, HEAD, Recipes.COUNTERS)
        .tables(WaitingList.ORDER, WaitingList.PLACES, WaitingList.HEADS)
        .applicationLevel(Recipes.SKIP_LEVEL)
        .command(SUBMIT, this::submit)
        .command(TAKE, this::take)
        .command(DONE, this::done)
        .lookup(ASSIGNED, (view, worker) -> view.get(ASSIGNMENTS, worker).orElse(NONE))
        .timers(RELEASES, this::release)
        .timers(WaitingList.TIMEOUTS, WaitingList::leave);
  }

  private long submit(Submit in, RocksTransaction tx) {
    long id = Recipes.nextUnique(tx, "job");
    tx.put(JOBS, id, new Job(id, in.task(), 0, ""));
    if (in.delayMillis() > 0) {
      RELEASES.schedule(tx, id, Duration.ofMillis(in.delayMillis()));
    } else {
      release(id, tx); // Saves the tick that a timer would need.
    }
    return id;
  }

  /// A worker has one job at a time, so it can repeat a call that ended as unknown.
  private Job take(Take in, RocksTransaction tx) {
    if (tx.get(ASSIGNMENTS, in.worker()).isEmpty()) {
      var waiter = new WaitingList.Waiter(in.worker(), in.leaseMillis());
      WaitingList.join(tx, WORKERS, waiter, in.waitMillis());
      var oldest = tx.scan(FREE.range().from(tx.get(HEAD, "").orElse(0L))).findFirst();
      if (tx.applicationLevel() >= WaitingList.HEADS_LEVEL) {
        tx.put(HEAD, "", oldest.map(Map.Entry::getKey).orElse(Long.MAX_VALUE));
      }
      oldest.ifPresent(free -> offer(free.getValue(), tx));
    }
    return tx.get(ASSIGNMENTS, in.worker()).orElse(NONE);
  }

  private void release(long id, RocksTransaction tx) {
    Job job = tx.get(JOBS, id).orElseThrow();
    unassign(job, tx);
    offer(job, tx);
  }

  /// Assigns the job to the first waiting worker, or else keeps it for the next one.
  private void offer(Job job, RocksTransaction tx) {
    WaitingList.Waiter worker = WaitingList.poll(tx, WORKERS).orElse(null);
    if (worker == null) {
      tx.put(FREE, job.id(), job);
      if (job.id() < tx.get(HEAD, "").orElse(0L)) { // As after a delay or an expired lease.
        tx.put(HEAD, "", job.id());
      }
      return;
    }
    Job assigned = new Job(job.id(), job.task(), nextAttempt(job, tx), worker.name());
    tx.delete(FREE, job.id());
    tx.put(JOBS, job.id(), assigned);
    tx.put(ASSIGNMENTS, worker.name(), assigned);
    RELEASES.schedule(tx, job.id(), Duration.ofMillis(worker.leaseMillis()));
  }

  long nextAttempt(Job job, RocksTransaction tx) {
    return Recipes.after(job.attempt(), tx);
  }

  /// Refuses an earlier attempt, because the job has since been assigned again.
  private boolean done(Done in, RocksTransaction tx) {
    Job job = tx.get(JOBS, in.id()).orElse(NONE);
    if (job.attempt() == 0 || job.attempt() != in.attempt()) {
      return false;
    }
    unassign(job, tx);
    tx.delete(JOBS, job.id());
    tx.delete(FREE, job.id());
    endLease(job, tx);
    return true;
  }

  void endLease(Job job, RocksTransaction tx) {
    RELEASES.remove(tx, job.id());
  }

  /// The worker may have another job by now, if its lease on this one ended.
  private static void unassign(Job job, RocksTransaction tx) {
    if (tx.get(ASSIGNMENTS, job.worker()).equals(Optional.of(job))) {
      tx.delete(ASSIGNMENTS, job.worker());
    }
  }

  public static void main(String[] args) {
    try (RecipeDemo jobs = new RecipeDemo(new Scheduler().service())) {
      jobs.write(SUBMIT, new Submit("resize", 0));
      jobs.write(TAKE, new Take("ann", 60_000, 0));
      jobs.write(TAKE, new Take("bob", 200, 60_000));
      jobs.write(TAKE, new Take("eve", 60_000, 60_000));
      jobs.write(SUBMIT, new Submit("upload", 0));
      jobs.await(ASSIGNED, "eve"); // Bob misses his deadline.
      jobs.write(DONE, new Done(2, 1));
      jobs.write(DONE, new Done(2, 2));
    }
  }
}

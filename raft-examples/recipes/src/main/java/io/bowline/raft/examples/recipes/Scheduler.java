package io.bowline.raft.examples.recipes;

import java.util.Map;
import java.util.TreeMap;

/** A job scheduler that assigns each attempt at a job to one worker (docs/cookbook/README.md). */
class Scheduler extends TextMachine<Scheduler.State> {
  static final int MAX_JOBS = 10_000;

  /**
   * A job that has been assigned {@code attempt} times. The latest assignment expires at {@code
   * takenUntil}.
   */
  record Job(String task, long attempt, long takenUntil) {}

  static final class State {
    long lastId;
    final TreeMap<Long, Job> open = new TreeMap<>();
  }

  Scheduler() {
    super(State.class, new State());
  }

  @Override
  String execute(TextRequest command, long nowMillis) throws TextRequest.InvalidRequestException {
    return switch (command.verb()) {
      case "submit" -> submit(command.argument(1));
      case "take" -> take(command.number(1), nowMillis);
      case "done" -> done(command.number(1), command.number(2));
      default -> throw command.unknown("submit TASK, take MILLIS, done JOB ATTEMPT");
    };
  }

  private String submit(String task) {
    if (state.open.size() >= MAX_JOBS) {
      return "full";
    }
    state.open.put(++state.lastId, new Job(task, 0, 0));
    return "job " + state.lastId;
  }

  /**
   * Assigns the oldest available job. If the reply is lost, the client's session deduplicates the
   * retry and returns the same job.
   */
  String take(long millis, long nowMillis) {
    for (Map.Entry<Long, Job> entry : state.open.entrySet()) {
      Job job = entry.getValue();
      if (job.takenUntil() <= nowMillis) {
        Job taken = new Job(job.task(), job.attempt() + 1, nowMillis + millis);
        entry.setValue(taken);
        return "take " + entry.getKey() + " " + taken.attempt() + " " + job.task();
      }
    }
    return "none";
  }

  /**
   * Marks a job as done, but only for its latest attempt. A worker that reports an earlier attempt
   * ran out of time, and the job has since been assigned again.
   */
  private String done(long id, long attempt) {
    Job job = state.open.get(id);
    if (job == null || attempt == 0 || job.attempt() != attempt) {
      return "stale";
    }
    state.open.remove(id);
    return "done " + id;
  }

  @Override
  String answer(TextRequest query) throws TextRequest.InvalidRequestException {
    if (!query.verb().equals("open")) {
      throw query.unknown("open");
    }
    return state.open.size() + " of " + state.lastId;
  }

  public static void main(String[] args) throws Exception {
    try (LocalGroup jobs = new LocalGroup(Scheduler::new)) {
      jobs.write("submit resize-photos");
      // The worker takes the job for 0 ms, so its assignment expires at once.
      jobs.write("take 0");
      jobs.write("take 60000");
      jobs.write("take 60000");
      jobs.write("done 1 1");
      jobs.write("done 1 2");
      jobs.read("open");
    }
  }
}

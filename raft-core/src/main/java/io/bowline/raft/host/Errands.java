package io.bowline.raft.host;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.runtime.NodeEnvironment;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;

/**
 * Asks other hosts to make or destroy a member, again and again until each has answered. Safe from
 * any thread.
 */
public final class Errands {
  private static final long AGAIN_NANOS = 500_000_000L;

  private record Open(
      NodeId host, HostWord word, long deadlineNanos, CompletableFuture<String> problem) {}

  private final NodeEnvironment environment;
  private final Line line;
  private final Map<Long, Open> open = new TreeMap<>();
  private long last;

  /** Of one start of a host. */
  public Errands(NodeEnvironment environment, Line line) {
    this.environment = environment;
    this.line = line;
    this.last = environment.random("errands").nextLong();
  }

  /**
   * Sends that host the word that is made for the errand's number.
   *
   * @return completes on any thread with the problem, which is empty if it is done
   */
  public CompletableFuture<String> ask(NodeId host, LongFunction<HostWord> word, long withinNanos) {
    CompletableFuture<String> problem = new CompletableFuture<>();
    long errand;
    synchronized (this) {
      errand = ++last;
      open.put(
          errand,
          new Open(host, word.apply(errand), environment.nanoTime() + withinNanos, problem));
    }
    send(errand);
    return problem;
  }

  private void send(long errand) {
    Open one;
    synchronized (this) {
      one = open.get(errand);
    }
    if (one != null && environment.nanoTime() - one.deadlineNanos() >= 0) {
      answered(
          one.host(),
          new HostWord.Answer(
              errand,
              "it has not answered, and may have done it: it must run, and share a group with this host"));
    } else if (one != null) {
      line.tell(one.host(), one.word());
      Runnable unused =
          environment.schedule(environment.nanoTime() + AGAIN_NANOS, () -> send(errand));
    }
  }

  /** Only the host that was asked is believed. */
  public void answered(NodeId from, HostWord.Answer answer) {
    Open one;
    synchronized (this) {
      one = open.get(answer.errand());
      if (one == null || !one.host().equals(from)) {
        return;
      }
      open.remove(answer.errand());
    }
    one.problem().complete(answer.problem());
  }

  /** The host closes. */
  public void stop() {
    Map<Long, Open> all;
    synchronized (this) {
      all = new TreeMap<>(open);
    }
    all.forEach(
        (errand, one) ->
            answered(
                one.host(), new HostWord.Answer(errand, "this host was closed before its answer")));
  }
}

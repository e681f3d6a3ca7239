package io.bowline.raft.examples.lab;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/**
 * A child process that serves one node. It ends when its stdin closes, so it never outlives this
 * one; a line on its stdin is a question that it answers with a line on its stdout ({@link
 * ParentLink}); stderr goes to a log file.
 */
public final class NodeProcess implements AutoCloseable {
  private static final long CLOSE_SECONDS = 10;

  private final Process process;
  private final BlockingQueue<String> answers = new LinkedBlockingQueue<>();
  private volatile boolean killed;

  private NodeProcess(Process process) {
    this.process = process;
    Thread reader = new Thread(this::readAnswers, "answers of " + process.pid());
    reader.setDaemon(true);
    reader.start();
  }

  /** Starts it; what it says on stderr is appended to the log. */
  public static NodeProcess start(List<String> command, Path log) throws IOException {
    Path directory = log.toAbsolutePath().getParent();
    if (directory != null) {
      Files.createDirectories(directory);
    }
    return new NodeProcess(
        new ProcessBuilder(command)
            .redirectError(ProcessBuilder.Redirect.appendTo(log.toFile()))
            .start());
  }

  /** Its process id. */
  public long pid() {
    return process.pid();
  }

  /** Whether it still runs (a paused one does). */
  public boolean isAlive() {
    return process.isAlive();
  }

  /** Whether {@link #kill} or {@link #terminate} was called. */
  public boolean wasKilled() {
    return killed;
  }

  /** Asks one question; empty if it is dead or silent for so long. */
  public synchronized Optional<String> ask(String question, Duration patience) {
    answers.clear(); // late answers to a question that was given up
    try {
      OutputStream stdin = process.getOutputStream();
      stdin.write((question + "\n").getBytes(StandardCharsets.UTF_8));
      stdin.flush();
      return Optional.ofNullable(answers.poll(patience.toNanos(), TimeUnit.NANOSECONDS));
    } catch (IOException e) {
      return Optional.empty(); // it died: there is nobody to answer
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Optional.empty();
    }
  }

  /** SIGKILL; returns when it is gone. */
  public void kill() {
    killed = true;
    process.destroyForcibly();
    awaitExit(CLOSE_SECONDS);
  }

  /** SIGTERM; returns at once, and its stdin stays open. */
  public void terminate() {
    killed = true;
    process.toHandle().destroy();
  }

  /** SIGSTOP: it keeps its connections and does nothing. */
  public void pause() {
    signal("STOP");
  }

  /** SIGCONT. */
  public void resume() {
    signal("CONT");
  }

  /** Waits for its end; whether it came. */
  public boolean awaitExit(long seconds) {
    try {
      return process.waitFor(seconds, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /** Closes its stdin, which ends it in good order; kills it if it takes too long. */
  @Override
  public void close() {
    try {
      process.getOutputStream().close();
    } catch (IOException e) {
      process.destroyForcibly(); // its pipe is broken: it is gone, or as good as gone
    }
    if (!awaitExit(CLOSE_SECONDS)) {
      kill();
    }
  }

  private void readAnswers() {
    try (BufferedReader out = process.inputReader(StandardCharsets.UTF_8)) {
      out.lines().forEach(answers::add);
    } catch (IOException | UncheckedIOException e) {
      answers.clear(); // its end: questions get no answer from now on
    }
  }

  /** Gives all of its threads that niceness; only root may lower it again. */
  public void nice(int value) {
    String threads = "$(ls /proc/" + pid() + "/task)"; // one may end meanwhile
    run("sh", "-c", "renice " + value + " -p " + threads + " >/dev/null 2>&1; true");
  }

  /** Keeps all threads of a process on those processors, such as {@code 0} or {@code 0-1}. */
  public static void pin(long pid, String processors) {
    run(
        "sh",
        "-c",
        "for t in $(ls /proc/"
            + pid
            + "/task); do taskset -pc "
            + processors
            + " $t; done >/dev/null 2>&1; taskset -p "
            + pid
            + " >/dev/null");
  }

  private void signal(String name) {
    run("kill", "-" + name, Long.toString(pid()));
  }

  private static void run(String... command) {
    try {
      if (new ProcessBuilder(command).start().waitFor() != 0) {
        throw new IllegalStateException(String.join(" ", command) + " failed");
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}

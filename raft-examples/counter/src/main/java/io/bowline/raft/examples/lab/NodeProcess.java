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
 * A child process that runs one node.
 *
 * <p>The parent writes one request per line to the child's stdin and reads a one-line reply from
 * its stdout (see {@link ParentLink}). The child exits when its stdin closes, so it does not
 * outlive the parent.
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

  /** Starts the process, appending its stderr to {@code log}. */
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

  /** Returns the process ID. */
  public long pid() {
    return process.pid();
  }

  /** Returns whether the process is alive. A paused process counts as alive. */
  public boolean isAlive() {
    return process.isAlive();
  }

  /** Whether {@link #kill} or {@link #terminate} was called. */
  public boolean wasKilled() {
    return killed;
  }

  /** Sends a request line and returns the reply, or empty if the process is dead or times out. */
  public synchronized Optional<String> ask(String request, Duration timeout) {
    answers.clear(); // discard late replies to requests that timed out
    try {
      OutputStream stdin = process.getOutputStream();
      stdin.write((request + "\n").getBytes(StandardCharsets.UTF_8));
      stdin.flush();
      return Optional.ofNullable(answers.poll(timeout.toNanos(), TimeUnit.NANOSECONDS));
    } catch (IOException e) {
      return Optional.empty(); // the process has exited
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Optional.empty();
    }
  }

  /** Sends SIGKILL and waits up to ten seconds for the process to exit. */
  public void kill() {
    killed = true;
    process.destroyForcibly();
    awaitExit(CLOSE_SECONDS);
  }

  /** Sends SIGTERM without waiting. The child's stdin stays open. */
  public void terminate() {
    killed = true;
    process.toHandle().destroy();
  }

  /** Freezes the process with SIGSTOP. Its connections stay open. */
  public void pause() {
    signal("STOP");
  }

  /** Resumes a paused process with SIGCONT. */
  public void resume() {
    signal("CONT");
  }

  /** Waits for the process to exit and returns whether it did so in time. */
  public boolean awaitExit(long seconds) {
    try {
      return process.waitFor(seconds, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /** Requests a graceful shutdown by closing stdin, and kills the process after ten seconds. */
  @Override
  public void close() {
    try {
      process.getOutputStream().close();
    } catch (IOException e) {
      process.destroyForcibly(); // broken pipe: the process has exited or is exiting
    }
    if (!awaitExit(CLOSE_SECONDS)) {
      kill();
    }
  }

  private void readAnswers() {
    try (BufferedReader out = process.inputReader(StandardCharsets.UTF_8)) {
      out.lines().forEach(answers::add);
    } catch (IOException | UncheckedIOException e) {
      answers.clear(); // the process has exited, so no more replies will arrive
    }
  }

  /** Sets the nice value of all the process's threads. Only root can lower it again. */
  public void nice(int value) {
    // A listed thread may exit before renice reaches it, so the command ignores errors.
    String threads = "$(ls /proc/" + pid() + "/task)";
    run("sh", "-c", "renice " + value + " -p " + threads + " >/dev/null 2>&1; true");
  }

  /** Pins all threads of a process to a CPU list such as {@code 0} or {@code 0-1}. */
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

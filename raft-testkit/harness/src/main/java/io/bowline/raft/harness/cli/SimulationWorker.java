package io.bowline.raft.harness.cli;

import io.bowline.raft.testkit.shrink.CampaignFailure;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.jar.Attributes;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import org.jspecify.annotations.Nullable;

/// Runs seeds of the default campaign on faulty code, in a child JVM that can be killed if a run
/// hangs. A new JVM spends several runs' worth of time on JIT compilation, so the same JVM serves
/// one bug after another. It starts on first use, and is replaced after a hang or an error.
///
/// Not thread-safe.
final class SimulationWorker implements AutoCloseable {
  /// Reported in place of a check name when a run hangs or the child JVM exits.
  static final String HANGS = "HANGS";

  /// The message of a run during which the child JVM ended.
  static final String EXITED = "the child JVM exited";

  /// With less time per bug, the optimizing JIT compiler (C2) costs more than it saves.
  private static final long OPTIMIZE_FROM_SECONDS = 30;

  /// The result of one seed.
  ///
  /// @param check the failed check, or empty if the run passed
  /// @param message the first line of the failure's message
  /// @param seconds the CPU time of the simulation, which does not depend on the machine's load
  record Run(String check, String message, double seconds) {
    boolean failed() {
      return !check.isEmpty();
    }
  }

  private final List<Path> classes;
  private final boolean optimizes;
  private final Path agent;
  private @Nullable ChildJvm child;

  /// The directory of the classes that are swapped in, or empty. Survives a restart.
  private String patch = "";

  /// Creates a worker.
  ///
  /// @param classes directories of classes that replace those of this JVM's class path
  /// @param secondsPerBug how long the same code may run
  SimulationWorker(List<Path> classes, long secondsPerBug) throws IOException {
    this.classes = classes;
    this.optimizes = secondsPerBug >= OPTIMIZE_FROM_SECONDS;
    this.agent = writeAgentJar();
  }

  /// Writes a jar with only a manifest, because the agent's class is on the class path.
  private static Path writeAgentJar() throws IOException {
    Manifest manifest = new Manifest();
    Attributes attributes = manifest.getMainAttributes();
    attributes.put(Attributes.Name.MANIFEST_VERSION, "1.0");
    attributes.putValue("Premain-Class", SimulationProcess.class.getName());
    attributes.putValue("Can-Redefine-Classes", "true");
    Path jar = Files.createTempFile("bowline-agent", ".jar");
    try (OutputStream out = Files.newOutputStream(jar)) {
      new JarOutputStream(out, manifest).close();
    }
    return jar;
  }

  Run run(long seed) throws IOException, InterruptedException {
    ChildJvm jvm = started();
    jvm.send(SimulationProcess.RUN + "\t" + seed);
    List<String> fields = jvm.receive();
    if (fields == null || fields.isEmpty()) {
      stop();
      return fields == null
          ? new Run(HANGS, "a simulation run hung", ChildJvm.CPU_TIMEOUT.toSeconds())
          : new Run(HANGS, EXITED, 1);
    }
    Run run = new Run(fields.get(0), fields.get(1), Double.parseDouble(fields.get(2)));
    if (run.check().equals(CampaignFailure.UNCAUGHT) && run.message().matches("\\S*Error\\b.*")) {
      stop(); // An error such as a stack overflow can leave a class uninitialized for good.
    }
    return run;
  }

  /// Replaces the previous patch with the classes in a directory. Static initializers do not run
  /// again.
  ///
  /// @return false if the classes change more than method bodies, and so need a JVM of their own
  boolean patch(Path directory) throws IOException, InterruptedException {
    return swap(started(), directory.toAbsolutePath().toString());
  }

  /// Restores the original code.
  void unpatch() throws IOException, InterruptedException {
    if (child != null && !swap(child, "")) {
      stop();
    }
    patch = "";
  }

  private boolean swap(ChildJvm jvm, String directory) throws IOException, InterruptedException {
    jvm.send(SimulationProcess.PATCH + "\t" + directory);
    List<String> answer = jvm.receive();
    if (answer == null || answer.isEmpty()) {
      throw new IOException("the child JVM failed while it loaded '" + directory + "'");
    }
    boolean swapped = Boolean.parseBoolean(answer.getFirst());
    patch = swapped ? directory : patch;
    return swapped;
  }

  private ChildJvm started() throws IOException, InterruptedException {
    ChildJvm jvm = child;
    if (jvm == null) {
      List<String> main = new ArrayList<>(List.of("-javaagent:" + agent));
      if (!optimizes) {
        main.add("-XX:TieredStopAtLevel=1");
      }
      main.add(SimulationProcess.class.getName());
      jvm =
          ChildJvm.start(
              classes, Path.of("").toAbsolutePath(), ProcessBuilder.Redirect.INHERIT, main);
      child = jvm;
      if (!patch.isEmpty()) {
        swap(jvm, patch);
      }
    }
    return jvm;
  }

  private void stop() {
    if (child != null) {
      child.close();
      child = null;
    }
  }

  @Override
  public void close() throws IOException {
    stop();
    Files.deleteIfExists(agent);
  }
}

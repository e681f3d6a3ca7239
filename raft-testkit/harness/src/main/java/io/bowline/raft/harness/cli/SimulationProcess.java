package io.bowline.raft.harness.cli;

import io.bowline.raft.harness.run.CampaignRun;
import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.shrink.CampaignFailure;
import io.bowline.raft.testkit.simulation.RunObserver;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.lang.instrument.ClassDefinition;
import java.lang.instrument.Instrumentation;
import java.lang.instrument.UnmodifiableClassException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The main class and Java agent of the child JVM that a [SimulationWorker] controls.
public final class SimulationProcess {
  static final String RUN = "run";
  static final String PATCH = "patch";

  private static @Nullable Instrumentation instrumentation;

  /// The classes whose code differs from the class path's.
  private List<Class<?>> patched = List.of();

  private SimulationProcess() {}

  /// Receives the JVM's interface for replacing code. The JVM calls this before [#main].
  public static void premain(String arguments, Instrumentation given) {
    instrumentation = given;
  }

  /// Answers each request with one message. The JVM halts when its parent process exits.
  public static void main(String[] args)
      throws InterruptedException, IOException, ExecutionException {
    BlockingQueue<String> requests = ChildJvm.listenToParent();
    SimulationProcess process = new SimulationProcess();
    while (true) {
      String[] fields = requests.take().split("\t", -1);
      if (fields[0].equals(PATCH)) {
        ChildJvm.sendToParent(Boolean.toString(process.patch(fields[1])));
      } else {
        RunPlan plan = RunPlan.of(Long.parseLong(fields[1]));
        // A new thread keeps a bug's thread-local state and interrupt flag out of later runs.
        FutureTask<String[]> run = new FutureTask<>(() -> simulate(plan));
        new Thread(run, "simulation").start();
        ChildJvm.sendToParent(run.get());
      }
    }
  }

  private static String[] simulate(RunPlan plan) {
    String check = "";
    String message = "";
    try {
      SimulationFailure failure = new CampaignRun(plan, RunObserver.NONE).run().failure();
      if (failure != null) {
        check = failure.check();
        message = String.valueOf(failure.getMessage());
      }
    } catch (RuntimeException | Error thrown) {
      check = CampaignFailure.UNCAUGHT;
      message = thrown.toString();
    }
    return new String[] {
      check,
      message.lines().findFirst().orElse("").replace('\t', ' '),
      Double.toString(ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() / 1e9)
    };
  }

  /// Undoes the previous patch and installs the class files of a directory, if one is named.
  /// Returns false and changes nothing if they differ from the loaded classes in more than method
  /// bodies.
  private boolean patch(String directory) throws IOException {
    Map<Class<?>, byte[]> code = new LinkedHashMap<>();
    try {
      if (!directory.isEmpty()) {
        readClasses(Path.of(directory), code);
      }
      List<Class<?>> next = List.copyOf(code.keySet());
      for (Class<?> type : patched) {
        code.putIfAbsent(type, originalCode(type));
      }
      List<ClassDefinition> definitions = new ArrayList<>();
      code.forEach((type, bytes) -> definitions.add(new ClassDefinition(type, bytes)));
      Objects.requireNonNull(instrumentation)
          .redefineClasses(definitions.toArray(new ClassDefinition[0]));
      patched = next;
      return true;
    } catch (ClassNotFoundException
        | UnmodifiableClassException
        | UnsupportedOperationException _) {
      return false;
    }
  }

  private static void readClasses(Path directory, Map<Class<?>, byte[]> code)
      throws IOException, ClassNotFoundException {
    try (Stream<Path> all = Files.walk(directory)) {
      for (Path file : all.filter(Files::isRegularFile).toList()) {
        String name = directory.relativize(file).toString().replace(File.separatorChar, '.');
        // Initialize the class now, because static fields set by patched code would outlive it.
        code.put(Class.forName(name.replaceFirst("\\.class$", "")), Files.readAllBytes(file));
      }
    }
  }

  private static byte[] originalCode(Class<?> type) throws IOException {
    try (InputStream in =
        ClassLoader.getSystemResourceAsStream(type.getName().replace('.', '/') + ".class")) {
      return Objects.requireNonNull(in).readAllBytes();
    }
  }
}

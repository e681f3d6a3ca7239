package io.bowline.raft.testkit.cli;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordedFrame;
import jdk.jfr.consumer.RecordedMethod;
import jdk.jfr.consumer.RecordingFile;

/** Finds the hottest methods of a task by sampling it with Java Flight Recorder. */
final class MethodProfiler {
  private static final int MAX_METHODS = 3;
  private static final String SAMPLE = "jdk.ExecutionSample";

  private MethodProfiler() {}

  /** A method and the percentage of samples in which it was on top of the stack. */
  record HotMethod(String method, double percent) {}

  /** Runs the task and returns its three hottest methods. */
  static List<HotMethod> profile(Runnable work) throws IOException {
    Path file = Files.createTempFile("speed", ".jfr");
    try (Recording recording = new Recording()) {
      recording.enable(SAMPLE).withPeriod(Duration.ofMillis(10));
      recording.start();
      work.run();
      recording.stop();
      recording.dump(file);
      return hottestMethods(file);
    } finally {
      Files.deleteIfExists(file);
    }
  }

  private static List<HotMethod> hottestMethods(Path file) throws IOException {
    Map<String, Integer> samplesByMethod = new TreeMap<>();
    int samples = 0;
    for (RecordedEvent event : RecordingFile.readAllEvents(file)) {
      if (event.getEventType().getName().equals(SAMPLE) && event.getStackTrace() != null) {
        List<RecordedFrame> frames = event.getStackTrace().getFrames();
        RecordedMethod top = frames.get(0).getMethod();
        samplesByMethod.merge(top.getType().getName() + "." + top.getName(), 1, Integer::sum);
        samples++;
      }
    }
    double all = Math.max(1, samples);
    return samplesByMethod.entrySet().stream()
        .sorted(Map.Entry.<String, Integer>comparingByValue().reversed())
        .limit(MAX_METHODS)
        .map(top -> new HotMethod(top.getKey(), top.getValue() * 100 / all))
        .toList();
  }
}

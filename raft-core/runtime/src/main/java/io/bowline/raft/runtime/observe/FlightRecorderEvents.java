package io.bowline.raft.runtime.observe;

import io.bowline.raft.logging.NodeLogContext;
import jdk.jfr.Category;
import jdk.jfr.DataAmount;
import jdk.jfr.Description;
import jdk.jfr.Event;
import jdk.jfr.FlightRecorder;
import jdk.jfr.Label;
import jdk.jfr.Name;
import jdk.jfr.StackTrace;
import jdk.jfr.Threshold;
import org.jspecify.annotations.Nullable;

/// Defines the JDK Flight Recorder events. The event classes are loaded only once the recorder is
/// initialized, because loading them would start it in every process, and a runtime image may lack
/// `jdk.jfr`.
final class FlightRecorderEvents {
  private static final boolean JFR_AVAILABLE = ModuleLayer.boot().findModule("jdk.jfr").isPresent();

  private FlightRecorderEvents() {}

  static TimedEvent begin(TimedEvent.Kind kind, NodeLogContext node) {
    return JFR_AVAILABLE && FlightRecorder.isInitialized()
        ? EventFactory.start(kind, node)
        : TimedEvent.NONE;
  }

  /// Creates the flight recorder events. It is a separate class because the JVM loads the event
  /// classes when it verifies this code, and that must not happen until the recorder is in use.
  private static final class EventFactory {
    static TimedEvent start(TimedEvent.Kind kind, NodeLogContext context) {
      NodeEvent event =
          switch (kind) {
            case ELECTION -> new Election();
            case FSYNC -> new Fsync();
            case APPLY -> new Apply();
            case SNAPSHOT -> new Snapshot();
          };
      if (!event.isEnabled()) {
        return TimedEvent.NONE;
      }
      event.group = context.group();
      event.node = context.node();
      event.begin();
      return event;
    }
  }

  /// The fields common to all events.
  @Category("Bowline")
  @StackTrace(false)
  abstract static class NodeEvent extends Event implements TimedEvent {
    @Label("Group")
    @Nullable String group;

    @Label("Node")
    @Nullable String node;
  }

  @Name("bowline.Election")
  @Label("Election")
  @Description("From losing a leader to knowing the next one")
  static final class Election extends NodeEvent {
    @Label("Term")
    long term;

    @Label("Won")
    boolean won;

    @Override
    public void end(long position, long amount) {
      term = position;
      won = amount != 0;
      commit();
    }
  }

  @Name("bowline.Fsync")
  @Label("Fsync")
  @Description("One group commit: write and fsync")
  @Threshold("10 ms")
  static final class Fsync extends NodeEvent {
    @Label("Index")
    long index;

    @Label("Size")
    @DataAmount
    long bytes;

    @Override
    public void end(long position, long amount) {
      index = position;
      bytes = amount;
      commit();
    }
  }

  @Name("bowline.Apply")
  @Label("Apply")
  @Description("One batch in the state machine")
  @Threshold("10 ms")
  static final class Apply extends NodeEvent {
    @Label("Index")
    long index;

    @Label("Entries")
    long entries;

    @Override
    public void end(long position, long amount) {
      index = position;
      entries = amount;
      commit();
    }
  }

  @Name("bowline.Snapshot")
  @Label("Snapshot")
  @Description("Writing and verifying one snapshot")
  static final class Snapshot extends NodeEvent {
    @Label("Index")
    long index;

    @Label("Size")
    @DataAmount
    long bytes;

    @Override
    public void end(long position, long amount) {
      index = position;
      bytes = amount;
      commit();
    }
  }
}

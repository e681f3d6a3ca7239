package io.bowline.raft.testkit.report;

import io.bowline.raft.testkit.checks.model.CommandList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The first failure in a replay of commands.
///
/// @param list the commands up to the one that failed
/// @param replies the encoded reply to each command of `list`
/// @param leftTimersDue whether a command left an overdue timer, as happens if too many are due at
///   once. No model expects that, so a shorter list must not introduce it
record Finding(CommandList list, List<byte[]> replies, Problem problem, boolean leftTimersDue) {
  /// What was wrong at the end of the list.
  sealed interface Problem {
    String check();
  }

  /// The model forbids the last command's reply.
  ///
  /// @param type the command's type or class
  /// @param expected null if the model names no single reply
  record WrongReply(Object type, @Nullable Object expected) implements Problem {
    @Override
    public String check() {
      return "MODEL";
    }
  }

  /// The model expects another reply to the read.
  ///
  /// @param afterTimers the other reply that a late read may give, or null if the read is not late
  record WrongRead(Object actual, @Nullable Object expected, @Nullable Object afterTimers)
      implements Problem {
    @Override
    public String check() {
      return "MODEL";
    }
  }

  /// The invariant threw.
  ///
  /// @param cause the class of the root cause
  /// @param origin the root cause's stack frames, without those of the replay
  record BrokenInvariant(Throwable thrown, Class<?> cause, List<StackTraceElement> origin)
      implements Problem {
    @Override
    public String check() {
      return "INVARIANT";
    }
  }

  /// Two state machines differ after the last command.
  ///
  /// @param otherReply the other machine's encoded reply, or null if only the states differ
  @SuppressWarnings("ArrayRecordComponent") // Problems are never compared with equals.
  record Divergence(byte @Nullable [] otherReply) implements Problem {
    static final String CHECK = "STATE_MACHINE_EQUALITY";

    @Override
    public String check() {
      return CHECK;
    }
  }

  int size() {
    return list.size();
  }

  /// Returns whether the other finding probably shows the same bug.
  boolean hasSymptomOf(Finding other) {
    if (leftTimersDue && !other.leftTimersDue) {
      return false;
    } else if (problem instanceof WrongReply a && other.problem instanceof WrongReply b) {
      return a.type.equals(b.type);
    } else if (problem instanceof BrokenInvariant a && other.problem instanceof BrokenInvariant b) {
      // Once code is hot, the JVM omits the frames of exceptions such as NullPointerException.
      return a.cause.equals(b.cause)
          && (a.origin.isEmpty() || b.origin.isEmpty() || a.origin.equals(b.origin));
    }
    return problem.getClass().equals(other.problem.getClass());
  }
}

package io.bowline.raft.testkit.checks.calls;

import io.bowline.raft.model.Codec;
import io.bowline.raft.testkit.workload.SerialCodec;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Supplier;

/// Records the commands that nodes propose by themselves: ticks, and the commands of leader tasks.
/// They get negative serial numbers, so that they are checked like any command but do not count as
/// client calls.
public final class LeaderCommands<C> {
  /// A command that a node proposed.
  ///
  /// @param term the only term in which it may enter the log, or 0 for a tick or another command
  ///   that was not proposed through a task's leadership
  /// @param position its start among the starts and completions of all calls
  public record Proposed<C>(
      long serial, C command, int slot, long term, long requestedAt, long position) {}

  private final ServiceRunContext<C, ?> service;
  private final List<Proposed<C>> proposed = new ArrayList<>();
  private long proposingTerm;
  private long lastDeadline = Long.MAX_VALUE;
  private boolean ended;

  LeaderCommands(ServiceRunContext<C, ?> service) {
    this.service = service;
  }

  /// Returns the command codec of a node. It numbers each command that is not a client's call.
  public Codec<C> codec(int slot) {
    SerialCodec<C> commands = service.commands();
    return new Codec<>() {
      @Override
      public byte[] encode(C command) {
        if (commands.serial() != 0) {
          return commands.encode(command);
        }
        long serial = -(proposed.size() + 1L);
        long now = service.simulation().now();
        long position = service.history().nextPosition();
        proposed.add(new Proposed<>(serial, command, slot, proposingTerm, now, position));
        commands.serial(serial);
        try {
          return commands.encode(command);
        } finally {
          commands.serial(0);
        }
      }

      @Override
      public C decode(ByteBuffer bytes) {
        return commands.decode(bytes);
      }
    };
  }

  /// Makes a proposal, and records that it is tied to the given term.
  public <T> T inTerm(long term, Supplier<T> proposal) {
    proposingTerm = term;
    try {
      return proposal.get();
    } finally {
      proposingTerm = 0;
    }
  }

  public Proposed<C> get(long serial) {
    return proposed.get((int) -serial - 1);
  }

  List<Proposed<C>> all() {
    return proposed;
  }

  /// Lets the group become idle, although its timers may repeat and its tasks may never finish.
  /// Later deadlines than the given one get no tick, and tasks can propose nothing more.
  public void end(long deadline) {
    lastDeadline = deadline;
    ended = true;
  }

  public boolean isEnded() {
    return ended;
  }

  /// Returns the part of a state machine's answer that its node gets to see.
  public OptionalLong limit(OptionalLong deadline) {
    return deadline.orElse(0) > lastDeadline ? OptionalLong.empty() : deadline;
  }
}

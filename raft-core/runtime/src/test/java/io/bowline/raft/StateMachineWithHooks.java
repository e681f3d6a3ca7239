package io.bowline.raft;

import io.bowline.raft.model.Codec;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/// A state machine and codecs that count commands and let a test inject behavior. A hook registered
/// under a name, such as `"commands.decode"`, runs each time that point is reached until it is
/// removed.
final class StateMachineWithHooks implements StateMachine<String, Long> {
  private final Map<String, Runnable> hooks = new ConcurrentHashMap<>();
  private long count;

  void setHook(String point, Runnable action) {
    hooks.put(point, action);
  }

  void removeHook(String point) {
    hooks.remove(point);
  }

  void runHook(String point) {
    Runnable hook = hooks.get(point);
    if (hook != null) {
      hook.run();
    }
  }

  @Override
  public void apply(CommittedBatch<String, Long> batch) {
    while (batch.next()) {
      String command = batch.command();
      runHook("StateMachine.apply");
      runHook("apply " + command);
      count++;
      batch.reply(count);
      if (command.equals("twice")) {
        batch.reply(count);
      } else if (command.equals("the last")) {
        return;
      }
    }
  }

  @Override
  public Long query(String query) {
    runHook("StateMachine.query");
    runHook("query " + query);
    return count;
  }

  Codec<String> commands() {
    return new Codec<>() {
      @Override
      public byte[] encode(String value) {
        runHook("commands.encode");
        return value.getBytes(StandardCharsets.UTF_8);
      }

      @Override
      public String decode(ByteBuffer bytes) {
        runHook("commands.decode");
        return StandardCharsets.UTF_8.decode(bytes).toString();
      }
    };
  }

  Codec<Long> replies() {
    return new Codec<>() {
      @Override
      public byte[] encode(Long value) {
        runHook("replies.encode");
        return Codec.int64().encode(value);
      }

      @Override
      public Long decode(ByteBuffer bytes) {
        runHook("replies.decode");
        return Codec.int64().decode(bytes);
      }
    };
  }
}

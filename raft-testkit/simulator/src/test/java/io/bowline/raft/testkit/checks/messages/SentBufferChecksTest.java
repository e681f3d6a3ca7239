package io.bowline.raft.testkit.checks.messages;

import static io.bowline.raft.testkit.checks.safety.CheckerFixture.assertViolation;
import static io.bowline.raft.testkit.checks.safety.CheckerFixture.commands;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.protocol.CorruptFrameException;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Simulation;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

/// Tests the check that entries stay unmodified after being passed to the transport.
class SentBufferChecksTest {
  private final SentBufferChecks buffers = new SentBufferChecks(new Simulation(1));
  private final byte[] bytes = bytes();

  private static byte[] bytes() {
    ByteBuffer frames = commands(1, 1, 1, 7).slice(0);
    byte[] copy = new byte[frames.remaining()];
    frames.get(copy);
    return copy;
  }

  private void send(EntryBatch batch) {
    Message message = new Message.AppendEntries(Names.id(0), 1, 1, EntryId.ZERO, batch, 0);
    buffers.sent(0, 1, message);
  }

  private void sendMany() {
    for (int i = 0; i < SentBufferChecks.RETAINED_BATCHES; i++) {
      send(commands(1, 1, 1, 7));
    }
  }

  @Test
  void detectsEntriesModifiedAfterSend() throws CorruptFrameException {
    // The batch does not copy the array, so changing the array changes the sent entries.
    send(EntryBatch.decode(bytes, 0, bytes.length));
    bytes[bytes.length - 1]++;

    assertViolation("BUFFERS_STAY", this::sendMany);
  }

  @Test
  void acceptsUnmodifiedEntries() throws CorruptFrameException {
    send(EntryBatch.decode(bytes, 0, bytes.length));

    assertThatCode(() -> sendMany()).doesNotThrowAnyException();
  }
}

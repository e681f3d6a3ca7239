package io.bowline.raft.runtime.apply;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.raft.runtime.state.Applier;
import io.bowline.raft.storage.snapshot.Snapshots;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;

/// A state machine that counts commands. Its snapshot is the count plus optional padding.
public class CountingApplier implements Applier, Applier.Snapshots {
  public long count;
  public int padding;
  public int restores;
  public int captures;
  public int closedCaptures;

  // Hooks that let a test inject behaviour, such as an exception.
  public Runnable inApply = () -> {};
  public Runnable inCapture = () -> {};
  public Runnable inWrite = () -> {};
  public Runnable inClose = () -> {};
  public Runnable inRestore = () -> {};

  @Override
  public void apply(Commands commands) {
    while (commands.next()) {
      inApply.run();
      commands.reply(++count);
    }
  }

  @Override
  public byte[] encodeReply(Object reply) {
    return reply.toString().getBytes(UTF_8);
  }

  @Override
  public Snapshots snapshots() {
    return this;
  }

  @Override
  public Captured capture() {
    inCapture.run();
    captures++;
    byte[] state = ByteBuffer.allocate(Long.BYTES + padding).putLong(count).array();
    return new Captured() {
      @Override
      public void writeTo(OutputStream out) throws IOException {
        inWrite.run();
        out.write(state);
      }

      @Override
      public void close() {
        inClose.run();
        closedCaptures++;
      }
    };
  }

  @Override
  public void restore(InputStream state) throws IOException {
    count = -1;
    inRestore.run();
    count = new DataInputStream(state).readLong();
    restores++;
  }
}

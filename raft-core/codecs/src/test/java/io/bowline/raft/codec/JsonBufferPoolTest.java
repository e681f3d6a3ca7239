package io.bowline.raft.codec;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.util.BufferRecycler;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.annotation.JsonSerialize;
import io.bowline.raft.model.Codec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

class JsonBufferPoolTest {
  private static final Set<BufferRecycler> USED = ConcurrentHashMap.newKeySet();

  record Note(@JsonSerialize(using = BufferRecorder.class) String text) {}

  static final class BufferRecorder extends JsonSerializer<String> {
    @Override
    public void serialize(String text, JsonGenerator out, SerializerProvider provider)
        throws IOException {
      if (Thread.currentThread().isVirtual()
          && out.getOutputTarget() instanceof BufferRecycler.Gettable target) {
        USED.add(target.bufferRecycler());
      }
      out.writeString(text);
    }
  }

  @Test
  void virtualThreadsShareTheirBuffers() throws Exception {
    Codec<Note> codec = JacksonCodec.stable(Note.class);

    for (int i = 0; i < 200; i++) {
      Note note = new Note("note " + i);
      FutureTask<Note> roundTrip =
          new FutureTask<>(() -> codec.decode(ByteBuffer.wrap(codec.encode(note))));
      Thread.startVirtualThread(roundTrip);
      assertThat(roundTrip.get()).isEqualTo(note);
    }

    assertThat(USED).hasSizeBetween(1, 100);
  }
}

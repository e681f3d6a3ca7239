package io.bowline.raft.grpc.internal.wire;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.CodedOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Executors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class OutgoingMessageTest {
  @ParameterizedTest
  @ValueSource(ints = {1, 100, 32 << 10})
  void virtualThreadKeepsNoBufferBetweenMessages(int length) throws Exception {
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      threads
          .submit(() -> assertThat(drain(length)).doesNotContainAnyElementsOf(drain(length)))
          .get();
    }
  }

  /// Drains a message of random bytes, and returns the identities of the arrays that held them.
  private static List<Integer> drain(int length) throws IOException {
    byte[] content = new byte[length];
    new Random(length).nextBytes(content);
    OutgoingMessage message =
        new OutgoingMessage(length) {
          @Override
          void encode(CodedOutputStream out) throws IOException {
            out.writeRawBytes(content);
          }
        };
    List<Integer> buffers = new ArrayList<>();
    var target =
        new ByteArrayOutputStream() {
          @Override
          public synchronized void write(byte[] buffer, int offset, int count) {
            buffers.add(System.identityHashCode(buffer));
            super.write(buffer, offset, count);
          }
        };

    assertThat(message.drainTo(target)).isEqualTo(length);
    assertThat(target.toByteArray()).isEqualTo(content);
    return buffers;
  }
}

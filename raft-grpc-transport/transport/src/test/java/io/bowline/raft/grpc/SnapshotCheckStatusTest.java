package io.bowline.raft.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.bowline.raft.CommittedBatch;
import io.bowline.raft.RaftHost;
import io.bowline.raft.Snapshottable;
import io.bowline.raft.StateMachine;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.codec.JacksonCodec;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.SnapshotOutcome;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class SnapshotCheckStatusTest {
  /// Holds one number. JSON reads a small one back as an `Integer`.
  private static final class Register implements StateMachine<Long, Long>, Snapshottable {
    private final JacksonCodec<List<Number>> codec =
        JacksonCodec.of(new TypeReference<>() {}, new ObjectMapper());
    private long value;

    @Override
    public void apply(CommittedBatch<Long, Long> batch) {
      while (batch.next()) {
        value = batch.command();
        batch.reply(value);
      }
    }

    @Override
    public Long query(Long any) {
      return value;
    }

    @Override
    public StateSnapshot snapshot() {
      StateSnapshot json = codec.snapshotOf(List.of(value));
      return out -> {
        BufferedOutputStream wrapped = new BufferedOutputStream(out);
        json.writeTo(wrapped);
        wrapped.flush();
      };
    }

    @Override
    public void restore(InputStream json) throws IOException {
      value = codec.read(json).getFirst().longValue();
    }
  }

  @Test
  void snapshotFailsUntilItReadsBackEqual(@TempDir Path data) throws Exception {
    try (var host =
            RaftHost.builder()
                .cluster(ClusterId.of("test"))
                .node(NodeId.of("n1"))
                .transport(GrpcTransport.builder().plaintext().listen("127.0.0.1:0").build())
                .open();
        var node =
            host.group(GroupId.of("register"), new Register())
                .commands(Codec.int64())
                .replies(Codec.int64())
                .directory(data)
                .bootstrap(Membership.parse("n1=" + host.address()));
        var client = node.clientBuilder().timeout(Duration.ofMinutes(1)).open()) {
      client.submitAndWait(1L).orElseThrow();
      assertThat(node.snapshot().join()).isInstanceOf(SnapshotOutcome.NotTaken.class);
      assertThat(node.status().join().service().failures())
          .singleElement()
          .satisfies(failure -> {
            assertThat(failure.work()).isEqualTo("snapshot");
            assertThat(failure.lastError()).contains("state[0] is a java.lang.Long");
          });

      client.submitAndWait(Long.MAX_VALUE).orElseThrow();
      assertThat(node.snapshot().join()).isInstanceOf(SnapshotOutcome.Taken.class);
      assertThat(node.status().join().service().failures()).isEmpty();
    }
  }
}

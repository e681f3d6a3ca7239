import io.bowline.raft.*;
import io.bowline.raft.grpc.LocalCluster;
import io.bowline.raft.model.Codec;

class Counter implements StateMachine<Long, Long>, Snapshottable {
  long total;

  public void apply(CommittedBatch<Long, Long> batch) {
    while (batch.next()) { // Every replica applies the same commands, in log order.
      total += batch.command();
      batch.reply(total);
    }
  }

  public Long query(Long unused) {
    return total;
  }

  public StateSnapshot snapshot() {
    return out -> new DataOutputStream(out).writeLong(total);
  }

  public void restore(InputStream in) throws IOException {
    total = new DataInputStream(in).readLong();
  }
}

void main() throws InterruptedException {
  var int64 = Codec.int64();
  try (var cluster =
      LocalCluster.start(3, node -> node.group(new Counter()).commands(int64).replies(int64))) {
    cluster.client().submitAndWait(2L).orElseThrow();
    cluster.stop(cluster.leader());
    cluster.client().submitAndWait(3L).orElseThrow(); // The client finds the new leader.
    IO.println("total " + cluster.client().queryAndWait(0L).orElseThrow()); // total 5
  }
}

package io.bowline.raft.harness.upgrade;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.GroupBuilder;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftListener;
import io.bowline.raft.RaftNode;
import io.bowline.raft.SnapshotConfig;
import io.bowline.raft.Snapshottable;
import io.bowline.raft.StateMachine;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.runtime.exec.EnvironmentInjector;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.transport.Transport;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// The test application that embeds Bowline. Each build loads its own copy, linked against that
/// build's library.
final class EmbeddingApplication implements ApplicationProcess {
  private @Nullable RaftHost host;
  private @Nullable RaftNode<Long, Long> node;
  private @Nullable Membership currentMembership;

  @Override
  public void listen(NodeId id, NodeEnvironment environment, Transport transport) {
    RaftHost.Builder builder =
        RaftHost.builder().cluster(Names.CLUSTER).node(id).transport(transport);
    EnvironmentInjector.inject(builder, environment);
    try {
      host = builder.open();
    } catch (RaftException e) {
      throw new AssertionError(e);
    }
  }

  @Override
  public @Nullable String open(
      StartMode start, int voters, int applicationLevel, Observer observer) {
    HashChain chain = new HashChain(observer);
    GroupBuilder<Long, Long> group =
        Objects.requireNonNull(host)
            .group(Names.GROUP, chain)
            .commands(Codec.int64())
            .replies(Codec.int64())
            .applicationLevel(applicationLevel)
            .directory(Names.DIRECTORY)
            .storageOptions(StorageOptions.defaults().withSegmentBytes(64 << 10))
            .snapshots(SnapshotConfig.defaults().withEveryLogBytes(4 << 10))
            .listener(
                new RaftListener() {
                  @Override
                  public void membershipChanged(Membership membership) {
                    currentMembership = membership;
                  }

                  @Override
                  public void halted(String reason) {
                    observer.halted(reason);
                  }
                });
    try {
      node =
          switch (start) {
            case BOOTSTRAP -> group.bootstrap(initialMembership(voters));
            case JOIN -> group.join();
            case RESUME -> group.resume();
          };
      return null;
    } catch (RaftException e) {
      return String.valueOf(e.getMessage());
    }
  }

  private static Membership initialMembership(int voters) {
    return Membership.of(
            IntStream.range(0, voters)
                .mapToObj(slot -> Member.voter(Names.id(slot), Names.address(slot)))
                .toArray(Member[]::new))
        .withFeatureLevel(Membership.FEATURE_LEVEL);
  }

  private RaftNode<Long, Long> node() {
    return Objects.requireNonNull(node);
  }

  @Override
  public boolean isLeader() {
    return node().isLeader();
  }

  @Override
  public Membership membership() {
    return Objects.requireNonNull(currentMembership);
  }

  @Override
  public int applicationLevel() {
    return node().applicationLevel();
  }

  @Override
  public void change(MemberChange change, OutcomeListener operator) {
    CompletableFuture<?> _ =
        node()
            .admin()
            .within(Duration.ofSeconds(5))
            .change(List.of(change))
            .thenAccept(operator::onOutcome);
  }

  /// A state machine that hashes every command in order, together with the timestamp and the
  /// application's version number (level) under which it was applied.
  private static final class HashChain implements StateMachine<Long, Long>, Snapshottable {
    private final Observer observer;
    private long hash;

    HashChain(Observer observer) {
      this.observer = observer;
    }

    @Override
    public void apply(CommittedBatch<Long, Long> batch) {
      while (batch.next()) {
        long command = batch.command();
        hash = Prng.mix(hash + command + batch.timeNanos() + batch.applicationLevel());
        observer.applied(batch.index(), command, batch.timeNanos(), batch.applicationLevel(), hash);
        batch.reply(hash);
      }
    }

    @Override
    public Long query(Long query) {
      return hash;
    }

    @Override
    public StateSnapshot snapshot() {
      long taken = hash;
      return out -> new DataOutputStream(out).writeLong(taken);
    }

    @Override
    public void restore(InputStream state) throws IOException {
      hash = new DataInputStream(state).readLong();
    }
  }
}

package io.bowline.raft.races;

import static io.bowline.raft.races.Races.awaitWithoutTimers;
import static io.bowline.raft.races.Races.concurrently;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.LeaderTask;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.StateMachine;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Message;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.runtime.exec.EnvironmentInjector;
import io.bowline.raft.runtime.exec.TimerlessEnvironment;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.directory.SegmentedStorage;
import io.bowline.raft.transport.LocalNode;
import io.bowline.raft.transport.Transport;
import io.bowline.raft.transport.TransportHandler;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.extension.ExtendWith;
import org.pastalab.fray.junit.junit5.FrayTestExtension;
import org.pastalab.fray.junit.junit5.annotations.FrayTest;

/**
 * Races reads with the answers to heartbeat rounds. A read does not wake the leader's loop while a
 * round is unanswered, so it must not miss the iteration that handles the answer.
 */
@ExtendWith(FrayTestExtension.class)
class ReadWakeupRaceTest {
  private static final ClusterId CLUSTER = ClusterId.of("races");
  private static final GroupId GROUP = GroupId.of("zero");
  private static final NodeId LEADER = NodeId.of("n1");
  private static final Peer FOLLOWER = new Peer(NodeId.of("n2"), new Incarnation(7, 8));
  private static final StorageOptions SMALL = StorageOptions.defaults().withSegmentBytes(64 << 10);

  private static final class Zero implements StateMachine<Long, Long> {
    @Override
    public void apply(CommittedBatch<Long, Long> batch) {
      while (batch.next()) {
        batch.reply(0L);
      }
    }

    @Override
    public Long query(Long unused) {
      return 0L;
    }
  }

  /** Plays a follower that agrees to everything. Each of its messages has a thread of its own. */
  private static final class AgreeingFollower implements Transport {
    private volatile TransportHandler leader;

    void deliver(Message message) {
      Races.fork(() -> leader.received(GROUP, FOLLOWER, message));
    }

    @Override
    public boolean send(GroupId group, Peer to, Message message) {
      NodeId id = FOLLOWER.id();
      long term = message.term();
      if (message instanceof Message.RequestVote) {
        deliver(new Message.VoteReply(id, term, true));
      } else if (message instanceof Message.AppendEntries append) {
        long last = append.prev().index() + append.entries().count();
        deliver(
            new Message.AppendReply(id, term, append.replication(), true, last, last, List.of()));
      } else if (message instanceof Message.Heartbeat beat) {
        deliver(
            new Message.HeartbeatReply(
                id, term, beat.replication(), beat.round(), 0, false, 0, false));
      }
      return true;
    }

    @Override
    public void start(LocalNode local, TransportHandler handler) {
      leader = handler;
    }

    @Override
    public void openGroup(GroupId group) {}

    @Override
    public void closeGroup(GroupId group) {}

    @Override
    public void peers(GroupId group, Map<NodeId, List<String>> addresses) {}

    @Override
    public void reset(GroupId group, Peer peer, String reason) {}

    @Override
    public String address() {
      return "n1:1";
    }

    @Override
    public void close() {}
  }

  /** Writes the directory of a replica that has bootstrapped together with the follower. */
  private static void bootstrap(Path directory) throws Exception {
    Membership members = Membership.parse("n1=n1:1,n2=n2:1");
    try (RaftStorage storage =
        new SegmentedStorage(new FileDisk(), directory, SMALL, Runnable::run)
            .bootstrap(CLUSTER, GROUP, LEADER, members, new SplittableRandom(1))) {
      storage.saveFounding(
          Founding.complete(
              members
                  .naming(LEADER, storage.identity().incarnation())
                  .naming(FOLLOWER.id(), FOLLOWER.incarnation())));
    }
  }

  @FrayTest(resetClassLoaderPerIteration = false, iterations = 15)
  void readThatRacesWithTheAnswerToARoundIsServed() throws Exception {
    AgreeingFollower follower = new AgreeingFollower();
    CompletableFuture<Boolean> leads = new CompletableFuture<>();
    try (ScratchDirectory directory = ScratchDirectory.create();
        TimerlessEnvironment environment = new TimerlessEnvironment()) {
      bootstrap(directory.path());
      RaftHost.Builder builder = RaftHost.builder().cluster(CLUSTER).node(LEADER);
      EnvironmentInjector.inject(builder, environment);
      try (RaftHost host = builder.transport(follower).open()) {
        RaftNode<Long, Long> node =
            host.group(GROUP, new Zero())
                .commands(Codec.int64())
                .replies(Codec.int64())
                .directory(directory.path())
                .storageOptions(SMALL)
                .whileLeader(LeaderTask.onThread("signal", leadership -> leads.complete(true)))
                .resume();
        // No election timer fires, so the follower hands over its leadership.
        follower.deliver(new Message.TimeoutNow(FOLLOWER.id(), 1));
        awaitWithoutTimers(leads);

        for (int i = 0; i < 10; i++) {
          Runnable read = () -> assertTrue(awaitWithoutTimers(node.read(0L)).hasReply());
          concurrently(read, read);
        }

        // A closing leader would wait for its transfer until a timer fires.
        follower.leader.received(
            GROUP, FOLLOWER, new Message.Heartbeat(FOLLOWER.id(), 9, 1, 1, 0, 0));
      }
    }
  }
}

package io.bowline.raft.runtime.request;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.runtime.exec.ManualEnvironment;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.runtime.observe.NodeMetrics;
import io.bowline.raft.threads.DeferredWakeups;
import io.bowline.raft.transport.ClientHandshakes;
import io.bowline.raft.transport.TransportHandler;
import io.bowline.raft.watch.WatchProtocol;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// Tests which registrations a signal ends, and the registry's bounds.
class WatchRegistryTest {
  private static final GroupId GROUP = GroupId.of("g");
  private static final String ALL = "*";
  private static final int MAX_REPLY_BYTES = 64;
  private static final long WAIT_NANOS = 60 * ManualEnvironment.SECOND;

  private final ManualEnvironment environment = new ManualEnvironment();
  private final AtomicInteger hostSize = new AtomicInteger();
  private final WatchRegistry registry =
      new WatchRegistry(
          environment,
          new NodeMetrics(null, new UserCodeGuard(environment, GROUP, NodeId.of("n1"))),
          hostSize);
  private final Client client = new Client();

  WatchRegistryTest() {
    registry.setServing(true);
  }

  private final class Client implements TransportHandler.ReplySink {
    final ClientHandshakes handshakes = new ClientHandshakes();
    final List<String> notices = new ArrayList<>();

    int rechecksStarted;

    /// Registers a query that is too large for a recheck.
    @Nullable Refusal register(String topic) {
      return registry.register(GROUP, new ReplyBuffer(this), topic, WAIT_NANOS, recheck(257));
    }

    WatchRegistry.Recheck registerQuery(String topic, int queryBytes) {
      WatchRegistry.Recheck recheck = recheck(queryBytes);
      assertThat(registry.register(GROUP, new ReplyBuffer(this), topic, WAIT_NANOS, recheck))
          .isNull();
      return recheck;
    }

    private WatchRegistry.Recheck recheck(int queryBytes) {
      return new WatchRegistry.Recheck(Payload.of(new byte[queryBytes]), _ -> rechecksStarted++);
    }

    @Override
    public void reply(List<ClientReply> replies) {
      for (ClientReply reply : replies) {
        notices.add(
            Objects.requireNonNullElse(WatchProtocol.topicOf((ClientReply.Done) reply), ALL));
      }
    }

    @Override
    public @Nullable Refusal checkReplySize(int bytes) {
      return bytes > MAX_REPLY_BYTES ? new Refusal.Invalid("too large") : null;
    }

    @Override
    public Refusal checkCapacity() {
      return null;
    }

    @Override
    public ClientHandshakes handshakes() {
      return handshakes;
    }
  }

  private static String word(SplittableRandom random) {
    StringBuilder word = new StringBuilder();
    random.ints(random.nextInt(6), 'a', 'd').forEach(word::appendCodePoint);
    return word.toString();
  }

  @Test
  void signalEndsExactlyTheTopicsThatArePrefixesOfItsKey() {
    SplittableRandom random = new SplittableRandom(1);
    Set<String> registered = new TreeSet<>();
    for (int round = 0; round < 300; round++) {
      for (int i = 0; i < 3; i++) {
        String topic = word(random);
        registered.add(topic);
        assertThat(client.register(topic)).isNull();
      }
      String key = word(random);
      client.notices.clear();

      registry.signal(key);
      registry.flush();

      assertThat(client.notices)
          .containsExactlyInAnyOrderElementsOf(
              registered.stream().filter(key::startsWith).toList());
      registered.removeIf(key::startsWith);
    }
  }

  @Test
  void noticeOverTheClientsReplyLimitWakesAllOfItsWatches() {
    String topic = "k".repeat(MAX_REPLY_BYTES);
    assertThat(client.register(topic)).isNull();

    registry.signal(topic);
    registry.flush();

    assertThat(client.notices).containsExactly(ALL);
  }

  @Test
  void nodeThatStopsServingNotifiesClientsAndRefusesThem() {
    assertThat(client.register("a")).isNull();

    registry.setServing(false);

    assertThat(client.notices).containsExactly(ALL);
    assertThat(client.register("a")).isInstanceOf(Refusal.Unconfirmed.class);
  }

  @Test
  void registrationExpiresWithANoticeAndLeavesNoTimer() {
    assertThat(client.register("a")).isNull();

    environment.advance(WAIT_NANOS - 1);
    assertThat(client.notices).isEmpty();

    environment.advance(WatchRegistry.SWEEP_NANOS);
    assertThat(client.notices).containsExactly("a");
    assertThat(environment.timers()).isZero();
  }

  @Test
  void hostLimitCountsOtherGroupsAndLeavesRoomForLocalWatches() {
    hostSize.set(WatchRegistry.MAX_HOST_REGISTRATIONS - 1);
    assertThat(client.register("a")).isNull();
    assertThat(client.register("b")).isInstanceOf(Refusal.Overloaded.class);

    registry.release(client.handshakes, "a");
    assertThat(client.notices).containsExactly("a");
    assertThat(client.register("b")).isNull();

    Runnable local = () -> {};
    assertThat(registry.admitLocal(local)).isNull();
    assertThat(registry.registerLocal(local, "c", WAIT_NANOS)).isNull();

    registry.close();
    assertThat(hostSize).hasValue(WatchRegistry.MAX_HOST_REGISTRATIONS - 1);
  }

  @Test
  void limitsApplyPerConnectionAndPerReplicaUntilAConnectionCloses() {
    int perConnection = WatchProtocol.MAX_WATCHES_PER_CALLER;
    for (Client each : List.of(client, new Client(), new Client(), new Client())) {
      int accepted = 0;
      while (each.register("k" + accepted) == null) {
        accepted++;
      }
      assertThat(accepted).isEqualTo(perConnection);
      assertThat(each.register("k0")).as("a repeated topic").isNull();
    }
    Client fifth = new Client();
    int total = WatchRegistry.MAX_REGISTRATIONS;
    assertThat(fifth.register("a")).isEqualTo(new Refusal.Overloaded("watches", total, total));

    client.handshakes.end();

    assertThat(fifth.register("a")).isNull();
  }

  private void signalAndFlush(String key) {
    registry.signal(key);
    registry.flush();
  }

  @Test
  void signalsShareARecheckOnlyUntilItStarts() {
    WatchRegistry.Recheck recheck = client.registerQuery("a", 1);

    signalAndFlush("a");
    signalAndFlush("a");
    assertThat(client.rechecksStarted).isEqualTo(1);

    registry.onDequeued(recheck);
    signalAndFlush("a");
    assertThat(client.rechecksStarted).isEqualTo(2);
    assertThat(client.notices).isEmpty();
  }

  @Test
  void rechecksOfOneFlushShareOneWakeup() {
    AtomicInteger wakeups = new AtomicInteger();
    Runnable wake = wakeups::incrementAndGet;
    for (String topic : List.of("a", "b", "c")) {
      WatchRegistry.Recheck recheck =
          new WatchRegistry.Recheck(
              Payload.EMPTY, _ -> assertThat(DeferredWakeups.tryDefer(wake)).isTrue());
      assertThat(registry.register(GROUP, new ReplyBuffer(client), topic, WAIT_NANOS, recheck))
          .isNull();
      registry.signal(topic);
    }

    registry.flush();

    assertThat(wakeups).hasValue(1);
  }

  @Test
  void topicWithTwoQueriesGetsAPlainNotice() {
    client.registerQuery("a", 1);
    client.registerQuery("a", 2);
    client.registerQuery("a", 1);

    signalAndFlush("a");

    assertThat(client.rechecksStarted).isZero();
    assertThat(client.notices).containsExactly("a");
  }

  @Test
  void queuedRechecksAreBounded() {
    for (int i = 0; i < 1030; i++) {
      client.registerQuery(i + "/", 1);
      signalAndFlush(i + "/");
    }

    assertThat(client.rechecksStarted).isEqualTo(1024);
    assertThat(client.notices).hasSize(6);
  }
}

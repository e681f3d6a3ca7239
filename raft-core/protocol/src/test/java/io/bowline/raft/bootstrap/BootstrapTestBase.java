package io.bowline.raft.bootstrap;

import static io.bowline.raft.bootstrap.BootstrapFixtures.id;
import static io.bowline.raft.bootstrap.BootstrapFixtures.link;
import static io.bowline.raft.bootstrap.BootstrapFixtures.list;
import static io.bowline.raft.bootstrap.BootstrapFixtures.record;
import static io.bowline.raft.bootstrap.BootstrapFixtures.state;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.Founding;
import io.bowline.raft.model.Membership;
import io.bowline.raft.transport.GroupLink;
import io.bowline.raft.transport.ReplicaState;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Base for tests that feed handshakes to one [BootstrapProtocol] in the group n1, n2, n3.
abstract class BootstrapTestBase {
  static final Membership INITIAL_LIST = list(3);
  static final Membership RECORD = record(0, 0, 0);

  final List<BootstrapEffect> effects = new ArrayList<>();
  final Map<GroupLink, Long> helloNumbers = new HashMap<>();
  BootstrapProtocol protocol = newProtocol(1, Founding.FRESH);

  static BootstrapProtocol newProtocol(int node, Founding stored) {
    return new BootstrapProtocol(id(node), state(node, 0, stored, INITIAL_LIST), INITIAL_LIST);
  }

  static ReplicaState fresh(int node) {
    return state(node, 0, Founding.FRESH, INITIAL_LIST);
  }

  static ReplicaState written(int node, Membership record) {
    return state(node, 0, Founding.written(record), INITIAL_LIST);
  }

  static ReplicaState complete(int node, Membership record) {
    return state(node, 0, Founding.complete(record), INITIAL_LIST);
  }

  /// Stores the effects of the latest input for later assertions.
  void capture(List<BootstrapEffect> next) {
    effects.clear();
    effects.addAll(next);
    for (BootstrapEffect effect : next) {
      if (effect instanceof BootstrapEffect.SendHello greet) {
        helloNumbers.put(greet.link(), greet.number());
      }
    }
  }

  void openLinks(int... nodes) {
    for (int node : nodes) {
      capture(protocol.linkOpened(link(node, "to")));
    }
  }

  /// Returns the sequence number of the latest handshake request sent on the given connection.
  long helloNumber(GroupLink link) {
    return requireNonNull(helloNumbers.get(link));
  }

  void replyFrom(int node, ReplicaState theirs) {
    GroupLink link = link(node, "to");
    capture(protocol.onHelloReply(link, helloNumber(link), theirs));
  }

  void startAs(int node, Founding stored) {
    protocol = newProtocol(node, stored);
    capture(protocol.start());
    for (int other = 1; other <= 3; other++) {
      if (other != node) {
        openLinks(other);
      }
    }
  }

  Founding requestedWrite() {
    assertThat(effects).hasSize(1).first().isInstanceOf(BootstrapEffect.Write.class);
    return ((BootstrapEffect.Write) effects.getFirst()).next();
  }

  <A extends BootstrapEffect> A onlyEffect(Class<A> kind) {
    assertThat(effects).filteredOn(kind::isInstance).hasSize(1);
    return kind.cast(effects.stream().filter(kind::isInstance).findFirst().orElseThrow());
  }

  void assertNoEffects() {
    assertThat(effects).isEmpty();
  }
}

package io.bowline.raft.bootstrap;

import static io.bowline.raft.bootstrap.Lines.id;
import static io.bowline.raft.bootstrap.Lines.line;
import static io.bowline.raft.bootstrap.Lines.list;
import static io.bowline.raft.bootstrap.Lines.record;
import static io.bowline.raft.bootstrap.Lines.state;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.Founding;
import io.bowline.raft.model.Membership;
import io.bowline.raft.transport.DirectoryState;
import io.bowline.raft.transport.GroupLink;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Base for tests that feed handshakes to one {@link BootstrapProtocol} in the group n1, n2, n3. */
abstract class FounderUnderTest {
  static final Membership LIST = list(3);
  static final Membership ALL = record(0, 0, 0);

  final List<BootstrapEffect> acts = new ArrayList<>();
  final Map<GroupLink, Long> numbers = new HashMap<>();
  BootstrapProtocol founder = founder(1, Founding.FRESH);

  static BootstrapProtocol founder(int node, Founding stored) {
    return new BootstrapProtocol(id(node), state(node, 0, stored, LIST), LIST, false, 0, 100);
  }

  static DirectoryState fresh(int node) {
    return state(node, 0, Founding.FRESH, LIST);
  }

  static DirectoryState written(int node, Membership record) {
    return state(node, 0, Founding.written(record), LIST);
  }

  static DirectoryState complete(int node, Membership record) {
    return state(node, 0, Founding.complete(record), LIST);
  }

  /** Stores the effects of the latest input for later assertions. */
  void done(List<BootstrapEffect> next) {
    acts.clear();
    acts.addAll(next);
    for (BootstrapEffect act : next) {
      if (act instanceof BootstrapEffect.Greet greet) {
        numbers.put(greet.link(), greet.number());
      }
    }
  }

  void opened(int... nodes) {
    for (int node : nodes) {
      done(founder.linkOpened(line(node, "to")));
    }
  }

  /** Returns the number of the latest hello sent on the link. */
  long number(GroupLink link) {
    return requireNonNull(numbers.get(link));
  }

  void answered(int node, DirectoryState theirs) {
    GroupLink link = line(node, "to");
    done(founder.answered(link, number(link), theirs));
  }

  void is(int node, Founding stored) {
    founder = founder(node, stored);
    done(founder.start());
    for (int other = 1; other <= 3; other++) {
      if (other != node) {
        opened(other);
      }
    }
  }

  Founding asked() {
    assertThat(acts).hasSize(1).first().isInstanceOf(BootstrapEffect.Write.class);
    return ((BootstrapEffect.Write) acts.get(0)).next();
  }

  <A extends BootstrapEffect> A only(Class<A> kind) {
    assertThat(acts).filteredOn(kind::isInstance).hasSize(1);
    return kind.cast(acts.stream().filter(kind::isInstance).findFirst().orElseThrow());
  }

  void decidesNothing() {
    assertThat(acts).isEmpty();
  }
}

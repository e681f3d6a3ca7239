package io.bowline.raft.bootstrap;

import static io.bowline.raft.bootstrap.BootstrapFixtures.id;
import static io.bowline.raft.bootstrap.BootstrapFixtures.incarnation;
import static io.bowline.raft.bootstrap.BootstrapFixtures.link;
import static io.bowline.raft.bootstrap.BootstrapFixtures.list;
import static io.bowline.raft.bootstrap.BootstrapFixtures.record;
import static io.bowline.raft.bootstrap.BootstrapFixtures.state;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.Founding;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.FoundingStatus.Seen;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Tests how bootstrap handles peers from a separately created group, with a duplicate node ID, or
/// with a different configured member list (identity.md rules 7 to 9). These rules stop a wiped or
/// misconfigured node from disrupting a running group.
class BootstrapRejectionTest extends BootstrapTestBase {
  // ---- different bootstrap records (identity.md rule 7)

  @Test
  void replicaIsExcludedIfAPeerCompletedBootstrapWithoutIt() {
    startAs(1, Founding.FRESH);
    replyFrom(3, fresh(3));

    replyFrom(2, complete(2, record(6, 0, 0)));

    assertThat(onlyEffect(BootstrapEffect.Excluded.class).reason())
        .contains("n1", incarnation(1, 0).toString(), "n2", "stays out")
        .contains(FoundingId.of(record(6, 0, 0)).toString(), "docs/operations/founding.md");
    replyFrom(2, fresh(2));
    assertNoEffects();
    assertThat(protocol.status().stopped()).contains("stays out");
  }

  @Test
  void replicaIsExcludedEvenIfAnUnlistedNodeReportsABootstrapWithoutIt() {
    startAs(1, Founding.FRESH);

    capture(protocol.onHello(link(9, "from"), complete(9, record(6, 0, 0))));

    onlyEffect(BootstrapEffect.Excluded.class);
  }

  @Test
  void excludedReplicaStillCompletesIfAnotherPeerBootstrappedWithIt() {
    startAs(2, Founding.FRESH);
    capture(protocol.onHello(link(9, "from"), complete(9, record(6, 6, 0))));

    replyFrom(1, complete(1, RECORD));

    assertThat(requestedWrite()).isEqualTo(Founding.complete(RECORD));
  }

  @Test
  void exclusionFromGroupIsReportedOnlyAfterThePendingWriteFinishes() {
    startAs(2, Founding.FRESH);
    replyFrom(1, written(1, RECORD));
    capture(protocol.onHello(link(9, "from"), complete(9, record(6, 6, 0))));
    assertThat(effects).noneMatch(BootstrapEffect.Excluded.class::isInstance);

    capture(protocol.onWriteDurable());

    onlyEffect(BootstrapEffect.Excluded.class);
  }

  @Test
  void separatelyBootstrappedPeerIsRejectedAndErrorNamesBothBootstrapIds() {
    startAs(1, Founding.complete(RECORD));
    Membership other = record(0, 1, 1);

    replyFrom(2, complete(2, other));
    onlyEffect(BootstrapEffect.Refuse.class);
    capture(protocol.onHello(link(2, "from"), complete(2, other)));

    assertThat(onlyEffect(BootstrapEffect.Refuse.class).reason())
        .contains(FoundingId.of(RECORD).toString(), FoundingId.of(other).toString());
    assertThat(protocol.allowsMessagesWith(complete(2, other))).isFalse();
  }

  // ---- rejoining with an existing log (identity.md rule 16)

  @Test
  void replicaWithLogRejoinsOnlyItsOriginalGroup() {
    Membership own = record(6, 0, 0);
    Membership other = record(6, 1, 1);
    startAs(1, Founding.rejoining(own));

    capture(protocol.onAddedToMembership(complete(2, other)));
    assertNoEffects();
    capture(protocol.onHello(link(2, "from"), complete(2, other)));
    assertThat(onlyEffect(BootstrapEffect.Refuse.class).reason())
        .contains(FoundingId.of(own).toString(), FoundingId.of(other).toString());

    capture(protocol.onAddedToMembership(complete(3, own)));
    assertThat(requestedWrite()).isEqualTo(Founding.complete(own));
  }

  @Test
  void memberRejectsJoinerWithDifferentBootstrapId() {
    startAs(1, Founding.complete(RECORD));

    capture(
        protocol.onHello(
            link(2, "from"), state(2, 5, Founding.rejoining(record(0, 1, 1)), INITIAL_LIST)));

    onlyEffect(BootstrapEffect.Refuse.class);
  }

  // ---- duplicate node IDs (identity.md rule 8)

  @Test
  void duplicateNodeIdPausesBootstrap() {
    startAs(1, Founding.FRESH);
    capture(protocol.onHello(link(3, "10.0.0.8"), state(3, 5, Founding.FRESH, INITIAL_LIST)));

    replyFrom(3, fresh(3));
    assertThat(onlyEffect(BootstrapEffect.DuplicateNodeId.class).id()).isEqualTo(id(3));
    assertThat(onlyEffect(BootstrapEffect.DuplicateNodeId.class).addresses())
        .hasSize(2)
        .anyMatch(a -> a.contains("10.0.0.8"))
        .anyMatch(a -> a.contains("from to"));
    replyFrom(2, fresh(2));
    assertNoEffects();
    assertThat(protocol.status().others().get(1).seen()).isEqualTo(Seen.TWINS);
    capture(protocol.linkClosed(link(3, "10.0.0.8")));

    assertThat(requestedWrite()).isEqualTo(Founding.written(RECORD));
  }

  @Test
  void duplicateOfOwnNodeIdPausesBootstrap() {
    startAs(2, Founding.FRESH);

    capture(protocol.onHello(link(2, "10.0.0.8"), state(2, 1, Founding.FRESH, INITIAL_LIST)));
    onlyEffect(BootstrapEffect.DuplicateNodeId.class);
    replyFrom(1, written(1, RECORD));

    assertNoEffects();
  }

  // ---- different initial lists (identity.md rule 9)

  @Test
  void peerWithDifferentInitialMembersIsRejectedAndErrorNamesBothHashes() {
    startAs(1, Founding.FRESH);
    Membership other = list(4);

    replyFrom(2, state(2, 0, Founding.FRESH, other));
    assertThat(onlyEffect(BootstrapEffect.Refuse.class).reason())
        .contains(Long.toHexString(INITIAL_LIST.listHash()), Long.toHexString(other.listHash()))
        .contains("[n1, n2, n3]", "docs/operations/founding.md");
    replyFrom(3, fresh(3));

    assertNoEffects();
    assertThat(protocol.status().text()).contains("n2 (other list)");
  }

  @Test
  void initialMemberListHashIgnoresAddressesAndSupportedVersions() {
    Membership moved =
        new Membership(
            INITIAL_LIST.members().stream()
                .map(m -> new Member(m.id(), null, "x" + m.address(), m.role(), 0, 9, 1, List.of()))
                .toList(),
            INITIAL_LIST.settings().withLevels(9, 8));

    assertThat(moved.listHash()).isEqualTo(INITIAL_LIST.listHash());
    assertThat(list(2).listHash()).isNotEqualTo(INITIAL_LIST.listHash());
  }

  @Test
  void bootstrappedReplicaIgnoresDifferencesInAPeersInitialMemberList() {
    startAs(1, Founding.complete(RECORD));

    capture(protocol.onHello(link(2, "from"), state(2, 0, Founding.FRESH, list(4))));
    assertNoEffects();
    capture(protocol.onHello(link(2, "from"), state(2, 0, Founding.complete(RECORD), list(4))));

    assertNoEffects();
  }

  @Test
  void freshReplicaRejectsPeerBootstrappedWithDifferentInitialMembers() {
    startAs(1, Founding.FRESH);

    replyFrom(2, complete(2, record(0, 0, 0, 0)));

    onlyEffect(BootstrapEffect.Refuse.class);
    assertThat(effects).noneMatch(BootstrapEffect.Write.class::isInstance);
  }
}

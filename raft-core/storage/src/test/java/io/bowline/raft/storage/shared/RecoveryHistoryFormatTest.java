package io.bowline.raft.storage.shared;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.shared.format.MetadataCodec;
import io.bowline.raft.storage.shared.format.SharedLogManifest;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;

/// Pins the bytes with which an identity record in the shared log stores forced recoveries.
class RecoveryHistoryFormatTest {
  @Test
  void recoveriesFollowTheFieldsThatOlderReleasesRead() {
    Identity plain =
        Identity.begun(
            ClusterId.of("c"),
            GroupId.of("g"),
            NodeId.of("n1"),
            new Incarnation(5, 7),
            Membership.parse("n1=h:1"),
            Founding.FRESH,
            9);
    Identity.Past past =
        plain.past().and(new Identity.Recovered(new FoundingId(1, 2), new EntryId(3, 4)));
    SharedLogManifest manifest =
        new SharedLogManifest(plain.cluster(), plain.node(), 5, plain.starts(), 1, 1, 0);

    byte[] encoded =
        MetadataCodec.encode(plain.reborn(plain.incarnation(), plain.founding(), past, 9));

    assertThat(HexFormat.of().formatHex(encoded))
        .isEqualTo(
            HexFormat.of().formatHex(MetadataCodec.encode(plain))
                + "0100000000000000020000000000000003000000000000000400000000000000");
    assertThat(MetadataCodec.identity(encoded, manifest, plain.incarnation()).past())
        .isEqualTo(past);
  }
}

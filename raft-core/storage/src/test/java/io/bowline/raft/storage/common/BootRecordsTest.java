package io.bowline.raft.storage.common;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.protocol.BootId;
import io.bowline.raft.storage.BootArchive.Verdict;
import io.bowline.raft.storage.Identity.Starts;
import io.bowline.raft.storage.common.BootRecords.Link;
import java.util.HexFormat;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/// Tests what the archived boot IDs prove. The nonce of every genuine start is its counter.
class BootRecordsTest {
  private static final long OWNER = 7;
  private static final Link LINK = new Link(1, 2);
  private static final String GOLDEN =
      "424f57424f4f54310100000001000000070000000000000001000000000000000300000000000000"
          + "02000000000000000200000000000000030000000000000003000000000000000200000000000000"
          + "02000000010000000000000002000000000000000100000000000000020000000000000002000000"
          + "0100000000000000010000000000000003000000000000000300000000000000ab9a4439";

  private BootRecords records = new BootRecords(OWNER);

  private static BootId boot(long counter) {
    return new BootId(counter, counter);
  }

  private static Starts history(long counter) {
    long first = Math.max(1, counter - Starts.KEPT + 1);
    return new Starts(counter, LongStream.rangeClosed(first, counter).boxed().toList());
  }

  private void start(long counter) {
    records.onStart(history(counter - 1), boot(counter));
    records = BootRecords.decode(records.encode(), OWNER);
  }

  private Verdict findForeign(long counter) {
    return records.find(LINK, new BootId(counter, -1));
  }

  @Test
  void keepsStartsOfAnOlderReleaseThroughACrashLoop() {
    start(5_000);
    start(5_001);

    assertThat(records.find(LINK, boot(904))).isEqualTo(Verdict.OWN);
    assertThat(findForeign(904)).isEqualTo(Verdict.FOREIGN);
    assertThat(findForeign(5_000)).isEqualTo(Verdict.FOREIGN);
    assertThat(records.find(LINK, boot(903))).isEqualTo(Verdict.UNKNOWN);
  }

  @Test
  void startThatNeverReachedTheIdentityKeepsTheTrust() {
    start(5_000);
    start(5_001);
    start(5_001);

    assertThat(findForeign(904)).isEqualTo(Verdict.FOREIGN);
  }

  @Test
  void absenceProvesNothingAfterAnOlderReleaseHasRun() {
    start(5_000);
    records.add(LINK, null, boot(5_000));
    start(20_000);

    assertThat(records.find(LINK, boot(5_000))).isEqualTo(Verdict.OWN);
    assertThat(records.find(LINK, boot(5_001))).isEqualTo(Verdict.UNKNOWN);
  }

  @Test
  void evictedBootIdsAreUnknownAndThePeersLastReportStays() {
    start(5_000);
    for (long counter = 5_001; counter <= 5_020; counter++) {
      records.add(LINK, boot(5_000), boot(counter));
    }

    assertThat(records.find(LINK, boot(5_000))).isEqualTo(Verdict.OWN);
    assertThat(records.find(LINK, boot(5_001))).isEqualTo(Verdict.UNKNOWN);
  }

  @Test
  void peerThatWentBackInTimeProvesNothing() {
    start(5_000);
    records.add(LINK, null, boot(5_000));
    records.add(LINK, boot(5_000), boot(5_001));
    records.add(LINK, boot(5_001), boot(5_002));

    assertThat(records.find(LINK, boot(5_000))).isEqualTo(Verdict.UNKNOWN);
  }

  @Test
  void forgetsStartsThatARestoredIdentityLacks() {
    records.add(LINK, null, boot(9));
    records.confirm(history(9));

    records.retainConsistentWith(history(8));

    assertThat(records.find(LINK, boot(9))).isEqualTo(Verdict.UNKNOWN);
    assertThat(findForeign(3)).isEqualTo(Verdict.UNKNOWN);
  }

  @Test
  void confirmationDoesNotOverruleProofOfACopy() {
    start(5_000);
    records.confirm(history(5_000));

    assertThat(findForeign(903)).isEqualTo(Verdict.OWN);
    assertThat(findForeign(904)).isEqualTo(Verdict.FOREIGN);
  }

  @Test
  void matchesTheGoldenBytes() {
    records.onStart(history(2), boot(3));
    records.add(LINK, boot(1), boot(3));
    records.confirm(history(3));

    assertThat(HexFormat.of().formatHex(records.encode())).isEqualTo(GOLDEN);
    assertThat(BootRecords.decode(HexFormat.of().parseHex(GOLDEN), OWNER).encode())
        .isEqualTo(records.encode());
  }

  @Test
  void ignoresCorruptBytesAndAnotherOwner() {
    byte[] bytes = HexFormat.of().parseHex(GOLDEN);
    assertThat(BootRecords.decode(bytes, OWNER + 1).find(LINK, boot(3))).isEqualTo(Verdict.UNKNOWN);
    for (int i = 0; i < bytes.length; i++) {
      bytes[i] ^= 1;
      assertThat(BootRecords.decode(bytes, OWNER).find(LINK, boot(3))).isEqualTo(Verdict.UNKNOWN);
      bytes[i] ^= 1;
    }
  }
}

package io.bowline.raft.runtime.session;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.SessionHeader;
import io.bowline.raft.protocol.SessionKey;
import io.bowline.raft.protocol.SessionOpening;
import io.bowline.raft.runtime.session.SessionTable.Verdict;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.reflect.Field;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

public class SessionTableTest {
  /// The test key for the session opened at this index.
  public static SessionKey key(long session) {
    return new SessionKey(7, session);
  }

  private static final long LIFETIME = 1_000;
  private static final long MINUTE = TimeUnit.MINUTES.toNanos(1);

  private final SessionTable table = new SessionTable(settings(LIFETIME, 3, 16));

  @Test
  void freshCommandIsADuplicateOnceItsReplyIsRecorded() {
    open(5, 0);

    assertThat(table.lookup(header(5, 1, 1), 1)).isEqualTo(Verdict.Plain.FRESH);
    table.record(header(5, 1, 1), 6, reply(42));

    assertThat(table.lookup(header(5, 1, 1), 2)).isEqualTo(new Verdict.Duplicate(6, reply(42)));
  }

  @Test
  void commandsArrivingOutOfOrderAreEachAcceptedExactlyOnce() {
    open(5, 0);
    apply(header(5, 5, 1), 6, 0);
    apply(header(5, 2, 1), 7, 0);

    assertThat(table.lookup(header(5, 5, 1), 0)).isEqualTo(new Verdict.Duplicate(6, reply(6)));
    assertThat(table.lookup(header(5, 2, 1), 0)).isEqualTo(new Verdict.Duplicate(7, reply(7)));
    assertThat(table.lookup(header(5, 3, 1), 0)).isEqualTo(Verdict.Plain.FRESH);
  }

  @Test
  void commandThatTheClientHasAbandonedIsNeverApplied() {
    open(5, 0);

    assertThat(table.lookup(header(5, 9, 4), 0)).isEqualTo(Verdict.Plain.FRESH);
    assertThat(table.lookup(header(5, 3, 1), 0)).isEqualTo(Verdict.Plain.FORGOTTEN);
    assertThat(table.lookup(header(5, 4, 1), 0)).isEqualTo(Verdict.Plain.FRESH);
  }

  @Test
  void clientMayAcknowledgeASequenceNumberFarBeyondAllCachedReplies() {
    open(5, 0);
    apply(header(5, 1, 1), 6, 0);

    assertThat(table.lookup(header(5, Long.MAX_VALUE, Long.MAX_VALUE), 0))
        .isEqualTo(Verdict.Plain.FRESH);
    assertThat(table.lookup(header(5, 1, 1), 0)).isEqualTo(Verdict.Plain.FORGOTTEN);
  }

  @ParameterizedTest
  @ValueSource(ints = {15, 16, 31, 32})
  void sequenceNumbersAndSessionIdsCrossAPowerOfTwo(int bits) throws IOException {
    long first = (1L << bits) - 5;
    long session = first + 5;
    open(session, 0);
    for (int i = 0; i < 10; i++) {
      apply(header(session, first + i, first), session + 1 + i, 0);
    }
    ByteArrayOutputStream snapshot = new ByteArrayOutputStream();
    table.capture().writeTo(snapshot);

    SessionTable restored =
        SessionTable.restore(table.settings(), new ByteArrayInputStream(snapshot.toByteArray()));

    for (int i = 0; i < 10; i++) {
      long index = session + 1 + i;
      assertThat(restored.lookup(header(session, first + i, first), 0))
          .isEqualTo(new Verdict.Duplicate(index, reply(index)));
    }
  }

  @Test
  void commandTooFarAheadIsNotAppliedUntilTheWindowMoves() {
    open(5, 0);

    assertThat(table.lookup(header(5, 16, 1), 0)).isEqualTo(Verdict.Plain.FRESH);
    assertThat(table.lookup(header(5, 17, 1), 0)).isEqualTo(Verdict.Plain.BEYOND_WINDOW);
    assertThat(table.lookup(header(5, 17, 2), 0)).isEqualTo(Verdict.Plain.FRESH);
  }

  @Test
  void sessionExpiresWhenUnusedForItsLifetimeAndNotBefore() {
    open(5, 0);
    open(6, 0);

    assertThat(table.lookup(header(5, 1, 1), LIFETIME - 1)).isEqualTo(Verdict.Plain.FRESH);
    assertThat(table.lookup(header(6, 1, 1), LIFETIME)).isEqualTo(Verdict.Plain.EXPIRED);
    assertThat(table.lookup(header(5, 1, 1), LIFETIME)).isEqualTo(Verdict.Plain.FRESH);
    assertThat(table.size()).isEqualTo(1);
  }

  @Test
  void leastRecentlyUsedIsEvictedWhenThereAreTooMany() {
    table.settings(settings(2 * MINUTE, 3, 16));
    open(1, 0);
    open(2, 0);
    open(3, 0);
    assertThat(table.lookup(header(1, 1, 1), 0)).isEqualTo(Verdict.Plain.FRESH);
    open(4, MINUTE);

    assertThat(table.lookup(header(2, 1, 1), MINUTE)).isEqualTo(Verdict.Plain.EXPIRED);
    assertThat(table.lookup(header(1, 1, 1), MINUTE)).isEqualTo(Verdict.Plain.FRESH);
  }

  @Test
  void sessionFloodDoesNotEvictRecentlyUsedSessions() {
    table.settings(settings(60 * MINUTE, 3, 16));
    open(1, 0);
    open(2, 0);
    open(3, 0);
    long before = table.hash();

    assertThat(table.open(4, new SessionOpening(key(4), ""), MINUTE - 1))
        .isEqualTo(new Refusal.Overloaded("maxSessions", 3, 3));

    assertThat(table.hash()).isEqualTo(before);
    assertThat(table.lookup(header(4, 1, 1), MINUTE - 1)).isEqualTo(Verdict.Plain.EXPIRED);
    assertThat(table.lookup(header(1, 1, 1), MINUTE - 1)).isEqualTo(Verdict.Plain.FRESH);
  }

  @Test
  void retriedOpenReusesSession() {
    open(5, 0);
    apply(header(5, 1, 1), 6, 1);
    long size = table.size();

    for (int again = 7; again < 20; again++) {
      assertThat(table.open(again, new SessionOpening(key(5), ""), 2)).isNull();
      assertThat(table.sessionIdOf(key(5))).isEqualTo(5);
    }

    assertThat(table.size()).isEqualTo(size);
    assertThat(table.lookup(header(5, 1, 1), 3)).isEqualTo(new Verdict.Duplicate(6, reply(6)));
  }

  @Test
  void requestWithWrongKeyHasNoEffect() {
    open(5, 0);
    open(6, 1);
    apply(header(5, 1, 1), 7, 2);
    long before = table.hash();
    SessionHeader guess = new SessionHeader(5, key(6), 1, 1);
    SessionHeader burn = new SessionHeader(6, new SessionKey(0, 0), 1, Long.MAX_VALUE);

    assertThat(table.lookup(guess, 9)).isEqualTo(Verdict.Plain.EXPIRED);
    assertThat(table.lookup(burn, 9)).isEqualTo(Verdict.Plain.EXPIRED);
    assertThat(table.close(guess, 9)).isFalse();

    assertThat(table.hash()).isEqualTo(before);
    assertThat(table.lookup(header(6, 1, 1), LIFETIME + 1)).isEqualTo(Verdict.Plain.EXPIRED);
    assertThat(table.lookup(header(5, 1, 1), LIFETIME + 1))
        .isEqualTo(new Verdict.Duplicate(7, reply(7)));
  }

  @Test
  void hashDependsOnSessionKey() {
    SessionTable other = new SessionTable(settings(LIFETIME, 3, 16));
    open(5, 0);
    other.open(5, new SessionOpening(new SessionKey(5, 7), ""), 0);

    assertThat(other.hash()).isNotEqualTo(table.hash());
  }

  @Test
  void sessionWithTooManyCachedReplyBytesIsRefusedUntilItAcknowledgesThem() {
    table.settings(bytes(160));
    open(5, 0);
    apply(header(5, 1, 1), 6, new byte[9]);
    apply(header(5, 2, 1), 7, new byte[500]);

    assertThat(table.lookup(header(5, 3, 1), 0)).isEqualTo(new Verdict.OverBytes(10, 509));
    assertThat(table.lookup(header(5, 2, 1), 0)).isInstanceOf(Verdict.Duplicate.class);
    assertThat(table.lookup(header(5, 3, 3), 0)).isEqualTo(Verdict.Plain.FRESH);
    assertThat(table.replyBytes()).isZero();
  }

  @Test
  void repliesToLaterCommandsBlockACommandOnlyAtFeatureLevelOne() {
    table.settings(bytes(160));
    open(5, 0);
    apply(header(5, 3, 1), 6, new byte[10]);
    assertThat(table.lookup(header(5, 1, 1), 0)).isInstanceOf(Verdict.OverBytes.class);

    table.settings(bytes(160).withLevels(2, 1));

    assertThat(table.lookup(header(5, 1, 1), 0)).isEqualTo(Verdict.Plain.FRESH);
    assertThat(table.lookup(header(5, 2, 1), 0)).isEqualTo(Verdict.Plain.FRESH);
    assertThat(table.lookup(header(5, 4, 1), 0)).isInstanceOf(Verdict.OverBytes.class);
  }

  @Test
  void commandsInDescendingOrderCannotFillTheReplyCache() {
    table.settings(bytes(160).withLevels(2, 1));
    open(5, 0);
    for (int sequence = 6; sequence > 2; sequence--) {
      apply(header(5, sequence, 1), 20 - sequence, new byte[10]);
    }

    assertThat(table.lookup(header(5, 2, 1), 0)).isEqualTo(new Verdict.OverBytes(10, 40));
    assertThat(table.lookup(header(5, 1, 1), 0)).isEqualTo(Verdict.Plain.FRESH);
  }

  @Test
  void byteLimitEvictsLargestThenLeastRecentlyUsedSession() {
    table.settings(bytes(64));
    open(1, 0);
    open(2, 0);
    open(3, 0);
    apply(header(1, 1, 1), 4, new byte[20]);
    apply(header(2, 1, 1), 5, new byte[20]);
    assertThat(table.lookup(header(1, 1, 1), 0)).isInstanceOf(Verdict.Duplicate.class);

    apply(header(3, 1, 1), 6, new byte[30]);

    assertThat(table.lookup(header(2, 1, 1), 0)).isEqualTo(Verdict.Plain.EXPIRED);
    assertThat(table.lookup(header(3, 1, 1), 0)).isInstanceOf(Verdict.Duplicate.class);
    assertThat(table.replyBytes()).isEqualTo(50);
  }

  @Test
  void byteLimitNeverEvictsSessionInUse() {
    table.settings(bytes(64));
    open(1, 0);
    open(2, 0);
    apply(header(1, 1, 1), 3, new byte[20]);

    apply(header(2, 1, 1), 4, new byte[100]);

    assertThat(table.lookup(header(2, 1, 1), 0)).isInstanceOf(Verdict.Duplicate.class);
    assertThat(table.size()).isEqualTo(1);
  }

  @Test
  void lowerByteLimitEvictsImmediately() {
    table.settings(bytes(1_600));
    open(1, 0);
    open(2, 0);
    apply(header(1, 1, 1), 3, new byte[60]);
    apply(header(2, 1, 1), 4, new byte[50]);

    table.settings(bytes(100));

    assertThat(table.lookup(header(1, 1, 1), 0)).isEqualTo(Verdict.Plain.EXPIRED);
    assertThat(table.replyBytes()).isEqualTo(50);
  }

  @Test
  void lowerSessionLimitEvictsImmediately() {
    open(1, 0);
    open(2, 1);
    open(3, 2);

    table.settings(settings(LIFETIME, 1, 16));

    assertThat(table.size()).isEqualTo(1);
    assertThat(table.lookup(header(3, 1, 1), 3)).isEqualTo(Verdict.Plain.FRESH);
  }

  @Test
  void closedSessionIsGone() {
    open(5, 0);

    assertThat(table.close(header(5, 1, 1), 1)).isTrue();
    assertThat(table.close(header(5, 1, 1), 1)).isFalse();
    assertThat(table.lookup(header(5, 1, 1), 1)).isEqualTo(Verdict.Plain.EXPIRED);
    assertThat(table.hash()).isZero();
  }

  @Test
  void cachingAReplyWithoutFirstLookingUpItsCommandFails() {
    open(5, 0);
    open(6, 0);

    assertThatThrownBy(() -> table.record(header(5, 1, 1), 7, reply(1)))
        .isInstanceOf(IllegalStateException.class);
  }

  /// No entry can be applied while the sessions are captured for a snapshot, so the cost of
  /// capturing must not grow with the cached replies.
  @Test
  void capturesTenThousandSessionsWithoutCopyingReplies() throws ReflectiveOperationException {
    SessionTable large = new SessionTable(GroupSettings.defaults());
    for (int session = 1; session <= 10_000; session++) {
      large.open(session, new SessionOpening(key(session), ""), 0);
      for (int sequence = 1; sequence <= 64; sequence++) {
        SessionHeader header = header(session, sequence, 1);
        large.lookup(header, 0);
        large.record(header, 10_000 + sequence, reply(sequence));
      }
    }
    List<?> first = (List<?>) field(large.capture(), "sessions");
    List<?> second = (List<?>) field(large.capture(), "sessions");

    assertThat(first).hasSize(10_000);
    for (int i = 0; i < first.size(); i++) {
      assertThat(field(second.get(i), "ring")).isSameAs(field(first.get(i), "ring"));
    }
  }

  private static Object field(Object owner, String name) throws ReflectiveOperationException {
    Field field = owner.getClass().getDeclaredField(name);
    field.setAccessible(true);
    return field.get(owner);
  }

  /// A reply that could not be encoded is cached as a special marker object. Restoring a snapshot
  /// must yield that same object, so that a retried command gets the same outcome as before.
  @Test
  void unencodableReplyMarkerSurvivesRestore() throws Exception {
    open(5, 0);
    table.lookup(header(5, 1, 1), 0);
    table.record(header(5, 1, 1), 6, SessionTable.UNENCODABLE);
    apply(header(5, 2, 1), 7, new byte[0]);
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    table.capture().writeTo(bytes);

    SessionTable restored =
        SessionTable.restore(
            settings(LIFETIME, 3, 16), new ByteArrayInputStream(bytes.toByteArray()));

    assertThat(restored.lookup(header(5, 1, 1), 0))
        .isInstanceOfSatisfying(
            Verdict.Duplicate.class,
            kept -> assertThat(SessionTable.isUnencodable(kept.reply())).isTrue());
    assertThat(restored.lookup(header(5, 2, 1), 0))
        .isInstanceOfSatisfying(
            Verdict.Duplicate.class,
            kept -> assertThat(SessionTable.isUnencodable(kept.reply())).isFalse());
  }

  private void open(long index, long timeNanos) {
    assertThat(table.open(index, new SessionOpening(key(index), ""), timeNanos)).isNull();
  }

  private void apply(SessionHeader header, long index, long timeNanos) {
    assertThat(table.lookup(header, timeNanos)).isEqualTo(Verdict.Plain.FRESH);
    table.record(header, index, reply(index));
  }

  private void apply(SessionHeader header, long index, byte[] reply) {
    assertThat(table.lookup(header, 0)).isEqualTo(Verdict.Plain.FRESH);
    table.record(header, index, Payload.of(reply));
  }

  private static GroupSettings bytes(long maxReplyBytes) {
    return new GroupSettings(LIFETIME, 3, 16, maxReplyBytes, 0, 1, 1);
  }

  static GroupSettings settings(long lifetimeNanos, int maxSessions, int maxReplies) {
    return new GroupSettings(
        lifetimeNanos, maxSessions, maxReplies, GroupSettings.DEFAULT_REPLY_BYTES, 0, 1, 1);
  }

  static SessionHeader header(long session, long sequence, long lowestWanted) {
    return new SessionHeader(session, key(session), sequence, lowestWanted);
  }

  static Payload reply(long value) {
    return Payload.of(new byte[] {(byte) value, (byte) (value >> 8)});
  }
}

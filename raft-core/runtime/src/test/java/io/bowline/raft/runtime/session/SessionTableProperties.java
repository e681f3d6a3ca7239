package io.bowline.raft.runtime.session;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Payload;
import io.bowline.raft.protocol.SessionHeader;
import io.bowline.raft.protocol.SessionKey;
import io.bowline.raft.protocol.SessionOpening;
import io.bowline.raft.runtime.session.SessionTable.Verdict;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.Tuple;
import org.jspecify.annotations.Nullable;

/// Compares the session table with a simple list-based reference model.
class SessionTableProperties {
  private static final long LIFETIME = TimeUnit.SECONDS.toNanos(300);
  private static final long MINUTE = TimeUnit.MINUTES.toNanos(1);
  private static final SessionKey WRONG_KEY = new SessionKey(0, 0);

  private static final GroupSettings WIDE = new GroupSettings(LIFETIME, 4, 6, 320, 0, 1, 1);
  private static final GroupSettings TIGHT = new GroupSettings(LIFETIME, 3, 6, 48, 0, 1, 1);

  @Property(tries = 3_000, edgeCases = EdgeCasesMode.NONE)
  void deduplicationDecisionsMatchTheReferenceModel(@ForAll("scripts") List<Step> script) {
    SessionTable table = new SessionTable(WIDE);
    Model model = new Model();
    long time = 0;
    long index = 0;
    for (Step step : script) {
      index++;
      time += TimeUnit.SECONDS.toNanos(step.elapsed());
      switch (step.kind()) {
        case Kind.OPEN -> {
          boolean opened =
              table.open(index, new SessionOpening(SessionTableTest.key(index), ""), time) == null;
          assertThat(opened).isEqualTo(model.open(index, time));
        }
        case Kind.SETTINGS -> {
          GroupSettings settings = step.sequence() % 2 == 0 ? WIDE : TIGHT;
          table.settings(settings);
          model.settings(settings);
        }
        case Kind.CLOSE -> {
          SessionHeader header = model.header(step, index);
          assertThat(table.close(header, time)).isEqualTo(model.close(header, time));
        }
        default -> {
          SessionHeader header = model.header(step, index);
          Verdict verdict = table.lookup(header, time);
          assertThat(verdict).isEqualTo(model.lookup(header, time));
          if (verdict == Verdict.Plain.FRESH) {
            table.record(header, index, step.reply());
            model.record(header, index, step.reply());
          }
        }
      }
      assertThat(table.size()).isEqualTo(model.sessions.size());
      assertThat(table.replyBytes()).isEqualTo(model.bytes());
    }
    model.expire(time);
    for (Session session : List.copyOf(model.sessions)) {
      SessionHeader last =
          SessionTableTest.header(session.id, Long.MAX_VALUE, session.lowestWanted);
      assertThat(table.lookup(last, time)).isEqualTo(Verdict.Plain.BEYOND_WINDOW);
    }
  }

  @Property(tries = 500, edgeCases = EdgeCasesMode.NONE)
  void sameOperationsProduceSameHash(@ForAll("scripts") List<Step> script) {
    SessionTable one = new SessionTable(TIGHT);
    SessionTable two = new SessionTable(TIGHT);
    Model ids = new Model();
    long time = 0;
    long index = 0;
    for (Step step : script) {
      index++;
      time += TimeUnit.SECONDS.toNanos(step.elapsed());
      SessionHeader header = ids.header(step, index);
      for (SessionTable table : List.of(one, two)) {
        if (step.kind() == Kind.OPEN) {
          table.open(index, new SessionOpening(SessionTableTest.key(index), ""), time);
        } else if (table.lookup(header, time) == Verdict.Plain.FRESH) {
          table.record(header, index, step.reply());
        }
      }
      if (step.kind() == Kind.OPEN) {
        ids.open(index, time);
      }
      assertThat(one.hash()).isEqualTo(two.hash());
    }
    long before = one.hash();
    one.open(index + 1, new SessionOpening(SessionTableTest.key(index + 1), ""), time + LIFETIME);
    assertThat(one.hash()).isNotEqualTo(before);
  }

  /// A replica restored from a snapshot must behave like one that applied every entry.
  @Property(tries = 1_000, edgeCases = EdgeCasesMode.NONE)
  void restoredTableBehavesLikeOriginal(
      @ForAll("scripts") List<Step> script, @ForAll("scripts") List<Step> later)
      throws IOException {
    SessionTable table = new SessionTable(WIDE);
    ScriptRunner first = new ScriptRunner(List.of(), 0, 0);
    first.play(table, script);
    ScriptRunner second = new ScriptRunner(first.opened, first.time, first.index);
    long hash = table.hash();
    int size = table.size();
    SessionSnapshot captured = table.capture();
    List<Object> answers = first.play(table, later);

    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    // Serialize the snapshot only now, to check that changes made since its capture do not appear
    // in it.
    captured.writeTo(bytes);
    SessionTable restored =
        SessionTable.restore(WIDE, new ByteArrayInputStream(bytes.toByteArray()));

    assertThat(restored.hash()).isEqualTo(hash);
    assertThat(restored.size()).isEqualTo(size);
    assertThat(second.play(restored, later)).isEqualTo(answers);
    assertThat(restored.hash()).isEqualTo(table.hash());
    assertThat(restored.replyBytes()).isEqualTo(table.replyBytes());
  }

  private static SessionHeader headerOf(List<Long> opened, Step step, long index) {
    int lowest = Math.min(step.lowestWanted(), step.sequence());
    int at = opened.size() - 1 - step.session();
    long id = at < 0 ? index + 1_000 : opened.get(at);
    SessionKey key = step.wrongKey() ? WRONG_KEY : SessionTableTest.key(id);
    return new SessionHeader(id, key, step.sequence(), lowest);
  }

  /// Applies a generated sequence of operations to a session table, advancing the log index and the
  /// entry timestamp.
  private static final class ScriptRunner {
    private final List<Long> opened;
    private long time;
    private long index;

    ScriptRunner(List<Long> opened, long time, long index) {
      this.opened = new ArrayList<>(opened);
      this.time = time;
      this.index = index;
    }

    List<Object> play(SessionTable table, List<Step> script) {
      List<Object> answers = new ArrayList<>();
      for (Step step : script) {
        index++;
        time += TimeUnit.SECONDS.toNanos(step.elapsed());
        SessionHeader header = headerOf(opened, step, index);
        if (step.kind() == Kind.OPEN) {
          answers.add(
              table.open(index, new SessionOpening(SessionTableTest.key(index), ""), time) == null);
          opened.add(index);
        } else if (step.kind() == Kind.CLOSE) {
          answers.add(table.close(header, time));
        } else {
          Verdict verdict = table.lookup(header, time);
          answers.add(verdict);
          if (verdict == Verdict.Plain.FRESH) {
            table.record(header, index, step.reply());
          }
        }
      }
      return answers;
    }
  }

  @Provide
  Arbitrary<List<Step>> scripts() {
    Arbitrary<Kind> kinds =
        Arbitraries.frequency(
            Tuple.of(4, Kind.OPEN),
            Tuple.of(1, Kind.CLOSE),
            Tuple.of(1, Kind.SETTINGS),
            Tuple.of(20, Kind.COMMAND));
    Arbitrary<Integer> elapsed =
        Arbitraries.frequencyOf(
            Tuple.of(6, Arbitraries.just(0)),
            Tuple.of(3, Arbitraries.integers().between(1, 20)),
            Tuple.of(2, Arbitraries.integers().between(55, 65)),
            Tuple.of(1, Arbitraries.integers().between(295, 305)));
    return Combinators.combine(
            kinds,
            Arbitraries.integers().between(0, 4),
            Arbitraries.integers().between(1, 24),
            Arbitraries.integers().between(1, 24),
            elapsed,
            Arbitraries.integers().between(0, 24),
            Arbitraries.integers().between(0, 15).map(wrongKey -> wrongKey == 0))
        .as(Step::new)
        .list()
        .ofMinSize(1)
        .ofMaxSize(100);
  }

  enum Kind {
    OPEN,
    CLOSE,
    SETTINGS,
    COMMAND
  }

  /// One operation. `session` counts back from the last opened session, and may name one that does
  /// not exist.
  record Step(
      Kind kind,
      int session,
      int sequence,
      int lowestWanted,
      int elapsed,
      int length,
      boolean wrongKey) {
    Payload reply() {
      return Payload.of(new byte[length]);
    }
  }

  /// A direct, unoptimized implementation of the session rules.
  private static final class Model {
    /// The model's open sessions, least recently used first.
    final List<Session> sessions = new ArrayList<>();

    private final List<Long> everOpened = new ArrayList<>();
    private GroupSettings settings = WIDE;

    SessionHeader header(Step step, long index) {
      return headerOf(everOpened, step, index);
    }

    void settings(GroupSettings changed) {
      settings = changed;
      while (sessions.size() > settings.maxSessions()) {
        sessions.removeFirst();
      }
      evictLargestExcept(null);
    }

    boolean open(long index, long time) {
      expire(time);
      if (sessions.size() == settings.maxSessions()) {
        if (time - sessions.getFirst().lastUsed < MINUTE) {
          return false;
        }
        sessions.removeFirst();
      }
      sessions.add(new Session(index, time));
      everOpened.add(index);
      return true;
    }

    boolean close(SessionHeader header, long time) {
      expire(time);
      Session session = find(header);
      return session != null && sessions.remove(session);
    }

    Verdict lookup(SessionHeader header, long time) {
      expire(time);
      Session session = find(header);
      if (session == null) {
        return Verdict.Plain.EXPIRED;
      }
      sessions.remove(session);
      sessions.add(session);
      session.lastUsed = time;
      session.lowestWanted = Math.max(session.lowestWanted, header.lowestWanted());
      session.replies.keySet().removeIf(sequence -> sequence < session.lowestWanted);
      if (header.sequence() < session.lowestWanted) {
        return Verdict.Plain.FORGOTTEN;
      }
      Verdict.Duplicate answered = session.replies.get(header.sequence());
      if (answered != null) {
        return answered;
      }
      if (header.sequence() >= session.lowestWanted + settings.maxRepliesPerSession()) {
        return Verdict.Plain.BEYOND_WINDOW;
      }
      long share = settings.maxReplyBytes() / 16;
      return session.bytes() < share
          ? Verdict.Plain.FRESH
          : new Verdict.OverBytes(share, session.bytes());
    }

    void record(SessionHeader header, long index, Payload reply) {
      Session session = find(header);
      if (session == null) {
        throw new AssertionError("recorded a reply for an unknown session");
      }
      assertThat(session.applied).as("applied at most once").doesNotContain(header.sequence());
      session.applied.add(header.sequence());
      session.replies.put(header.sequence(), new Verdict.Duplicate(index, reply));
      evictLargestExcept(session);
    }

    long bytes() {
      return sessions.stream().mapToLong(Session::bytes).sum();
    }

    /// Evicts the largest sessions, breaking ties by least recent use.
    private void evictLargestExcept(@Nullable Session inUse) {
      while (bytes() > settings.maxReplyBytes()) {
        Session largest =
            sessions.stream()
                .filter(session -> session != inUse && session.bytes() > 0)
                .reduce((one, two) -> two.bytes() > one.bytes() ? two : one)
                .orElse(null);
        if (largest == null) {
          return;
        }
        sessions.remove(largest);
      }
    }

    private void expire(long time) {
      sessions.removeIf(session -> time - session.lastUsed >= LIFETIME);
    }

    private @Nullable Session find(SessionHeader header) {
      return sessions.stream()
          .filter(s -> s.id == header.session() && header.key().equals(SessionTableTest.key(s.id)))
          .findFirst()
          .orElse(null);
    }
  }

  private static final class Session {
    final long id;
    final TreeMap<Long, Verdict.Duplicate> replies = new TreeMap<>();
    final List<Long> applied = new ArrayList<>();
    long lastUsed;
    long lowestWanted = 1;

    Session(long id, long time) {
      this.id = id;
      this.lastUsed = time;
    }

    long bytes() {
      return replies.values().stream().mapToLong(answered -> answered.reply().length()).sum();
    }
  }
}

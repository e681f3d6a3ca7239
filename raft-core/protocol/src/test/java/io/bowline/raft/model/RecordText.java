package io.bowline.raft.model;

import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.TermRun;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Converts records to and from one-line text, `Name component=value …`, for core scenarios and
/// traces. An omitted component is read as 0, false, null or empty. Times are written in ms when
/// exact, and are read in any unit.
///
/// Short forms: entry ID `7@3`, term run `7@3..9@3`, null `none`, list `[a b]`, nested record
/// `Name{…}`, bytes `0x0aff`. A batch shows only indexes, terms and memberships, as in
/// `3@2..4@2+5@3:{n1#a n2}`; other entries are read back as no-ops. A member is
/// `id:role#incarnation!priority^level/address`, with default parts omitted. A peer is
/// `id#incarnation`, and a removed replica is `-incarnation@index`.
public final class RecordText {
  /// The settings of a membership whose text gives none. Level 1 matches its members' default.
  public static final GroupSettings IMPLICIT_SETTINGS = GroupSettings.defaults().withLevels(1, 1);

  private RecordText() {}

  /// Formats a record as one line.
  public static String write(Object record) {
    StringBuilder out = new StringBuilder();
    RecordReflection shape = RecordReflection.of(record.getClass());
    out.append(shape.name());
    writeComponents(out, shape, record, " ");
    return out.toString();
  }

  /// Parses a line.
  ///
  /// @param type a record class, or a sealed interface of records
  /// @throws IllegalArgumentException if the line is malformed
  public static <T> T read(String line, Class<T> type) {
    return type.cast(new RecordTextParser(line).record(type));
  }

  /// Returns the record classes that a sealed interface permits, by simple name. A record class
  /// maps to itself.
  public static Map<String, Class<?>> namesOf(Class<?> type) {
    Map<String, Class<?>> names = new TreeMap<>();
    if (type.isRecord()) {
      names.put(type.getSimpleName(), type);
    } else if (type.isSealed()) {
      for (Class<?> permitted : type.getPermittedSubclasses()) {
        names.putAll(namesOf(permitted));
      }
    }
    return names;
  }

  // ---- writing

  private static void writeComponents(
      StringBuilder out, RecordReflection shape, Object record, String before) {
    String separator = before;
    for (RecordReflection.Component component : shape.components()) {
      out.append(separator).append(component.name()).append('=');
      Object value = component.of(record);
      if (value instanceof Long nanos && component.isTime()) {
        writeTime(out, nanos);
      } else {
        writeValue(out, value);
      }
      separator = " ";
    }
  }

  private static void writeTime(StringBuilder out, long nanos) {
    if (nanos != 0 && nanos % 1_000_000 == 0) {
      out.append(nanos / 1_000_000).append("ms");
    } else {
      out.append(nanos);
    }
  }

  private static void writeValue(StringBuilder out, @Nullable Object value) {
    switch (value) {
      case String text ->
          out.append('\'').append(text.replace("\\", "\\\\").replace("'", "\\'")).append('\'');
      case Enum<?> constant -> out.append(nameOf(constant));
      case List<?> list -> writeList(out, list);
      case TermRun run -> writeRun(out, run);
      case EntryBatch batch -> writeEntries(out, batch);
      case Membership membership -> writeMembership(out, membership);
      case Member member -> writeMember(out, member);
      case Incarnation incarnation -> writeIncarnation(out, incarnation);
      case Peer peer -> writeIncarnation(out.append(peer.id()).append('#'), peer.incarnation());
      case Payload payload -> writeBytes(out, payload);
      case EntryId _, NodeId _ -> out.append(value);
      case GroupId _, ClusterId _ -> out.append(value);
      case Record _ -> {
        RecordReflection shape = RecordReflection.of(value.getClass());
        out.append(shape.name());
        if (!shape.components().isEmpty()) {
          writeComponents(out.append('{'), shape, value, "");
          out.append('}');
        }
      }
      case null -> out.append("none");
      default -> out.append(value);
    }
  }

  static String nameOf(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  private static void writeList(StringBuilder out, List<?> list) {
    out.append('[');
    for (int i = 0; i < list.size(); i++) {
      out.append(i == 0 ? "" : " ");
      writeValue(out, list.get(i));
    }
    out.append(']');
  }

  private static void writeRun(StringBuilder out, TermRun run) {
    out.append(run.first()).append('@').append(run.term());
    if (run.last() != run.first()) {
      out.append("..").append(run.last()).append('@').append(run.term());
    }
  }

  /// Writes term runs, splitting them after each membership entry.
  private static void writeEntries(StringBuilder out, EntryBatch batch) {
    if (batch.isEmpty()) {
      out.append("[]");
      return;
    }
    List<EntryBatch.MembershipAt> memberships = batch.memberships();
    String separator = "";
    for (TermRun run : batch.termRuns()) {
      long first = run.first();
      for (EntryBatch.MembershipAt entry : memberships) {
        long index = entry.id().index();
        if (index >= first && index <= run.last()) {
          out.append(separator);
          writeRun(out, new TermRun(run.term(), first, index));
          out.append(':');
          writeMembership(out, entry.membership());
          separator = "+";
          first = index + 1;
        }
      }
      if (first <= run.last()) {
        out.append(separator);
        writeRun(out, new TermRun(run.term(), first, run.last()));
        separator = "+";
      }
    }
  }

  private static void writeMembership(StringBuilder out, Membership membership) {
    String separator = "{";
    for (Member member : membership.members()) {
      out.append(separator);
      writeMember(out, member);
      separator = " ";
    }
    for (Removal removed : membership.removed()) {
      writeIncarnation(out.append(" -"), removed.incarnation());
      out.append('@').append(removed.index());
    }
    if (!membership.settings().equals(IMPLICIT_SETTINGS)) {
      out.append(" | ");
      writeValue(out, membership.settings());
    }
    out.append('}');
  }

  private static void writeMember(StringBuilder out, Member member) {
    out.append(member.id());
    if (member.role() != Member.Role.VOTER) {
      out.append(':').append(nameOf(member.role()));
    }
    Incarnation incarnation = member.incarnation();
    if (incarnation != null) {
      out.append('#');
      writeIncarnation(out, incarnation);
    }
    if (member.priority() != 0) {
      out.append('!').append(member.priority());
    }
    if (member.featureLevel() != 1) {
      out.append('^').append(member.featureLevel());
    }
    if (!member.address().isEmpty()) {
      out.append('/').append(member.address());
    }
  }

  private static void writeIncarnation(StringBuilder out, Incarnation incarnation) {
    if (incarnation.high() == 0) {
      out.append(Long.toHexString(incarnation.low()));
    } else {
      out.append(incarnation);
    }
  }

  private static void writeBytes(StringBuilder out, Payload payload) {
    out.append("0x");
    for (ByteBuffer bytes = payload.view(); bytes.hasRemaining(); ) {
      byte b = bytes.get();
      out.append(Character.forDigit((b >> 4) & 15, 16)).append(Character.forDigit(b & 15, 16));
    }
  }
}

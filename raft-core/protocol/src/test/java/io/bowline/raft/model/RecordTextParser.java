package io.bowline.raft.model;

import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.protocol.TermRun;
import java.lang.reflect.ParameterizedType;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// A recursive-descent parser for the [RecordText] format.
final class RecordTextParser {
  private final String text;
  private int at;

  RecordTextParser(String text) {
    this.text = text;
  }

  /// Parses the entire line as one record.
  Object record(Class<?> type) {
    Object record = components(shapeOf(token(), type));
    skipSpaces();
    if (at < text.length()) {
      throw syntaxError("unexpected trailing text '" + text.substring(at) + "'");
    }
    return record;
  }

  private RecordReflection shapeOf(String name, Class<?> type) {
    Map<String, Class<?>> names = RecordText.namesOf(type);
    Class<?> found = names.get(name);
    if (found == null) {
      throw syntaxError("'" + name + "' is not one of " + names.keySet());
    }
    return RecordReflection.of(found);
  }

  /// Parses `name=value` pairs up to a closing brace or the end of the line.
  private Object components(RecordReflection shape) {
    List<RecordReflection.Component> components = shape.components();
    @Nullable Object[] values = new Object[components.size()];
    for (int i = 0; i < values.length; i++) {
      values[i] = defaultValue(components.get(i).type());
    }
    for (skipSpaces(); at < text.length() && text.charAt(at) != '}'; skipSpaces()) {
      String name = token();
      expect('=');
      int i = 0;
      while (i < values.length && !components.get(i).name().equals(name)) {
        i++;
      }
      if (i == values.length) {
        throw syntaxError(shape.name() + " has no component '" + name + "'");
      }
      values[i] = value(components.get(i));
    }
    return shape.create(values);
  }

  private static @Nullable Object defaultValue(Class<?> type) {
    if (type == long.class) {
      return 0L;
    } else if (type == int.class) {
      return 0;
    } else if (type == boolean.class) {
      return false;
    } else if (type == List.class) {
      return List.of();
    } else if (type == EntryBatch.class) {
      return EntryBatch.EMPTY;
    } else if (type == EntryId.class) {
      return EntryId.ZERO;
    } else if (type == Payload.class) {
      return Payload.EMPTY;
    }
    return null;
  }

  private @Nullable Object value(RecordReflection.Component component) {
    if (component.type() == List.class) {
      Class<?> element =
          (Class<?>) ((ParameterizedType) component.genericType()).getActualTypeArguments()[0];
      return list(element);
    }
    return value(component.type());
  }

  private List<Object> list(Class<?> element) {
    List<Object> values = new ArrayList<>();
    expect('[');
    for (skipSpaces(); !accept(']'); skipSpaces()) {
      Object value = value(element);
      if (value != null) {
        values.add(value);
      }
    }
    return List.copyOf(values);
  }

  private @Nullable Object value(Class<?> type) {
    if (type == EntryBatch.class) {
      return entries();
    } else if (type == String.class && accept('\'')) {
      return quoted();
    } else if (type == Membership.class && text.startsWith("{", at)) {
      return membership();
    }
    String token = token();
    if (token.equals("none")) {
      return null;
    } else if (type == String.class) {
      return token;
    } else if (type == long.class) {
      return number(token);
    } else if (type == int.class) {
      return Math.toIntExact(number(token));
    } else if (type == boolean.class) {
      return Boolean.valueOf(token);
    } else if (type == EntryId.class) {
      return entryId(token);
    } else if (type == TermRun.class) {
      return run(token);
    } else if (type == NodeId.class) {
      return NodeId.of(token);
    } else if (type == GroupId.class) {
      return GroupId.of(token);
    } else if (type == ClusterId.class) {
      return ClusterId.of(token);
    } else if (type == Incarnation.class) {
      return incarnation(token);
    } else if (type == Peer.class) {
      return new Peer(NodeId.of(before(token, '#')), incarnation(after(token, '#', "0")));
    } else if (type == Payload.class) {
      return bytes(token);
    } else if (type == Member.class) {
      return member(token);
    } else if (type.isEnum()) {
      return constant(token, type);
    }
    RecordReflection shape = shapeOf(token, type);
    if (shape.components().isEmpty()) {
      return shape.create(new Object[0]);
    }
    expect('{');
    Object record = components(shape);
    expect('}');
    return record;
  }

  // ---- short forms

  private long number(String token) {
    int digits = token.length();
    while (digits > 0 && Character.isLetter(token.charAt(digits - 1))) {
      digits--;
    }
    long unit =
        switch (token.substring(digits)) {
          case "", "ns" -> 1;
          case "us" -> 1_000;
          case "ms" -> 1_000_000;
          case "s" -> 1_000_000_000;
          default -> throw syntaxError("'" + token + "' has an unknown unit");
        };
    try {
      return Math.multiplyExact(Long.parseLong(token.substring(0, digits)), unit);
    } catch (NumberFormatException _) {
      throw syntaxError("'" + token + "' is not a number");
    }
  }

  private EntryId entryId(String token) {
    int between = token.indexOf('@');
    if (between < 0) {
      throw syntaxError("'" + token + "' is not of the form index@term");
    }
    return new EntryId(number(token.substring(0, between)), number(token.substring(between + 1)));
  }

  private TermRun run(String token) {
    int between = token.indexOf("..");
    EntryId first = entryId(between < 0 ? token : token.substring(0, between));
    EntryId last = between < 0 ? first : entryId(token.substring(between + 2));
    if (first.term() != last.term()) {
      throw syntaxError(
          "'" + token + "' has two terms: write the runs of a batch with + between them");
    }
    return new TermRun(first.term(), first.index(), last.index());
  }

  private EntryBatch entries() {
    if (accept('[')) {
      expect(']');
      return EntryBatch.EMPTY;
    }
    List<EntryBatch> batches = new ArrayList<>();
    do {
      TermRun run = run(token());
      byte[] last = accept(':') ? membership().encode() : new byte[0];
      int count = (int) (run.last() - run.first() + 1);
      EntryBatch.Builder builder =
          EntryBatch.builder(new EntryId(run.first(), run.term()), count, last.length, 0);
      for (int i = 1; i < count; i++) {
        builder.add(EntryType.NO_OP, new byte[0]);
      }
      builder.add(last.length == 0 ? EntryType.NO_OP : EntryType.MEMBERSHIP, last);
      batches.add(builder.build());
    } while (accept('+'));
    return EntryBatch.join(batches);
  }

  private Membership membership() {
    List<Member> members = new ArrayList<>();
    List<Removal> removed = new ArrayList<>();
    GroupSettings settings = RecordText.IMPLICIT_SETTINGS;
    expect('{');
    for (skipSpaces(); !accept('}'); skipSpaces()) {
      if (accept('|')) {
        skipSpaces();
        settings = (GroupSettings) value(GroupSettings.class);
      } else if (accept('-')) {
        String token = token();
        removed.add(new Removal(incarnation(before(token, '@')), number(after(token, '@', "0"))));
      } else {
        members.add(member(memberToken()));
      }
    }
    GroupSettings given = settings == null ? RecordText.IMPLICIT_SETTINGS : settings;
    return new Membership(members, given, removed, Origin.NONE);
  }

  private static Member member(String token) {
    String address = after(token, '/', "");
    String head = before(token, '/');
    int level = Integer.parseInt(after(head, '^', "1"));
    head = before(head, '^');
    int priority = Integer.parseInt(after(head, '!', "0"));
    head = before(head, '!');
    String named = after(head, '#', "");
    head = before(head, '#');
    String role = after(head, ':', "voter");
    return new Member(
        NodeId.of(before(head, ':')),
        named.isEmpty() ? null : incarnation(named),
        address,
        (Member.Role) constant(role, Member.Role.class),
        priority,
        level,
        1,
        List.of());
  }

  private static String after(String token, char sign, String otherwise) {
    int start = token.indexOf(sign);
    return start < 0 ? otherwise : token.substring(start + 1);
  }

  private static String before(String token, char sign) {
    int start = token.indexOf(sign);
    return start < 0 ? token : token.substring(0, start);
  }

  private static Incarnation incarnation(String token) {
    return token.length() == 32
        ? Incarnation.parse(token)
        : new Incarnation(0, Long.parseUnsignedLong(token, 16));
  }

  private static Payload bytes(String token) {
    byte[] bytes = new byte[token.length() / 2 - 1];
    for (int i = 0; i < bytes.length; i++) {
      bytes[i] = (byte) Integer.parseInt(token, 2 * i + 2, 2 * i + 4, 16);
    }
    return Payload.of(bytes);
  }

  private static Object constant(String token, Class<?> type) {
    for (Object constant : type.getEnumConstants()) {
      if (RecordText.nameOf((Enum<?>) constant).equals(token)) {
        return constant;
      }
    }
    throw new IllegalArgumentException(
        "'" + token + "' is not a constant of " + type.getSimpleName());
  }

  private String quoted() {
    StringBuilder out = new StringBuilder();
    while (!accept('\'')) {
      if (text.startsWith("\\", at)) {
        at++;
      }
      if (at >= text.length()) {
        throw syntaxError("unterminated string");
      }
      out.append(text.charAt(at++));
    }
    return out.toString();
  }

  // ---- characters

  private String token() {
    return tokenUntil(" ={}[]+:");
  }

  private String memberToken() {
    return tokenUntil(" {}[]|");
  }

  private String tokenUntil(String ends) {
    skipSpaces();
    int start = at;
    while (at < text.length() && ends.indexOf(text.charAt(at)) < 0) {
      at++;
    }
    if (at == start) {
      throw syntaxError("expected a token");
    }
    return text.substring(start, at);
  }

  private void skipSpaces() {
    while (at < text.length() && text.charAt(at) == ' ') {
      at++;
    }
  }

  private boolean accept(char c) {
    if (at < text.length() && text.charAt(at) == c) {
      at++;
      return true;
    }
    return false;
  }

  private void expect(char c) {
    if (!accept(c)) {
      throw syntaxError("'" + c + "' is missing");
    }
  }

  private IllegalArgumentException syntaxError(String why) {
    return new IllegalArgumentException(why + " at character " + at + " of: " + text);
  }
}

package io.bowline.raft.rocksdb;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.bowline.raft.rocksdb.engine.KeySpan;
import org.jspecify.annotations.Nullable;

/// Identifies a table or a timer table, which may share a name. Every stored key starts with the
/// name, followed by a zero byte for a table and by a slash for a timer table. IDs sort as their
/// keys do.
record TableId(String name, boolean isTimerTable) implements Comparable<TableId> {
  /// Starts the names of the library's own tables, and is invalid in an application's.
  static final String BUILT_IN_PREFIX = "$";

  static TableId ofKey(byte[] key) {
    int end = 0;
    while (key[end] != 0 && key[end] != '/') {
      end++;
    }
    return new TableId(new String(key, 0, end, US_ASCII), key[end] == '/');
  }

  /// Whether every service has this table without declaring it.
  boolean isBuiltIn() {
    return name.startsWith(BUILT_IN_PREFIX);
  }

  /// Returns null unless this is a [CallTable], which is stored like a timer table.
  @Nullable String callTableName() {
    return name.endsWith(CallTable.SUFFIX)
        ? name.substring(0, name.length() - CallTable.SUFFIX.length())
        : null;
  }

  KeySpan span() {
    return KeySpan.startingWith(prefix().getBytes(US_ASCII));
  }

  private String prefix() {
    return name + (isTimerTable ? '/' : '\0');
  }

  @Override
  public int compareTo(TableId other) {
    return prefix().compareTo(other.prefix());
  }

  @Override
  public String toString() {
    String calls = callTableName();
    return calls != null
        ? "call table '" + calls + "'"
        : (isTimerTable ? "timer table '" : "table '") + name + "'";
  }
}

package io.bowline.raft.testkit.linearizability;

/// Built-in models of common data types. Each is partitioned by [Call#key()].
public final class Models {
  /// The reply to a successful write.
  public static final String OK = "ok";

  /// The reply to a compare-and-set that found a different value.
  public static final String NO = "no";

  private Models() {}

  /// A register: `read` returns the value, and `write V` returns [#OK].
  ///
  /// @param initial the value before the first write
  public static Model<String, Call, String> register(String initial) {
    return new RegisterModel(initial);
  }

  /// A register that also supports `cas OLD NEW`, which returns [#OK] if it replaced the value and
  /// [#NO] otherwise.
  ///
  /// @param initial the value before the first write
  public static Model<String, Call, String> compareAndSet(String initial) {
    return new RegisterModel(initial);
  }

  /// A counter that starts at 0: `add N` returns the new value, and `get` returns the current
  /// value.
  public static Model<Long, Call, String> counter() {
    return new CounterModel();
  }

  /// A map whose values start as empty strings: `get` returns the value; `put V`, `append V` and
  /// `remove` return [#OK].
  public static Model<String, Call, String> map() {
    return new MapModel();
  }

  /// An append-only list: `append V` returns the new length, and `read` returns the elements, each
  /// followed by a comma.
  public static Model<String, Call, String> appendList() {
    return new AppendListModel();
  }
}

package io.bowline.raft.testkit.linearizability;

/** Built-in models of common data types. Each is partitioned by {@link Call#key()}. */
public final class Models {
  /** The reply to a successful write. */
  public static final String OK = "ok";

  /** The reply to a compare-and-set that found a different value. */
  public static final String NO = "no";

  private Models() {}

  /**
   * A register: {@code read} returns the value, and {@code write V} returns {@link #OK}.
   *
   * @param initial the value before the first write
   */
  public static Model<String, Call, String> register(String initial) {
    return new RegisterModel(initial);
  }

  /**
   * A register that also supports {@code cas OLD NEW}, which returns {@link #OK} if it replaced the
   * value and {@link #NO} otherwise.
   *
   * @param initial the value before the first write
   */
  public static Model<String, Call, String> compareAndSet(String initial) {
    return new RegisterModel(initial);
  }

  /**
   * A counter that starts at 0: {@code add N} returns the new value, and {@code get} returns the
   * current value.
   */
  public static Model<Long, Call, String> counter() {
    return new CounterModel();
  }

  /**
   * A map whose values start as empty strings: {@code get} returns the value; {@code put V}, {@code
   * append V} and {@code remove} return {@link #OK}.
   */
  public static Model<String, Call, String> map() {
    return new MapModel();
  }

  /**
   * An append-only list: {@code append V} returns the new length, and {@code read} returns the
   * elements, each followed by a comma.
   */
  public static Model<String, Call, String> appendList() {
    return new AppendListModel();
  }
}

package io.bowline.raft.testkit.network;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.ProcessLifetime;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Replaces one numeric field of a running member's message with an invalid value. Fields are found
/// by reflection, including in nested records, so new message types need no changes here.
public final class InvalidNumberInjector {
  /// A scheduled fault that will overwrite one numeric field in an upcoming message from a machine.
  private static final class Replacement {
    private final int fieldIndex;
    private final long value;
    private int skips;

    Replacement(int skips, int fieldIndex, long value) {
      this.skips = skips;
      this.fieldIndex = fieldIndex;
      this.value = value;
    }
  }

  private final @Nullable Replacement[] bySlot;

  public InvalidNumberInjector(int machines) {
    bySlot = new Replacement[machines];
  }

  /// Lets `skips` messages from a machine pass, then sets numeric field `fieldIndex` of the next
  /// one to `value`.
  public void schedule(int slot, int skips, int fieldIndex, long value) {
    bySlot[slot] = new Replacement(skips, fieldIndex, value);
  }

  /// Cancels all scheduled message alterations that have not happened yet.
  void clear() {
    Arrays.fill(bySlot, null);
  }

  /// Returns the altered message, or null if the original should be delivered.
  public @Nullable Message maybeAlter(ProcessLifetime sender, GroupId group, Message message) {
    Replacement pending = bySlot[sender.slot()];
    if (pending == null || sender.isDead() || !group.equals(Names.GROUP)) {
      return null;
    }
    if (pending.skips > 0) {
      pending.skips--;
      return null;
    }
    int numbers = countNumericFields(message);
    if (numbers == 0) {
      return null;
    }
    bySlot[sender.slot()] = null;
    try {
      return (Message) withField(message, pending.fieldIndex % numbers, pending.value);
      // The message's constructor rejects the invalid value, so deliver the original message.
    } catch (IllegalArgumentException _) {
      return null;
    }
  }

  /// Counts the numeric fields of a record and its nested records. Log entries are excluded because
  /// checksums protect them.
  public static int countNumericFields(Object value) {
    int count = 0;
    for (RecordComponent component : value.getClass().getRecordComponents()) {
      count += isNumber(component.getType()) ? 1 : 0;
      count += component.getType().isRecord() ? countNumericFields(read(component, value)) : 0;
      count += component.getType() == List.class ? countInFirst(read(component, value)) : 0;
    }
    return count;
  }

  private static int countInFirst(Object list) {
    List<?> many = (List<?>) list;
    return !many.isEmpty() && many.getFirst() instanceof Record first
        ? countNumericFields(first)
        : 0;
  }

  private static boolean isNumber(Class<?> type) {
    return type == long.class || type == int.class;
  }

  /// Returns a copy of the record with the numeric field at position `at` replaced.
  public static Object withField(Object value, int at, long invalid) {
    RecordComponent[] components = value.getClass().getRecordComponents();
    Class<?>[] types = new Class<?>[components.length];
    Object[] arguments = new Object[components.length];
    int left = at;
    for (int i = 0; i < components.length; i++) {
      types[i] = components[i].getType();
      Object own = read(components[i], value);
      int numbers = numbersIn(types[i], own);
      boolean here = left >= 0 && left < numbers;
      arguments[i] = here ? replaced(types[i], own, left, invalid) : own;
      left -= numbers;
    }
    try {
      return value.getClass().getDeclaredConstructor(types).newInstance(arguments);
    } catch (InvocationTargetException e) {
      throw new IllegalArgumentException(e.getCause());
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("cannot construct a copy of " + value, e);
    }
  }

  private static int numbersIn(Class<?> type, Object value) {
    if (isNumber(type)) {
      return 1;
    }
    if (type.isRecord()) {
      return countNumericFields(value);
    }
    return type == List.class ? countInFirst(value) : 0;
  }

  private static Object replaced(Class<?> type, Object own, int at, long invalid) {
    if (type == long.class) {
      return invalid;
    }
    if (type == int.class) {
      return (int) Math.min(invalid, Integer.MAX_VALUE);
    }
    if (own instanceof List<?> many) {
      List<Object> changed = new ArrayList<>(many);
      changed.set(0, withField(many.getFirst(), at, invalid));
      return List.copyOf(changed);
    }
    return withField(own, at, invalid);
  }

  private static Object read(RecordComponent component, Object value) {
    try {
      return component.getAccessor().invoke(value);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("cannot read record component " + component, e);
    }
  }
}

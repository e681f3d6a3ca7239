package io.bowline.raft.testkit.linearizability;

import java.util.List;

/// A request to one of the built-in [Models].
///
/// @param name the operation, such as `read` or `add`
/// @param key identifies the register, counter, map entry or list; empty if there is only one
/// @param arguments the operation's arguments, as defined by the model
public record Call(String name, String key, List<String> arguments) {
  /// Copies the arguments.
  public Call {
    arguments = List.copyOf(arguments);
  }

  /// Creates a call with the empty key, for a service with a single object.
  public static Call of(String name, String... arguments) {
    return new Call(name, "", List.of(arguments));
  }

  /// Creates a call on the given key.
  public static Call on(String key, String name, String... arguments) {
    return new Call(name, key, List.of(arguments));
  }

  String argument(int index) {
    return arguments.get(index);
  }

  @Override
  public String toString() {
    String of = key.isEmpty() ? name : key + " " + name;
    return arguments.isEmpty() ? of : of + " " + String.join(" ", arguments);
  }
}

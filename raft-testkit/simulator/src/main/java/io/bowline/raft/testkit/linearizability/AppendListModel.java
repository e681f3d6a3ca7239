package io.bowline.raft.testkit.linearizability;

import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The sequential model of an append-only list; see [Models#appendList]. Its state is the text that
/// a read returns.
final class AppendListModel implements Model<String, Call, String> {
  @Override
  public Object key(Call call) {
    return call.key();
  }

  @Override
  public String initial() {
    return "";
  }

  @Override
  public boolean isRead(Call call) {
    return call.name().equals("read");
  }

  @Override
  public @Nullable String step(String state, Call call, @Nullable String output) {
    return switch (call.name()) {
      case "read" -> output == null || output.equals(state) ? state : null;
      case "append" -> {
        String after = state + call.argument(0) + ",";
        yield output == null || Long.parseLong(output) == length(after) ? after : null;
      }
      default ->
          throw new IllegalArgumentException(
              "unsupported list operation: " + call + ". Use read or append");
    };
  }

  private static long length(String list) {
    return list.chars().filter(c -> c == ',').count();
  }

  /// Returns a filter that rejects list states that contradict the observed reads. Elements are
  /// never removed, so a valid state is either a prefix or an extension of the longest list that
  /// was read.
  @Override
  public Predicate<String> reachable(List<String> outputs) {
    String longest = "";
    for (String output : outputs) {
      longest = output.endsWith(",") && output.length() > longest.length() ? output : longest;
    }
    String read = longest;
    return state -> read.startsWith(state) || state.startsWith(read);
  }
}

package io.bowline.raft.testkit.linearizability;

import java.util.ArrayList;
import java.util.List;

/// Converts requests or replies to and from text for [HistoryText].
///
/// @param <T> the value type
public interface TextForm<T> {
  /// Converts the value to text. The text may contain any character, including line breaks.
  String format(T value);

  /// Parses text produced by [#format].
  ///
  /// @throws IllegalArgumentException if the text is malformed
  T parse(String text);

  /// Returns a form that leaves strings unchanged.
  static TextForm<String> string() {
    return new TextForm<>() {
      @Override
      public String format(String value) {
        return value;
      }

      @Override
      public String parse(String text) {
        return text;
      }
    };
  }

  /// Returns a display-only form that uses `toString` and cannot parse.
  static <T> TextForm<T> forReaders() {
    return new TextForm<>() {
      @Override
      public String format(T value) {
        return String.valueOf(value);
      }

      @Override
      public T parse(String text) {
        throw new IllegalArgumentException("a display-only text form cannot parse: " + text);
      }
    };
  }

  /// Returns a form that writes a call's key, name and arguments, separated by spaces.
  static TextForm<Call> call() {
    return new TextForm<>() {
      @Override
      public String format(Call call) {
        List<String> words = new ArrayList<>(List.of(call.key(), call.name()));
        words.addAll(call.arguments());
        return String.join(" ", words.stream().map(TextForm::escapeToken).toList());
      }

      @Override
      public Call parse(String text) {
        List<String> words = new ArrayList<>();
        for (String word : text.replaceFirst("^ +", "").split(" +", -1)) {
          words.add(unescapeToken(word));
        }
        if (words.size() < 2) {
          throw new IllegalArgumentException("a call needs a key and a name: " + text);
        }
        return new Call(words.get(1), words.get(0), words.subList(2, words.size()));
      }
    };
  }

  private static String escapeToken(String text) {
    return text.isEmpty() ? "\\e" : text.replace("\\", "\\\\").replace(" ", "\\s");
  }

  private static String unescapeToken(String word) {
    if (word.equals("\\e")) {
      return "";
    }
    StringBuilder text = new StringBuilder();
    for (int i = 0; i < word.length(); i++) {
      char c = word.charAt(i);
      if (c == '\\' && i + 1 < word.length()) {
        i++;
        text.append(word.charAt(i) == 's' ? ' ' : word.charAt(i));
      } else {
        text.append(c);
      }
    }
    return text.toString();
  }
}

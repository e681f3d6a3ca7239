package io.bowline.raft.validation;

import io.bowline.raft.model.Command;

/// Refuses a string request with half a surrogate pair. UTF-8 turns that into a question mark, so
/// two keys would share a row.
///
/// The submitter checks this instead of the codec, because handlers use the same codecs, and only
/// upgraded members would reject the command.
public final class StringRequests {
  private StringRequests() {}

  /// Returns the request, or throws an [IllegalArgumentException].
  public static <Q> Q requireWellFormed(Q request) {
    Object value = request instanceof Command typed ? typed.request(typed.type()) : request;
    int index = value instanceof String text ? indexOfHalfPair(text) : -1;
    if (index >= 0) {
      throw new IllegalArgumentException(
          "the request has half a surrogate pair at index "
              + index
              + ": cut strings only between code points");
    }
    return request;
  }

  /// Returns the position of the first unpaired surrogate, or -1.
  public static int indexOfHalfPair(String text) {
    for (int i = 0; i < text.length(); i++) {
      if (Character.isSupplementaryCodePoint(text.codePointAt(i))) {
        i++;
      } else if (Character.isSurrogate(text.charAt(i))) {
        return i;
      }
    }
    return -1;
  }
}

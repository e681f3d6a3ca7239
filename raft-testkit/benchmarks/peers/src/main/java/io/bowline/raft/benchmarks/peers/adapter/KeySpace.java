package io.bowline.raft.benchmarks.peers.adapter;

import java.util.Base64;
import java.util.Random;
import java.util.concurrent.ThreadLocalRandom;

/// The keys and values of a store. Keys with consecutive numbers are adjacent in sort order.
public record KeySpace(int size, int valueBytes) {
  public static final int DIRECTORIES = 1_000;
  public static final int VALUE_BYTES = 256;

  /// Values are slices of this random text, so that a store cannot compress them.
  private static final String TEXT = randomText();

  private static String randomText() {
    byte[] bytes = new byte[3 << 20];
    new Random(7).nextBytes(bytes);
    return Base64.getEncoder().encodeToString(bytes);
  }

  static String directory(int number) {
    return "d" + (DIRECTORIES + number) + "/";
  }

  String key(int number) {
    return directory((int) ((long) number * DIRECTORIES / size)) + (1_000_000_000L + number);
  }

  int randomNumber() {
    return ThreadLocalRandom.current().nextInt(size);
  }

  String randomKey() {
    return key(randomNumber());
  }

  static String randomValue(int bytes) {
    int start = ThreadLocalRandom.current().nextInt(TEXT.length() - bytes);
    return TEXT.substring(start, start + bytes);
  }
}
